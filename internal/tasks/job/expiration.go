package job

import (
	"context"
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/tasks/expiry"
)

// expiration deletes the documents whose @expires time has passed.
var expiration = Job{
	Name: "Expiration", Placement: OneNode, Definitions: FromRecord("Expiration", planDueDocuments(docstore.Expiration)),
	InvalidConfigMessage: "failed to apply the expiration configuration",
	FailureMessage:       "failed to delete expired documents",
}

// archival archives the documents whose @archive-at time has passed.
var archival = Job{
	Name: "DataArchival", Placement: OneNode, Definitions: archivalDefinitions,
	InvalidConfigMessage: "failed to apply the data archival configuration",
	FailureMessage:       "failed to archive documents",
}

// archivalDefinitions yields nothing until archival is configured, so that the job is listed only in
// clusters whose nodes all know it.
func archivalDefinitions(d *state.Database) iter.Seq[Definition] {
	if d.ActiveField(state.DataArchivalProperty) == nil {
		return func(func(Definition) bool) {}
	}
	return FromRecord(state.DataArchivalProperty, planDueDocuments(docstore.Archival))(d)
}

// planDueDocuments returns FromRecord's plan function for a job that processes due documents. kind
// selects which time: @expires, @refresh or @archive-at.
//
// A pass that has processed nothing does not advance the position, so that an idle task adds no
// Raft entries. Neither does a pass that stopped at the configured limit, because due documents may
// remain.
func planDueDocuments(kind docstore.Schedule) func(Options, []byte) (Plan, error) {
	return func(o Options, text []byte) (Plan, error) {
		c, err := expiry.ParseConfiguration(kind, text)
		if err != nil || c == nil {
			return Plan{}, err
		}
		pass := func(ctx context.Context) (int64, error) {
			now := o.Now()
			done, err := expiry.Apply(ctx, o.ownedDB(), kind, now, c.ItemsMax)
			if err == nil && done > 0 && done != c.ItemsMax {
				o.Task.Advance(timePosition(now))
			}
			return done, err
		}
		lag := func(string) (Lag, error) {
			due, since, err := expiry.CountDue(o.DB, kind, o.Now(), lagItemsMax)
			return newLag(due, since), err
		}
		return Plan{Interval: c.Interval, Pass: pass, Lag: lag}, nil
	}
}

// timePosition returns the position of a task that has processed everything due at the given time.
// It is only informational: each replica finds the remaining work in its own data.
func timePosition(at time.Time) string { return at.UTC().Format(time.RFC3339) }
