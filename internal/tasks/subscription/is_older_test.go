package subscription

import (
	"strings"
	"testing"
)

// The change vectors belong to versions that were replicated from another database group: FRGN
// entries are the writes made there, and RCVD marks the replica that received them. An HLDR entry
// names a group that holds the version (changevector.HolderTag). A later version need not repeat
// the HLDR entries of its predecessor, so they must not affect the order.
func TestIsOlder_IgnoresHolders(t *testing.T) {
	ids := strings.NewReplacer("x", strings.Repeat("x", 22), "y", strings.Repeat("y", 22), "a", strings.Repeat("a", 22))
	before, after := ids.Replace("FRGN:5-x, HLDR:5-x, RCVD:1-a"), ids.Replace("FRGN:5-x, FRGN:2-y, HLDR:7-y, RCVD:2-a")
	if !isOlder(before, after) || isOlder(after, before) {
		t.Errorf("%q should be older than %q", before, after)
	}
}
