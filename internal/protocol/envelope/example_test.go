package envelope_test

import (
	"errors"
	"fmt"

	"github.com/swim-go/swim/internal/protocol/envelope"
)

func Example() {
	ours := envelope.New("prod", nil)
	theirs := envelope.New("staging", nil)

	packet, err := ours.Seal(nil, []byte("hello"))
	if err != nil {
		fmt.Println(err)
		return
	}
	plain, err := ours.Open(nil, packet)
	fmt.Println(string(plain), err)

	_, err = theirs.Open(nil, packet)
	fmt.Println(errors.Is(err, envelope.ErrCluster))
	// Output:
	// hello <nil>
	// true
}
