package linq

import (
	"context"
	"fmt"
	"regexp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// eval evaluates an expression. Once r.err is set, results are meaningless. Loops then stop, and no
// other code needs to check.
type eval func(r *run) value

// run is the state for evaluating a map on one document, or a reduce on some rows. It is reused for
// the next evaluation, to avoid allocations.
type run struct {
	vars   []value // one slot for each variable of the definition
	mapCtx entry.MapContext
	ctx    context.Context //nolint:containedctx // the struct lives for one call
	text   string          // the definition, for error positions
	err    error

	steps       int // loop iterations so far
	stringBytes int // bytes of the strings created so far

	stack []value // arguments of the calls in progress
	// a stack for the results of the nested queries in progress, and for the items that a sort or a
	// grouping buffers; see barrier
	results []value

	patterns map[string]*regexp.Regexp // the patterns that the definition has used so far

	item    parts // the current document's ID and other attributes
	builder entryBuilder
}

// reset prepares r for the next document.
func (r *run) reset(ctx context.Context, mapCtx entry.MapContext) {
	r.ctx, r.mapCtx, r.err, r.steps, r.stringBytes = ctx, mapCtx, nil, 0, 0
	r.builder.reset()
}

// fail records an error that is specific to the document, unless the run already has an error, and
// returns a missing value. Evaluation continues until a loop or a call checks r.err.
func (r *run) fail(off int, format string, args ...any) value {
	if r.err == nil {
		r.err = &MapError{Pos: position(r.text, off), Msg: fmt.Sprintf(format, args...)}
	}
	return value{}
}

// step counts one loop iteration, and reports whether the loop may continue. It fails the run after
// StepsMax iterations, and checks for cancellation every 1,024.
func (r *run) step(off int) bool {
	r.steps++
	if r.steps > StepsMax {
		r.fail(off, "the map iterates over more than %d items for this document", StepsMax)
	}
	if r.steps&1023 == 0 && r.err == nil {
		r.err = context.Cause(r.ctx)
		r.reserve(1024 * valueBytes)
	}
	return r.err == nil
}

// reserve accounts for n more bytes of memory of a map, and reports whether the run may continue.
func (r *run) reserve(n int) bool {
	if r.err == nil && r.mapCtx != nil {
		r.err = r.mapCtx.Reserve(n)
	}
	return r.err == nil
}

// newString accounts for the bytes of a newly created string, and returns it as a value.
func (r *run) newString(off int, s string) value {
	if !r.reserveStringBytes(off, len(s)) {
		return value{}
	}
	return textValue(s)
}

// reserveStringBytes accounts for n more bytes of strings, and reports whether the run may
// continue.
func (r *run) reserveStringBytes(off, n int) bool {
	r.stringBytes += n
	if r.stringBytes > StringAllocBytesMax || n > StringAllocBytesMax {
		r.fail(off, "the strings built for this document exceed %d bytes", StringAllocBytesMax)
	}
	return r.reserve(n)
}

// checkResultSize fails the run if n, the size of its results, exceeds ResultBytesMax.
func (r *run) checkResultSize(n int) {
	if n > ResultBytesMax {
		r.fail(0, "the results are longer than %d bytes", ResultBytesMax)
	}
}

// path is a variable followed by member names, which is by far the most common expression.
type path struct {
	slot    int
	members []memberName
}

func (p *path) eval(r *run) value {
	if len(p.members) > 0 {
		if v, ok := p.find(r); ok {
			return fromJSON(v)
		}
	}
	v := r.vars[p.slot]
	for _, m := range p.members {
		v = r.member(v, m)
	}
	return v
}

// find is the fast path of eval. It returns the value at p if that is in a document and is reached
// through field names alone, which is nearly always the case. For a variable without members, it
// returns false if the value has fieldOptions or a numeric type, which a jsondoc.Value would lose.
func (p *path) find(r *run) (v jsondoc.Value, ok bool) {
	start := &r.vars[p.slot]
	v = start.json
	if len(p.members) == 0 {
		return v, v.Kind() != jsondoc.Null && !start.isNumber() && (start.parts == nil || start.parts.field == nil)
	}
	for _, m := range p.members {
		if v, ok = v.Field(m.name); !ok {
			return v, false
		}
	}
	return v, true
}
