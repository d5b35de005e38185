package security

import (
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

// The sealers keep the contract of swim.Sealer.
func TestSealerContract(t *testing.T) {
	for _, s := range testenv.Sample(sealers) {
		t.Run(s.name, func(t *testing.T) {
			swimtest.TestSealer(t, func(t *testing.T) swim.Sealer { return s.make(ringOf(t)) })
		})
	}
}
