package validation

import (
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
)

// A LimitError reports that compiling a schema, or checking a document, takes too much work.
type LimitError struct {
	Limit int64
	Unit  string
}

func (e *LimitError) Kind() fault.Kind { return fault.TooLarge }

func (e *LimitError) Error() string {
	return fmt.Sprintf("the schema needs more than the limit of %d %s: simplify it or its patterns", e.Limit, e.Unit)
}

// A budget limits one compilation or check. After its first refusal, it refuses everything.
type budget struct {
	ctx         context.Context //nolint:containedctx // A budget lives for one call.
	reservation memory.Reservation
	bytesMax    int64
	stepsMax    int64
	steps       int64
	nextPoll    int64
	err         error
}

func newBudget(ctx context.Context, stepsMax, bytesMax int64) budget {
	return budget{ctx: ctx, reservation: memory.FromContext(ctx).NewReservation(), stepsMax: stepsMax, bytesMax: bytesMax}
}

// Spend reports whether the work may continue.
func (b *budget) Spend(steps int) bool {
	if b.steps += int64(steps); b.steps >= b.nextPoll {
		b.poll()
	}
	return b.err == nil
}

func (b *budget) poll() {
	b.nextPoll = b.steps + pollSteps
	if b.steps > b.stepsMax {
		b.exceed(b.stepsMax, "steps")
	} else if b.err == nil {
		b.err = b.ctx.Err()
	}
}

// Reserve reports whether the work may allocate the bytes. It may wait for them.
func (b *budget) Reserve(bytes int64) bool {
	if bytes > b.bytesMax-b.reservation.Bytes() {
		b.exceed(b.bytesMax>>20, "MiB of memory")
	} else if b.err == nil {
		b.err = b.reservation.Grow(b.ctx, bytes)
	}
	return b.err == nil
}

// Release returns reserved bytes.
func (b *budget) Release(bytes int64) { b.reservation.Shrink(bytes) }

func (b *budget) exceed(limit int64, unit string) {
	if b.err == nil {
		b.err = &LimitError{Limit: limit, Unit: unit}
	}
}
