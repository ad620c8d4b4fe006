package advisor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/query/shape"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
)

// Run calls ReportIndexes periodically, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			s.ReportIndexes(ctx)
		}
	}
}

// ReportIndexes raises or ends the hint UnusedIndex for each database. The advice is the same on all
// replicas, so only the first member of a database group reports it.
func (s *Service) ReportIndexes(ctx context.Context) {
	for r := range s.opts.Replicas.All() {
		var examples []alert.Example
		if slices.Index(r.LatestRecord().Topology.Members, s.opts.Cluster.Tag()) == 0 {
			for _, a := range s.List(ctx, r.DB) {
				examples = append(examples, alert.Example{Key: a.Index, Text: a.Text, At: s.opts.Now()})
			}
		}
		s.opts.Hints.Replace(alert.UnusedIndex, r.Record.Name, examples)
	}
}

// ReportSlowQuery raises the hint SlowQuery. Streams, patches and deletes are expected to take
// long, so they raise it only if they have advice.
func (s *Service) ReportSlowQuery(database string, q shape.SlowQuery) {
	if q.Shape.Kind != shape.Query && len(q.Advice) == 0 {
		return
	}
	text := fmt.Sprintf("A %s took %v.", q.Shape.Kind, q.Duration.Round(time.Millisecond))
	for _, a := range q.Advice {
		text += " " + a.Text
	}
	text += " Its shape is: " + q.Shape.Text // last, because a long text is truncated
	s.opts.Hints.Record(alert.SlowQuery, database, alert.Example{Key: q.Shape.ID, Text: text, At: s.opts.Now()})
}
