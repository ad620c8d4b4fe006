package monitor

import (
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

// At most votesListedMax votes and candidacies get their own event in each votePeriod. Further ones
// are only counted, so that endless elections do not push their cause out of the event log.
const (
	votesListedMax = 24
	votePeriod     = time.Hour
)

// voteRecorder adds this node's votes and candidacies to the event log.
type voteRecorder struct {
	lastSeq     uint64
	periodStart time.Time
	listed      int // since periodStart
}

// record adds the votes that are new and precede the sequence number end.
func (r *voteRecorder) record(events *eventlog.Log, votes []cluster.Vote, end uint64) {
	for _, v := range votes {
		if v.Seq <= r.lastSeq || v.Seq >= end {
			continue
		}
		r.lastSeq = v.Seq
		if v.At.Sub(r.periodStart).Abs() >= votePeriod {
			r.periodStart, r.listed = v.At, 0
		}
		e := eventlog.Event{Kind: eventlog.ElectionEvent, Severity: eventlog.Info, Node: v.Node}
		if r.listed == votesListedMax {
			e.Text = fmt.Sprintf("Node %s takes part in more elections, too many to list", v.Node)
			events.AddRepeated(e)
			continue
		}
		r.listed++
		e.At, e.Term, e.Text = v.At, v.Term, v.String()
		events.Add(e)
	}
}
