module github.com/swim-go/swim/transport/quic

go 1.26.0

require github.com/swim-go/swim v0.0.0-20261231084306-f852720f1031

require (
	github.com/quic-go/quic-go v0.67.0
	golang.org/x/net v0.64.0
)

require (
	github.com/fatih/color v1.13.0 // indirect
	github.com/hashicorp/errwrap v1.1.0 // indirect
	github.com/hashicorp/go-hclog v1.6.3 // indirect
	github.com/hashicorp/go-sockaddr v1.0.7 // indirect
	github.com/klauspost/compress v1.20.3 // indirect
	github.com/mattn/go-colorable v0.1.12 // indirect
	github.com/mattn/go-isatty v0.0.14 // indirect
	golang.org/x/crypto v0.60.0 // indirect
	golang.org/x/sys v0.50.0 // indirect
)

replace github.com/swim-go/swim => ../..
