package cpulabel

import (
	"context"
	"runtime/pprof"
)

// The keys of the labels.
const (
	KindKey     = "kind"
	DatabaseKey = "database"
	NameKey     = "name"
)

// Kind is a category of work.
type Kind string

// The kinds of work.
const (
	Index       Kind = "index"
	Task        Kind = "task"
	Operation   Kind = "operation"
	Query       Kind = "query"
	Replication Kind = "replication"
)

// Set labels the calling goroutine, and returns a context that carries the labels for Restore. The
// name appears in profiles and alerts, so it must contain no secret and no value from a document.
func Set(ctx context.Context, kind Kind, database, name string) context.Context {
	ctx = withLabels(ctx, kind, database, name)
	pprof.SetGoroutineLabels(ctx)
	return ctx
}

// Restore gives the calling goroutine the labels that ctx carries, which may be none. It does not
// allocate.
func Restore(ctx context.Context) { pprof.SetGoroutineLabels(ctx) }

// Labels is a prepared set of labels for work that is short and frequent.
type Labels struct {
	ctx context.Context //nolint:containedctx // package pprof accepts labels only inside a context
}

// Prepare returns the labels that Set would apply.
func Prepare(kind Kind, database, name string) Labels {
	return Labels{withLabels(context.Background(), kind, database, name)}
}

// Apply labels the calling goroutine. It does not allocate.
func (l Labels) Apply() { pprof.SetGoroutineLabels(l.ctx) }

func withLabels(ctx context.Context, kind Kind, database, name string) context.Context {
	return pprof.WithLabels(ctx, pprof.Labels(KindKey, string(kind), DatabaseKey, database, NameKey, name))
}
