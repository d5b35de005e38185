module github.com/swim-go/swim/memberlist

go 1.26.0

require (
	// Keep this low. Later versions raise a program's Prometheus libraries, or
	// collide with its replacement of armon/go-metrics.
	github.com/hashicorp/go-metrics v0.5.0
	github.com/hashicorp/go-sockaddr v1.0.7
	github.com/swim-go/swim v0.0.0-20261231084306-f852720f1031
	golang.org/x/sys v0.49.0
)

require (
	github.com/fatih/color v1.13.0 // indirect
	github.com/hashicorp/errwrap v1.1.0 // indirect
	github.com/hashicorp/go-hclog v1.6.3 // indirect
	github.com/hashicorp/go-immutable-radix v1.3.1 // indirect
	github.com/hashicorp/go-msgpack/v2 v2.1.5 // indirect
	github.com/hashicorp/golang-lru v0.5.0 // indirect
	github.com/klauspost/compress v1.20.3 // indirect
	github.com/mattn/go-colorable v0.1.12 // indirect
	github.com/mattn/go-isatty v0.0.14 // indirect
	golang.org/x/crypto v0.58.0 // indirect
)

replace github.com/swim-go/swim => ../
