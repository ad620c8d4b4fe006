package web_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/web"
)

// The buffer for a body is reused for responses, so a short request must not reduce its capacity.
// Each case gives the buffer's initial capacity, the length of the body, and the expected capacity
// afterwards.
func TestParseBody_PreservesBufferCapacity(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ capacity, body, want int }{{100, 10, 100}, {100, 100, 100}, {10, 100, 100}, {100, 0, 100}} {
		body := strings.Repeat("x", tc.body)
		buf, text, err := web.ParseBodyWithBuffer(make([]byte, 0, tc.capacity), body)
		if err != nil || text != body || cap(buf) != tc.want {
			t.Errorf("body of %d bytes, initial capacity %d: got %q, capacity %d, %v, want capacity %d", tc.body, tc.capacity, text, cap(buf), err, tc.want)
		}
	}
}
