package codec_test

import (
	"testing"

	"github.com/swim-go/swim"
	"github.com/swim-go/swim/codec"
	"github.com/swim-go/swim/internal/test/testenv"
	"github.com/swim-go/swim/swimtest"
)

func TestCodecContract(t *testing.T) {
	testenv.Long(t)
	swimtest.TestCodec(t, func() swim.Codec { return codec.Msgpack{} })
}
