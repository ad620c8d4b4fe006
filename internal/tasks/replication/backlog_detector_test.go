package replication

import (
	"testing"
	"time"
)

func TestBacklogDetector_DelaysOtherSourcesOnlyWhileBacklogArrives(t *testing.T) {
	t.Parallel()
	var detector backlogDetector
	now := time.Now()
	check := func(source string, moreToCome, wantDelayed bool) {
		t.Helper()
		if got := detector.observe(source, moreToCome, now); got != wantDelayed {
			t.Errorf("observe(%s) = %t, want %t", source, got, wantDelayed)
		}
	}
	check("b", false, false)
	check("a", true, false)
	check("b", false, true)
	check("a", false, false) // the end of the backlog
	check("b", false, false)
	check("a", true, false)
	now = now.Add(relayDelay) // source a has died halfway
	check("b", false, false)
}
