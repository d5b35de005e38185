package disseminator_test

import (
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/effort"
	"github.com/swim-go/swim/swimtest"
)

func TestContract(t *testing.T) {
	effort.Long(t)
	swimtest.TestDisseminator(t, func() swim.Disseminator { return new(disseminator.Piggyback) })
}
