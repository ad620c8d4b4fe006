package mask_test

import (
	"fmt"

	"github.com/rookerydb/rookery/client/mask"
)

// Mask IDs when rendering a page, and unmask them when handling a request. Inside the application,
// IDs stay readable.
func Example() {
	ring, err := mask.NewRing(mask.Key{Version: 1, Secret: mask.NewSecret()})
	if err != nil {
		panic(err)
	}
	text, err := ring.Mask("orders/830-A")
	if err != nil {
		panic(err)
	}
	id, _, err := ring.Unmask(text)
	fmt.Println(len(text), id, err)

	_, _, err = ring.Unmask("orders/831-A")
	fmt.Println(err)
	// Output:
	// 44 orders/830-A <nil>
	// not a valid masked ID
}
