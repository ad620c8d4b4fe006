package readiness_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/server/readiness"
)

type fakeNode struct{ waiting, opening, stalled, draining, lagging atomic.Bool }

func (n *fakeNode) HasJoined() bool              { return !n.waiting.Load() }
func (n *fakeNode) IsOpeningDatabases() bool     { return n.opening.Load() }
func (n *fakeNode) IsDiskStalled() bool          { return n.stalled.Load() }
func (n *fakeNode) IsDraining() bool             { return n.draining.Load() }
func (n *fakeNode) CatchUp(context.Context) bool { return !n.lagging.Load() }

func start(t *testing.T) (n *fakeNode, wantFailed func(want string, exclude ...string)) {
	t.Helper()
	n = new(fakeNode)
	checker := readiness.New(n, time.Now)
	go checker.Run(t.Context())
	return n, func(want string, exclude ...string) {
		t.Helper()
		results, err := checker.Check(t.Context(), exclude)
		var failed []string
		for _, r := range results {
			if r.Failed {
				failed = append(failed, r.Name)
			}
		}
		if got := strings.Join(failed, " "); got != want || err != nil {
			t.Errorf("failed checks = %q, %v; want %q", got, err, want)
		}
	}
}

func TestCheck_EachCheckFailsAloneAndCanBeExcluded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, wantFailed := start(t)
		f := func(name string, cause *atomic.Bool) {
			cause.Store(true)
			wantFailed(name)
			wantFailed("", name)
			cause.Store(false)
			wantFailed("")
		}
		f("caught-up", &n.lagging)
		n.lagging.Store(true) // counts only once after a start
		f("joined", &n.waiting)
		f("databases", &n.opening)
		f("disk", &n.stalled)
		f("draining", &n.draining)
	})
}

func TestCheck_LaggingNodeIsReadyAMinuteAfterJoining(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, wantFailed := start(t)
		n.waiting.Store(true)
		n.lagging.Store(true)
		<-time.After(time.Hour)
		wantFailed("joined caught-up")
		n.waiting.Store(false)
		<-time.After(59 * time.Second)
		wantFailed("caught-up")
		<-time.After(time.Second)
		wantFailed("")
	})
}

func (*fakeNode) RefusesAllDatabases() bool { return false }
