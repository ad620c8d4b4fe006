package replication

import (
	"testing"
	"time"
)

func TestBacklogDetector_HoldsOthersOnlyWhileABacklogArrives(t *testing.T) {
	var c backlogDetector
	now := time.Now()
	f := func(source string, moreToCome, want bool) {
		t.Helper()
		if got := c.observe(source, moreToCome, now); got != want {
			t.Errorf("observe(%s) = %t, want %t", source, got, want)
		}
	}
	f("b", false, false)
	f("a", true, false)
	f("b", false, true)
	f("a", false, false) // the end of the backlog
	f("b", false, false)
	f("a", true, false)
	now = now.Add(relayDelay) // source a has died halfway
	f("b", false, false)
}
