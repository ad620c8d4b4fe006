package executor_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/shape"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

func TestSlowLog_HasTraceID(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	table := shape.NewTable(shape.Options{Now: time.Now})
	t.Cleanup(n.Track(n.db, table))
	const id = "4bf92f3577b34da6a3ce929d0e0e4736"
	tracer := trace.NewTracer(trace.Options{Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2))})
	span := tracer.StartRequest(trace.ParseTraceparent("00-"+id+"-00f067aa0ba902b7-01"), "request")
	q, err := n.Query(t.Context(), n.source(), executor.NewRequest("from Shops", nil))
	n.must(err)
	discard := func(*query.Result) error { return nil }
	n.must(q.Run(trace.NewContext(t.Context(), span), discard))
	n.must(q.Run(t.Context(), discard))
	if log := table.SlowQueries(); len(log) != 2 || log[0].TraceID != "" || log[1].TraceID != id {
		t.Errorf("slow queries = %+v, want two, and the trace %s only in the older one", log, id)
	}
}
