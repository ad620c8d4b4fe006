package server_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// The server starts three times: on an empty disk, after a clean stop, and after a crash. The test
// also checks that repeats of an event are counted, shown here as one + each, and that passwords
// and control characters are removed from its text.
func TestEvents_DistinguishCrashFromCleanStop(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		disk := memfs.New()
		s := mustOpen(t, testOptions(disk))
		for range 3 {
			s.Membership().RecordFailedJoin("http://ada:secret@b:1", errors.New("no\x1b[2J"))
		}
		mustClose(t, s)
		mustOpen(t, testOptions(disk))
		synctest.Wait()
		list, _ := mustOpen(t, testOptions(disk.AfterCrash(memfs.CrashModes()[0], 1))).Monitor().Events(eventlog.Query{OldestFirst: true})
		var got []string
		for _, e := range list {
			got = append(got, e.Text+strings.Repeat("+", int(e.Count)))
		}
		const start, refusal = "Node A started with version test", "This node cannot join the cluster at http://ada:xxxxx@b:1: no [2J"
		if want := []string{start, refusal, refusal + "++", "Node A stopped", start, start + " after an unclean shutdown"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
