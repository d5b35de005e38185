package main

import (
	"crypto/tls"
	"reflect"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/transport/quic"
)

// The command upgrade leaves this file out for a version without QUIC.
func init() {
	listen := func(withTCP bool) listener {
		return func(bind string, certificates *tls.Config) (swim.Transport, error) {
			c := quic.Config{Bind: bind, TLS: certificates}
			// A version without the option runs with UDP alone.
			if option := reflect.ValueOf(&c).Elem().FieldByName("TCPStreams"); option.IsValid() {
				option.SetBool(withTCP)
			}
			return quic.Listen(c)
		}
	}
	transports["quic"], transports["quic+tcp"] = listen(false), listen(true)
}
