//go:build suites

package main

// The import keeps this suite in go.mod. The tag spares the tests its many
// dependencies.
import _ "github.com/prometheus/alertmanager/cluster"
