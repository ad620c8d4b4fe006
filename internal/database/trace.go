package database

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/trace"
)

// TracedCommits returns the recent sampled commits, or nil if tracing is off.
func (db *DB) TracedCommits() *trace.Commits { return db.tracedCommits }

// TracedItems is a run of items of a ReplicationBatch that belong to one trace.
type TracedItems struct {
	From, To int               // the indexes of the items; To is exclusive
	Parent   trace.SpanContext // the sender's span
}

// commitSpan traces a command, or a run of items of a ReplicationBatch.
type commitSpan struct {
	span  *trace.Span
	phase *trace.Span // the current child: queue or journal
	items TracedItems // zero for a whole command
}

// startSpans starts the spans of a command that is about to be queued. A ReplicationBatch has a
// span for each of its traces, and another command has one if ctx is sampled.
func (db *DB) startSpans(ctx context.Context, p *pendingCommand) {
	if db.tracedCommits == nil {
		return
	}
	if b, ok := p.cmd.(*ReplicationBatch); ok {
		for _, items := range b.Traces {
			span := db.tracedCommits.Start(items.Parent, "commit", trace.Server)
			p.spans = append(p.spans, commitSpan{span: span, phase: span.Child("queue"), items: items})
		}
	} else if span := trace.FromContext(ctx).Child("commit"); span != nil {
		span.SetString(trace.DatabaseKey, db.name)
		p.spans = []commitSpan{{span: span, phase: span.Child("queue")}}
	}
}

// startJournalSpans records the etags of the traced commands, and starts their journal phase. It
// runs before the commit is readable, so that a reader of the change feed finds the etags.
func (b *batch) startJournalSpans() {
	for _, p := range b.commands {
		if p.err != nil {
			continue
		}
		for i := range p.spans {
			s := &p.spans[i]
			after, last := p.writtenEtags(s.items)
			b.db.tracedCommits.Add(s.span, after, last)
			s.span.SetInt("rookery.commit.commands", int64(len(b.commands)))
			s.phase = s.span.Child("journal")
		}
	}
}

// writtenEtags returns the range (after, last] of the etags that the command gave to items. The
// range is empty for a part of an external batch, because its items are stored in one step.
func (p *pendingCommand) writtenEtags(items TracedItems) (after, last int64) {
	b, ok := p.cmd.(*ReplicationBatch)
	switch {
	case ok && b.External == nil:
		return b.lastEtags[items.From], b.lastEtags[items.To]
	case ok && items.To-items.From < len(b.External.Items):
		return 0, 0
	}
	return p.etagBefore, p.etagAfter
}

// endSpans ends the spans of a command whose outcome is err.
func (db *DB) endSpans(p *pendingCommand, err error) {
	for _, s := range p.spans {
		if err != nil {
			db.tracedCommits.Remove(s.span)
		}
		s.phase.End(err)
		s.span.End(err)
	}
	p.spans = nil
}
