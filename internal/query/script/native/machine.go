package native

import (
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Options configures one run.
type Options struct {
	// StepsMax limits the calls and loop iterations.
	StepsMax int
	// IsLinear removes that limit, and copies numbers with their spelling. See Program.Class.
	IsLinear bool
	// Reserve reports whether the run may use some more bytes. If it is nil, a run may use only little memory.
	Reserve interface{ Reserve(bytes int) bool }
	// UndefinedAsNull prints undefined properties as null instead of omitting them.
	UndefinedAsNull bool
	// EditsMax limits the changes to `this`, which must be an object. A run that may make any is a patch, and
	// cannot print undefined or numbers that are not finite.
	EditsMax int
	// NumberBytesMax limits the length of the numbers that a patch prints.
	NumberBytesMax int
}

// A Machine holds the state of a run. The zero value is ready to use, and reuses its memory for later runs.
type Machine struct {
	options Options

	slots     []Value
	this      Value
	arguments []Value
	returned  Value

	sources []jsondoc.Value
	strings []string
	lists   []list
	edits   []edit

	steps, stepsMax          int
	usedBytes, reservedBytes int
	retainedBytes            int // the capacity of lists
}

// unsupported is the value of the panic that abandons a compilation or a run.
type unsupported struct{}

func require(condition bool) {
	if !condition {
		panic(unsupported{})
	}
}

// try calls fn, and reports whether it has returned normally.
func try(fn func()) (ok bool) {
	defer func() {
		if ok {
			return
		}
		if v := recover(); v != nil && v != (unsupported{}) {
			panic(v)
		}
	}()
	fn()
	return true
}

// Try starts a run, and reports whether fn has completed it. The other methods may be called only by fn, and
// abandon it if they cannot do as the engine would. Values are valid until Try returns.
func (m *Machine) Try(o Options, fn func()) bool {
	m.options, m.steps, m.stepsMax = o, 0, o.StepsMax
	m.usedBytes, m.reservedBytes = 0, unreservedBytesMax
	ok := try(fn)
	if m.usedBytes > unreservedBytesMax || m.retainedBytes > unreservedBytesMax {
		*m = Machine{steps: m.steps}
	}
	clear(m.sources)
	clear(m.strings)
	clear(m.edits)
	m.edits = m.edits[:0]
	m.sources, m.strings, m.lists, m.options = m.sources[:0], m.strings[:0], m.lists[:0], Options{}
	return ok
}

// Steps returns the number of calls and loop iterations of the last run.
func (m *Machine) Steps() int { return m.steps }

// Call runs p.
func (m *Machine) Call(p *Program, this Value, arguments ...Value) Value {
	m.slots = slices.Grow(m.slots[:0], p.slots)[:p.slots]
	clear(m.slots)
	m.this, m.arguments = this, append(m.arguments[:0], arguments...)
	m.stepsMax = min(m.stepsMax, workMax/p.tokens)
	return p.main.call(m, m.arguments)
}

func (m *Machine) step(n int) {
	m.steps += n
	require(m.steps <= m.stepsMax || m.options.IsLinear)
}

// use accounts for memory before it is allocated.
func (m *Machine) use(bytes int) {
	if m.usedBytes += bytes; m.usedBytes > m.reservedBytes {
		m.reserve()
	}
}

func (m *Machine) reserve() {
	missing := m.usedBytes - m.reservedBytes + unreservedBytesMax
	require(m.options.Reserve != nil && m.options.Reserve.Reserve(missing))
	m.reservedBytes += missing
}
