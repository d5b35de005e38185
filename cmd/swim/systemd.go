package main

import (
	"net"
	"os"
	"strconv"
	"time"
)

// systemd receives messages, if it has started this process and waits for them:
// one datagram each.
type systemd struct{ conn net.Conn }

func findSystemd() systemd {
	path := os.Getenv("NOTIFY_SOCKET")
	if path == "" {
		return systemd{}
	}
	conn, err := net.Dial("unixgram", path)
	if err != nil {
		return systemd{}
	}
	return systemd{conn}
}

func (s systemd) send(text string) {
	if s.conn != nil {
		_, _ = s.conn.Write([]byte(text)) // without it, the service is restarted
	}
}

// interval returns the time between two signs of life: half of the maximum.
func (s systemd) interval() time.Duration {
	const usual = 10 * time.Second
	micros, err := strconv.ParseInt(os.Getenv("WATCHDOG_USEC"), 10, 64)
	if err != nil || micros <= 0 {
		return usual
	}
	return min(time.Duration(micros)*time.Microsecond/2, usual)
}
