package otel_test

import (
	"context"
	"fmt"
	"log"

	sdk "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/ops/otel"
)

func ExampleRegister() {
	node, err := swim.Start(swim.Config{Bind: "127.0.0.1:0"})
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()
	reader := sdk.NewManualReader() // in place of an exporter
	provider := sdk.NewMeterProvider(sdk.WithReader(reader))

	registration, err := otel.Register(provider.Meter("github.com/swim-go/swim"), node)
	if err != nil {
		log.Fatal(err)
	}
	defer registration.Unregister()

	var collected metricdata.ResourceMetrics
	if err := reader.Collect(context.Background(), &collected); err != nil {
		log.Fatal(err)
	}
	for _, m := range collected.ScopeMetrics[0].Metrics {
		if m.Name == "swim.packet.bytes" {
			fmt.Println(m.Name, "in", m.Unit)
		}
	}
	// Output: swim.packet.bytes in By
}
