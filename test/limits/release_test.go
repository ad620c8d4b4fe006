package limits

import (
	"net/http"
	"strings"
	"testing"
)

// TestRefusals searches for the smallest body of each case that the node refuses, and checks that the
// release in the flag -base does not serve it with the same memory.
func TestRefusals(t *testing.T) {
	if *baseFlag == "" {
		t.Skip(`run with "make limits BASE_BINARY=..."`)
	}
	current, base := newNode(t, *binaryFlag), newNode(t, *baseFlag)
	current.start()
	base.start()
	for _, c := range dataCases() {
		if c.body == nil || strings.Contains(c.database, "#") {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			body, refusal := current.findSmallestRefusal(t, c)
			if body == "" {
				return
			}
			got := base.sendOnce(t, c, body)
			t.Logf("%d KiB: the release returns %d, and this build %s", len(body)>>10, got.status, refusal)
			for got.status/100 == 2 && len(body) < base.bodyBytesMax {
				t.Errorf("the release serves %d KiB", len(body)>>10)
				body = c.body(len(body) * 9 / 8)
				got = base.sendOnce(t, c, body)
			}
			if got.status == 0 {
				// The release may still be alive and out of memory, and would then fail the next cases.
				base.process.Kill()
			}
		})
		base.restartIfDead()
		if current.restartIfDead() != "" {
			t.Errorf("the node has died in %q", c.name)
		}
	}
}

// findSmallestRefusal bisects the size of the body. It returns "" if the largest body is served.
func (n *node) findSmallestRefusal(t *testing.T, c testCase) (body string, refusal response) {
	t.Helper()
	served, refused := 0, n.bodyBytesMax
	for size := refused; refused-served > n.bodyBytesMax/24; size = (served + refused) / 2 {
		text := c.body(size)
		switch r := n.sendOnce(t, c, text); {
		case r.status == 0:
			t.Fatalf("%d KiB: %s", size>>10, r)
		case r.status < http.StatusBadRequest:
			served = size
		default:
			refused = size
			body, refusal = text, r
		}
	}
	return body, refusal
}

func (n *node) sendOnce(t *testing.T, c testCase, body string) response {
	t.Helper()
	defer n.prepareCase(t, &c)()
	return n.send(t.Context(), n.newRequest(&c, 0, body))
}
