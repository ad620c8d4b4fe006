package script

import (
	"context"
	goruntime "runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// Options configures an Engine. The zero value works.
type Options struct {
	// RuntimesMax is the number of scripts that can run concurrently; further scripts wait. Each
	// needs a runtime of about 1 MiB. The default is twice GOMAXPROCS, and at least 4. Up to
	// GOMAXPROCS runs with Input.Urgent are allowed in addition.
	RuntimesMax int
	// Memory is the budget of the node, or nil. It lowers the default of RuntimesMax, so that runs at
	// their default memory limit take at most a quarter of it, and urgent runs an eighth.
	Memory *memory.Budget
	// ProgramsMax is the number of compiled programs to cache. The default is 2,048. The cache also
	// has a fixed memory limit.
	ProgramsMax int
	// Now is the clock for runs whose Input.Now is zero. The default is time.Now.
	Now func() time.Time
}

// Engine compiles scripts and runs them on a pool of runtimes. It is safe for concurrent use.
type Engine struct {
	now         func() time.Time
	account     *memory.Account // for runs without a Workspace
	slots       chan struct{}   // semaphore with one token for each non-urgent run in progress
	waiting     atomic.Int32    // runs that wait for a token in slots, except background runs
	urgentSlots chan struct{}   // a separate semaphore for runs with Input.Urgent
	// backgroundSlots holds a token for each run with Input.Background that has a token in slots or
	// is waiting for one, which limits such runs to half of the runtimes. slotFreed wakes the
	// background runs that are waiting in acquireLowPriority.
	backgroundSlots, slotFreed chan struct{}
	// prelude is the bytecode of prelude.js. The first compilation sets it, so it is set before any
	// program can run.
	prelude []byte

	mu              sync.Mutex
	idle            []*runtime // a stack: the most recently used runtime is reused first, because its memory is warm
	runtimesCreated int        // runtimes created since New
	closed          bool
	programs        map[programKey]*Program
	// programBytes is the total size of the cached programs.
	programBytes int
	programsMax  int

	compileMu sync.Mutex
	compiler  *compiler
}

type programKey struct {
	kind   Kind
	source string
}

// Stats holds the statistics of an Engine.
type Stats struct {
	Idle     int // idle runtimes
	Created  int // runtimes created so far, including the replacements of discarded runtimes
	Programs int // cached programs
}

// New returns an Engine. Expensive state is created on first use, so the first compilation takes
// about 15 ms.
func New(o Options) *Engine {
	affordable := o.Memory.LimitBytes() / 4 / memoryBytesDefault
	urgentMax := min(int64(goruntime.GOMAXPROCS(0)), max(2, affordable/2))
	if o.RuntimesMax <= 0 {
		o.RuntimesMax = int(max(4, min(2*int64(goruntime.GOMAXPROCS(0)), affordable)))
	}
	if o.ProgramsMax <= 0 {
		o.ProgramsMax = programsDefault
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	backgroundMax := max(1, o.RuntimesMax/2)
	return &Engine{
		now: o.Now, slots: make(chan struct{}, o.RuntimesMax), urgentSlots: make(chan struct{}, urgentMax),
		backgroundSlots: make(chan struct{}, backgroundMax), slotFreed: make(chan struct{}, backgroundMax),
		programs: map[programKey]*Program{}, programsMax: o.ProgramsMax,
		account: o.Memory.Open(memory.Holder{Kind: memory.Job, Name: "scripts"}),
	}
}

// Close frees the idle runtimes, and the others when their runs end. Later calls of Compile return
// ErrClosed, and so do calls of Run that need a runtime. Close is idempotent.
func (e *Engine) Close() {
	e.compileMu.Lock()
	defer e.compileMu.Unlock()
	e.mu.Lock()
	idle := e.idle
	e.idle, e.programs, e.closed = nil, nil, true
	e.mu.Unlock()
	for _, r := range idle {
		r.close()
	}
	if e.compiler != nil {
		e.compiler.r.close()
		e.compiler = nil
	}
}

// Stats returns the current statistics of e.
func (e *Engine) Stats() Stats {
	e.mu.Lock()
	defer e.mu.Unlock()
	return Stats{Idle: len(e.idle), Created: e.runtimesCreated, Programs: len(e.programs)}
}

// Compile compiles source, or reuses the cached program for the same source and kind. It returns a
// *ParseError for invalid source, and a *LimitError for source that is too long or nested too
// deeply.
func (e *Engine) Compile(source string, kind Kind) (*Program, error) {
	p, err := e.compileCached(source, kind)
	if err != nil || kind != Factory {
		return p, err
	}
	// A runtime keeps one instance for each *Program, so a copy has its own state.
	return new(*p), nil
}

func (e *Engine) compileCached(source string, kind Kind) (*Program, error) {
	if len(source) > SourceBytesMax {
		return nil, (&run{}).limitError(SourceBytes)
	}
	key := programKey{kind, source}
	e.mu.Lock()
	p, ok, closed := e.programs[key], e.programs[key] != nil, e.closed
	e.mu.Unlock()
	if closed {
		return nil, ErrClosed
	}
	if ok {
		return p, nil
	}
	p, err := e.compile(source, kind)
	if err != nil {
		return nil, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil, ErrClosed
	}
	if _, ok := e.programs[key]; !ok { // Another goroutine may have compiled the same source meanwhile.
		e.programs[key] = p
		e.programBytes += p.sizeBytes()
	}
	// Evict arbitrary programs. A program that is still in use is cached again by its next Compile.
	for cachedKey, cached := range e.programs {
		if len(e.programs) <= e.programsMax && e.programBytes <= programBytesMax {
			break
		}
		if cached != p {
			delete(e.programs, cachedKey)
			e.programBytes -= cached.sizeBytes()
		}
	}
	return p, nil
}

// compile compiles source with e.compiler, which all compilations share. It discards the compiler
// if a long source or an error has left it with too much memory.
func (e *Engine) compile(source string, kind Kind) (p *Program, err error) {
	e.compileMu.Lock()
	defer e.compileMu.Unlock()
	if e.compiler == nil {
		c, err := newCompiler()
		if err != nil {
			return nil, err
		}
		e.compiler = c
	}
	if e.prelude == nil {
		if e.prelude, err = e.compiler.bytecode("prelude", preludeSource, preludeSource); err != nil {
			return nil, err
		}
	}
	p, err = e.compiler.compile(source, kind)
	e.compiler.r.shrink()
	e.compiler.r.reportHeap(e.compiler.r.usedBytes())
	if e.compiler.r.usedBytes() > garbageBytesMax {
		e.compiler.r.close()
		e.compiler = nil
	}
	return p, err
}

// Run runs p on in. It waits until a runtime is available or ctx is done. No run can observe the
// state of another, except for runs of one Factory. If the run fails, only Output is set in the
// result.
//
// The error is:
//   - a *ScriptError if the script threw an exception;
//   - a *LimitError if it exceeded a limit;
//   - the cause of ctx if ctx is done;
//   - a *ResultError if a result cannot be converted to JSON;
//   - an *EngineError if the engine failed;
//   - the host's error, unchanged, if it is one that scripts cannot catch (see Host).
func (e *Engine) Run(ctx context.Context, p *Program, in Input) (Result, error) {
	if p.kind == PatchBody {
		if result, ok, err := p.runNativePatch(ctx, &in, len(in.Document)); ok {
			return result, err
		}
	} else if result, ok := p.runNative(ctx, &in); ok {
		return result, nil
	}
	if err := e.acquire(ctx, &in); err != nil {
		return Result{}, err
	}
	defer e.release(&in)
	r, err := e.getRuntime()
	if err != nil {
		return Result{}, err
	}
	if in.Now.IsZero() {
		in.Now = e.now()
	}
	result, reusable, err := r.execute(ctx, p, in)
	e.putRuntime(r, reusable)
	return result, err
}

// RunWithRetries is like Run, but repeats a run that exceeds its time limit, up to
// timeoutAttemptsMax runs in all. It is for callers that skip a document whose script fails. Of all
// limits, only the time depends on more than the script and its input, so the next run may succeed.
//
// Before each repeated run, RunWithRetries calls reset, which must discard what in.Host has recorded.
// reset may be nil if repeating the host's calls does no harm.
func (e *Engine) RunWithRetries(ctx context.Context, p *Program, in Input, reset func()) (Result, error) {
	for attempt := 1; ; attempt++ {
		result, err := e.Run(ctx, p, in)
		if !IsTimeout(err) || attempt == timeoutAttemptsMax {
			return result, err
		}
		if reset != nil {
			reset()
		}
	}
}

// getRuntime returns an idle runtime, or creates one.
func (e *Engine) getRuntime() (*runtime, error) {
	e.mu.Lock()
	if e.closed {
		e.mu.Unlock()
		return nil, ErrClosed
	}
	if n := len(e.idle); n > 0 {
		r := e.idle[n-1]
		e.idle = e.idle[:n-1]
		e.mu.Unlock()
		return r, nil
	}
	e.runtimesCreated++
	e.mu.Unlock()
	r, err := newRuntime()
	if err != nil {
		return nil, err
	}
	r.memory = e.account.NewReservation()
	if err := r.prepare(e.prelude); err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

// putRuntime returns r to the pool if it is reusable, and discards it otherwise.
func (e *Engine) putRuntime(r *runtime, reusable bool) {
	e.mu.Lock()
	keep := reusable && !e.closed
	if keep {
		e.idle = append(e.idle, r)
	}
	e.mu.Unlock()
	if !keep && !r.abandoned() {
		r.close()
	}
}
