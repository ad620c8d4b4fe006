package shape

import "time"

// SlowQuery is an entry of the slow-query log. Execution describes its fields.
type SlowQuery struct {
	Shape     *Shape
	StartedAt time.Time
	TraceID   string
	Error     string // the kind of the error; empty on success

	Duration, PlanTime, IndexTime time.Duration

	Index                     string
	Stale                     bool
	Results, Scanned, Skipped int64
	Advice                    []Advice // the advice that applied to this execution
}

func newSlowQuery(e *entry, x *Execution) *SlowQuery {
	return &SlowQuery{
		Shape: e.shape, StartedAt: x.StartedAt, TraceID: x.TraceID, Error: errorKind(x.Err),
		Duration: x.Duration, PlanTime: x.PlanTime, IndexTime: x.IndexTime,
		Index: truncate(x.Index), Stale: x.Stale,
		Results: x.Results, Scanned: x.Scanned, Skipped: x.Skipped,
		Advice: e.adviceSince(x.StartedAt),
	}
}

// slowLog holds the latest slow queries, oldest first. The entries are immutable.
type slowLog []*SlowQuery

func (l *slowLog) add(q *SlowQuery) {
	if len(*l) == SlowQueriesMax {
		*l = append((*l)[:0], (*l)[1:]...)
	}
	*l = append(*l, q)
}

// SlowQueries returns the slow-query log, starting with the query that ended last.
func (t *Table) SlowQueries() []SlowQuery {
	t.mu.Lock()
	defer t.mu.Unlock()
	list := make([]SlowQuery, len(t.slow))
	for i, q := range t.slow {
		list[len(list)-1-i] = *q
	}
	return list
}
