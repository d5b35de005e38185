package address

import (
	"errors"
	"testing"
)

func BenchmarkTarget(b *testing.B) {
	for _, to := range []string{"192.168.100.200:7946", "[2001:db8:1:2:3:4:5:6]:7946"} {
		b.Run(to, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := Target(to); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func FuzzTarget(f *testing.F) {
	for _, s := range []string{"127.0.0.1:7946", "[::1]:7946", "[fe80::1%eth0]:1", "[::ffff:1.2.3.4]:5", "x", ""} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		a, err := Target(s)
		if err != nil {
			if !errors.Is(err, ErrInvalid) {
				t.Errorf("%q: %v", s, err)
			}
			return
		}
		if again, err := Target(a.String()); err != nil || again != a {
			t.Errorf("%q is %v, which is %v, %v", s, a, again, err)
		}
		if ip := a.Addr(); ip.IsMulticast() || ip.IsUnspecified() || ip.Is4In6() || a.Port() == 0 {
			t.Errorf("%q gave %v", s, a)
		}
	})
}
