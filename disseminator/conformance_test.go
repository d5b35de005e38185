package disseminator_test

import (
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/disseminator"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

func TestContract(t *testing.T) {
	testenv.Long(t)
	swimtest.TestDisseminator(t, func() swim.Disseminator { return new(disseminator.Piggyback) })
}
