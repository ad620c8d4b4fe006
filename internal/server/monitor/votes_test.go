package monitor

import (
	"log/slog"
	"math"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

func TestVoteRecorder_BoundsEndlessElections(t *testing.T) {
	now := time.Unix(1e9, 0)
	events := eventlog.Open(eventlog.Options{
		FS: memfs.New(memfs.WithoutCrashTracking()), Path: "events",
		Now: func() time.Time { return now }, Logger: slog.New(slog.DiscardHandler),
	})
	defer events.Close()
	var r voteRecorder
	for term := range uint64(3000) {
		now = now.Add(time.Second)
		r.record(events, []cluster.Vote{{Seq: term + 1, At: now, Action: raft.VoteRequested, Term: term, Node: "A"}}, math.MaxUint64)
		events.Tick()
	}
	if got := events.Status().Last; got <= votesListedMax || got > votesListedMax+8 {
		t.Errorf("3,000 candidacies made %d events, want %d and a few summaries", got, votesListedMax)
	}
}
