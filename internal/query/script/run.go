package script

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	lib "modernc.org/libquickjs"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Input is the input of one run. Its documents must stay valid until Run returns.
type Input struct {
	Document  jsondoc.Doc // the script's `this`; nil means {}
	ID        string      // the ID of Document, for id(this) and other functions that take a document; may be empty
	Args      jsondoc.Doc // the script's args; nil means {}
	ExtraArgs []Value     // arguments after args, available as arguments[1] and so on
	Host      Host        // if nil, no host functions are available
	Limits    Limits      // zero fields mean the defaults
	Now       time.Time   // the constant time that Date reports during the run; if zero, Options.Now is called
	Seed      uint64      // seed for Math.random
	// Urgent means that the caller holds a resource that others are waiting for. Urgent runs have
	// their own slots and do not queue behind ordinary runs. Give them a short time limit.
	Urgent bool
	// Background means that no request is waiting for the run. Background runs use at most half of
	// the runtimes, and yield to other runs.
	Background bool
	// UndefinedAsNull prints undefined properties of the returned value as null instead of omitting
	// them.
	UndefinedAsNull bool
	// PreserveNumberText makes short numbers keep their text when the script moves them, so that
	// 1.50 stays 1.50. Long numbers always keep their text. The option works only on 64-bit
	// systems.
	PreserveNumberText bool
}

// Result is the result of a run. It owns all of its memory.
type Result struct {
	Document []byte      // canonical JSON of `this` after the run; nil unless the program is a PatchBody
	Parsed   jsondoc.Doc // Document in parsed form, if that is already available; otherwise nil
	Changed  bool        // whether Document differs from the text of the input document
	Returned []byte      // JSON of the returned value; nil if it has no JSON form (undefined, a function)
	Output   []string    // lines written by output and console.log
	Actions  []Action    // calls of host functions that write, in order
	Steps    int         // steps used by loop iterations and calls
}

// run is the state of one script execution on a runtime: its limits, its resource usage, and the
// origins of its values.
type run struct {
	r         *runtime
	ctx       context.Context //nolint:containedctx // a run is one call: its callbacks have no other way to see it
	in        Input
	source    string           // the program's original source
	rewritten *RewrittenSource // the source as it was compiled
	limits    Limits
	random    random

	stepsLeft, stepsGranted int
	timedOut                atomic.Bool // set by the timer

	objects []lazyObject              // indexed by the number stored in each lazy object; index 0 is unused
	arrays  map[uintptr]jsondoc.Value // the origin of each array, by its address
	// references that keep arrays and objects, and thus their addresses, alive until the run ends
	held []lib.TJSValue
	// numbers whose text must be preserved; an engine value carries its index here, counted from 1
	numbers []jsondoc.Value
	// text of long numbers by float64 value, for values without an index; "" if ambiguous
	exactText map[float64]string

	stopErr     error // the reason why the run is being stopped; takes precedence over the script's exception
	hostError   error // the host's last error, which the script may have caught
	output      []string
	outputBytes int
	actions     []Action
	hostCalls   int
	peakBytes   int // the highest memory use of the engine that was observed
	visits      int // values visited by JSON.stringify
	hostPanic   any // the value that the host panicked with
}

// execute runs p and returns its result. The runtime may be used for another run only if reusable
// is true.
func (r *runtime) execute(ctx context.Context, p *Program, in Input) (result Result, reusable bool, err error) {
	u := &run{r: r, ctx: ctx, in: in, source: p.source, rewritten: &p.rewritten, limits: in.Limits.WithDefaults(), random: random{in.Seed}}
	u.stepsLeft = u.limits.Steps + 1
	u.objects = append(r.lazyObjectsBuf[:0], lazyObject{})
	f, err := r.load(p)
	if err != nil {
		return Result{}, false, err
	}
	before := r.usedBytes()
	abandoned := true
	defer func() {
		if !abandoned {
			return
		}
		// The panic unwound the engine's stack, so the runtime can neither run nor free anything.
		failure := recover()
		if u.hostPanic != nil {
			panic(u.hostPanic)
		}
		reusable, err = false, &EngineError{Msg: fmt.Sprint(failure)}
		r.abandon()
	}()
	stopTimer := u.startTimer()
	defer stopTimer()
	u.begin(before)
	result, err = u.callProgram(p, f)
	u.end()
	abandoned = false
	reusable = u.stopErr == nil && r.isReusable(before)
	return result, reusable, err
}

func (u *run) begin(usedBytes int) {
	r := u.r
	r.limitMemory(usedBytes + u.limits.MemoryBytes)
	r.limitDepth(u.limits.Depth)
	u.stepsGranted = min(u.stepsLeft, stepsPerCheckMax)
	*r.stepCounter() = int32(u.stepsGranted)
	r.run = u
}

func (u *run) end() {
	r := u.r
	for _, v := range u.held {
		r.free(v)
	}
	lib.XJS_SetUncatchableException(r.tls, r.ctx, 0)
	r.run = nil
	r.objectBase += uintptr(len(u.objects))
	if clear(u.objects); cap(u.objects) <= lazyObjectsMax {
		r.lazyObjectsBuf = u.objects
	}
	r.limitDepth(depthMax)
	r.limitMemory(r.usedBytes() + runtimeBytesMax)
	r.shrink()
}

// startTimer starts the timer that interrupts the run soon after its time limit. The caller must
// call stop when the run ends.
//
// The engine checks the limits when its step counter reaches zero, so the timer zeroes the counter.
// It does so repeatedly, because a concurrent write by the engine may overwrite the zero. The
// counter is the only word of the engine's memory that two goroutines write.
func (u *run) startTimer() (stop func()) {
	done := make(chan struct{})
	counter := u.r.stepCounter()
	ended := make(chan struct{})
	timer := time.AfterFunc(u.limits.Time, func() {
		defer close(ended)
		u.timedOut.Store(true)
		tick := time.NewTicker(interruptInterval)
		defer tick.Stop()
		for {
			atomic.StoreInt32(counter, 0)
			select {
			case <-done:
				return
			case <-tick.C:
			}
		}
	})
	return func() {
		if timer.Stop() {
			return
		}
		close(done)
		<-ended
	}
}

// interrupt is the engine's interrupt handler. The engine calls it when the step counter reaches
// zero, and periodically during regular expression matching. A nonzero result stops the script with
// an uncatchable exception.
func (r *runtime) interrupt() int32 {
	u := r.run
	if u == nil {
		return 0
	}
	u.peakBytes = max(u.peakBytes, r.usedBytes())
	// The engine has just reset its counter, so this call comes from bytecode and not from a
	// regular expression.
	if counter := r.stepCounter(); *counter > stepsPerCheckMax {
		u.stepsLeft -= u.stepsGranted
		u.stepsGranted = max(1, min(u.stepsLeft, stepsPerCheckMax))
		*counter = int32(u.stepsGranted)
	} else {
		u.stepsLeft -= regexpSteps
	}
	if u.checkStop() != nil {
		return 1
	}
	return 0
}

// checkStop returns the reason why the run must stop, or nil.
func (u *run) checkStop() error {
	switch {
	case u.stopErr != nil:
	case u.ctx.Err() != nil:
		u.stopErr = context.Cause(u.ctx)
	case u.timedOut.Load():
		u.stopErr = u.limitError(Time)
	case u.stepsLeft <= 0:
		u.stopErr = u.limitError(Steps)
	}
	return u.stopErr
}

func (u *run) limitError(l Limit) error {
	e := &LimitError{Limit: l, Output: u.output}
	switch l {
	case Steps:
		e.Value = fmt.Sprint(u.limits.Steps, " steps")
	case Time:
		e.Value = u.limits.Time.String()
	case Memory:
		e.Value = fmt.Sprint(u.limits.MemoryBytes, " bytes")
	case StackDepth:
		e.Value = fmt.Sprint(u.limits.Depth, " frames")
	case OutputBytes:
		e.Value = fmt.Sprint(u.limits.OutputBytes, " bytes")
	case ResultBytes:
		e.Value = fmt.Sprint(u.limits.ResultBytes, " bytes")
	case HostCalls:
		e.Value = fmt.Sprint(u.limits.HostCalls, " calls")
	case SourceBytes:
		e.Value = fmt.Sprint(SourceBytesMax, " bytes")
	}
	return e
}

// callProgram calls f, the function of p, and builds the result.
func (u *run) callProgram(p *Program, f lib.TJSValue) (Result, error) {
	r := u.r
	if p.kind == Factory {
		var err error
		if f, err = u.instantiate(p, f); err != nil {
			return Result{}, err
		}
	}
	document, args := u.in.Document, u.in.Args
	this := u.root(document, u.in.ID)
	defer r.free(this)
	argsValue := u.root(args, "")
	defer r.free(argsValue)
	if isException(this) || isException(argsValue) {
		return Result{}, u.takeException()
	}
	all := make([]lib.TJSValue, 1, 1+len(u.in.ExtraArgs))
	all[0] = argsValue
	for _, v := range u.in.ExtraArgs {
		extra := u.root(v.Doc, v.ID)
		defer r.free(extra)
		all = append(all, extra)
	}
	returned := r.call(f, this, all...)
	defer r.free(returned)
	if isException(returned) {
		return Result{}, u.takeException()
	}
	return u.buildResult(p, this, returned)
}

// instantiate returns the function that factory returns, calling factory only if the runtime has
// not cached it yet. Lazy objects that the function keeps from this run are invalid in later runs.
func (u *run) instantiate(p *Program, factory lib.TJSValue) (lib.TJSValue, error) {
	r := u.r
	if f, ok := r.instances[p]; ok {
		return f, nil
	}
	f := r.call(factory, jsUndefined())
	if isException(f) {
		return f, u.takeException()
	}
	if lib.XJS_IsFunction(r.tls, r.ctx, f) == 0 {
		r.free(f)
		return f, &ResultError{Msg: "the script returns no function"}
	}
	r.instances[p] = f
	return f, nil
}

// buildResult prints the document and the returned value. That may run getters defined by the
// script, subject to the run's limits.
func (u *run) buildResult(p *Program, this, returned lib.TJSValue) (result Result, err error) {
	if p.kind == PatchBody {
		if result.Document, err = u.print(this, false); err != nil {
			return Result{}, err
		}
		result.Changed = !bytes.Equal(result.Document, u.in.Document.Text())
	}
	if result.Returned, err = u.print(returned, u.in.UndefinedAsNull); err != nil {
		return Result{}, err
	}
	if err := u.checkStop(); err != nil && u.stepsLeft > 0 {
		return Result{}, err // The run timed out or was canceled while printing.
	}
	left := u.stepsLeft - u.stepsGranted + int(*u.r.stepCounter())
	result.Steps = max(0, u.limits.Steps+1-left)
	result.Output, result.Actions = u.output, u.actions
	return result, nil
}

// takeException clears the pending exception and converts it to an error.
func (u *run) takeException() error {
	r := u.r
	thrown := lib.XJS_GetException(r.tls, r.ctx)
	defer r.free(thrown)
	lib.XJS_SetUncatchableException(r.tls, r.ctx, 0)
	if u.stopErr != nil {
		return u.stopErr
	}
	r.limitMemory(r.usedBytes() + memoryBytesMin) // Allow enough memory to read the error.
	e := r.toScriptError(thrown, u.rewritten)
	e.Output, e.Source = u.output, u.source
	if name, ok := strings.CutSuffix(e.Msg, " is not initialized"); ok && e.Name == "ReferenceError" && strings.HasPrefix(name, "$") {
		e.Msg = name + " is not defined: there is no " + name[1:] + " among the values"
	}
	// If there is not even enough memory for an Error object, the engine throws null. That memory
	// may have been freed since, so use the peak.
	full := max(u.peakBytes, r.usedBytes()) > u.limits.MemoryBytes/2
	if e.Name == "InternalError" && e.Msg == "out of memory" || tagOf(thrown) == lib.EJS_TAG_NULL && full {
		u.stopErr = u.limitError(Memory)
	} else if e.Name == "InternalError" && e.Msg == "stack overflow" {
		u.stopErr = u.limitError(StackDepth)
	}
	if u.stopErr != nil {
		return u.stopErr
	}
	if u.hostError != nil && e.Msg == u.hostError.Error() {
		e.Cause = u.hostError
	}
	return e
}

// isReusable reports whether the runtime can serve another run: it has no pending jobs, and uses
// little more memory than it did before the run.
func (r *runtime) isReusable(before int) bool {
	if r.jobsPending() {
		return false
	}
	if r.usedBytes() > before+garbageBytesMax {
		r.runGC()
	}
	return r.usedBytes() <= before+garbageBytesMax && r.usedBytes() <= runtimeBytesMax
}

// abandon marks a runtime as unusable after a panic interrupted the engine. Its memory is leaked.
func (r *runtime) abandon() { r.run, r.rt = nil, 0 }

func (r *runtime) abandoned() bool { return r.rt == 0 }

// random is splitmix64 (Steele, Lea, Flood: Fast splittable pseudorandom number generators, 2014).
type random struct{ state uint64 }

// float returns the next number in [0, 1).
func (x *random) float() float64 {
	x.state += 0x9e3779b97f4a7c15
	z := x.state
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return float64((z^z>>31)>>11) / (1 << 53)
}
