package binding

import (
	"math"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

const (
	scratchBytesMin = 512
	// stepsPerCheck is the number of rows or items after which Evaluation.Step asks its host.
	stepsPerCheck = 1024
)

// Evaluation holds the state of the conditions and expressions that are evaluated on a Row. Those return
// no errors. They record the first one here, and go on with null.
type Evaluation struct {
	Host   Host   // may be nil
	Caller Caller // set while a condition with declared functions is tested
	// Variables holds the current items of the arrays that are being iterated, outermost first.
	Variables []jsondoc.Value

	scratch []byte // holds the computed values
	steps   int
	err     error
}

// Host limits an evaluation.
type Host interface {
	// Reserve accounts for n more bytes, which the row keeps.
	Reserve(n int) error
	// Err returns an error once the query must stop.
	Err() error
}

// Caller runs declared functions.
type Caller interface {
	// Call reports whether the function returns true for the row that is being tested.
	Call(*rql.CallCondition) (bool, error)
}

// Fail records err, which may be nil, unless there is an error already.
func (e *Evaluation) Fail(err error) {
	if e.err == nil {
		e.err = err
	}
}

// Step counts one iteration of a loop, and reports whether the loop may go on.
func (e *Evaluation) Step() bool {
	if e.steps++; e.steps%stepsPerCheck == 0 && e.Host != nil {
		e.Fail(e.Host.Err())
	}
	return e.err == nil
}

// Mark returns an argument for Rewind and Finish.
func (e *Evaluation) Mark() int { return len(e.scratch) }

// Rewind invalidates the values that were computed since mark.
func (e *Evaluation) Rewind(mark int) { e.scratch = e.scratch[:min(mark, len(e.scratch))] }

// Finish is like Rewind, and also returns and clears the recorded error.
func (e *Evaluation) Finish(mark int) (err error) {
	e.Rewind(mark)
	if e.err != nil {
		err, e.err = e.err, nil
	}
	return err
}

// Expect makes room for a value of n bytes, and reports whether there is memory for it.
func (e *Evaluation) Expect(n int) bool {
	if n += jsondoc.ScalarHeaderBytesMax; n <= cap(e.scratch)-len(e.scratch) {
		return true
	}
	size := max(n, 2*cap(e.scratch), scratchBytesMin)
	if e.Host != nil && e.err == nil {
		const copies = 3 // A value is built elsewhere, and then copied here.
		e.err = e.Host.Reserve(min(size, math.MaxInt/copies) * copies)
	}
	if e.err == nil {
		e.scratch = make([]byte, 0, size) // Earlier values keep the old block.
	}
	return e.err == nil
}

// NewScalar returns the value for a text that suits jsondoc.AppendScalar.
func (e *Evaluation) NewScalar(text []byte) jsondoc.Value {
	if !e.Expect(len(text)) {
		return jsondoc.Value{}
	}
	start := len(e.scratch)
	e.scratch = jsondoc.AppendScalar(e.scratch, text)
	return jsondoc.Doc(e.scratch[start:]).Root()
}

// NewString returns s as a value.
func (e *Evaluation) NewString(s string) jsondoc.Value {
	var buf [128]byte
	return e.NewScalar(jsondoc.AppendString(buf[:0], s))
}

// Parse returns the value of any JSON text, or null if text is empty.
func (e *Evaluation) Parse(text []byte) jsondoc.Value {
	if len(text) == 0 || !e.Expect(len(text)) {
		return jsondoc.Value{}
	}
	doc, err := jsondoc.Parse(text)
	e.Fail(err)
	return doc.Root()
}
