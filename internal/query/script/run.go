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
	// Workspace, if not nil, accounts for the memory of the run and its result. The caller rewinds it.
	Workspace *Workspace
	// Urgent means that the caller holds a resource that others are waiting for. Urgent runs have
	// their own limit on concurrency (see Engine.acquire), so they do not queue behind ordinary
	// runs. Give them a short time limit.
	Urgent bool
	// Background means that no request is waiting for the run. Background runs use at most half of
	// the runtimes, and yield to other runs.
	Background bool
	// UndefinedAsNull prints undefined properties of the returned value as null instead of omitting
	// them.
	UndefinedAsNull bool
	// DotNet selects the defaults that scripts translated from C# need in compareDates and toStringWithFormat.
	DotNet bool
	// NestedIDs gives each document inside the returned value its ID, in its metadata.
	NestedIDs bool
	// PreserveNumberText makes short numbers keep their text when the script moves them, so that
	// 1.50 stays 1.50. Long numbers always keep their text. The option works only on 64-bit
	// systems.
	PreserveNumberText bool
	// Strict makes it an error to leave a value without a JSON form, such as NaN, in `this`, or to
	// pass one to a host function that writes. An undefined property is omitted as usual, unless it
	// takes the place of a field of the document. The returned value is not checked.
	Strict bool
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
	// ReturnedID is the ID of the returned value if that is a document, which the script may have
	// modified.
	ReturnedID string
}

// run is the state of one script execution on a runtime: its limits, its resource usage, and the
// parts of documents from which its values were built (their origins).
type run struct {
	runtime   *runtime
	ctx       context.Context //nolint:containedctx // a run is one call: its callbacks have no other way to see it
	in        Input
	source    string           // the program's original source
	rewritten *RewrittenSource // the source as it was compiled
	limits    Limits
	random    random

	// stepsLeft is the number of steps that remained when the engine's step counter was last set,
	// plus one, so that a run may use exactly Limits.Steps. stepsGranted is the value to which the
	// counter was set.
	stepsLeft, stepsGranted int
	timedOut                atomic.Bool  // set by the timer
	timeChecks              atomic.Int64 // calls of hasTimedOut, which show the timer that the run makes progress

	// objects holds the state of each lazy object; see runtime.lookupLazy. Index 0 is unused.
	objects []lazyObject
	arrays  map[uintptr]jsondoc.Value // the origin of each array, by its address
	// references that keep arrays and objects, and thus their addresses, alive until the run ends
	retained []lib.TJSValue
	// numbers holds the numbers whose text must be preserved. The engine value built from such a
	// number carries the number's position in this slice, counted from 1; see jsFloatWithSource.
	numbers []jsondoc.Value
	// exactText holds the text of long numbers by their float64 value. It serves for engine values
	// that carry no index into numbers, as on 32-bit systems. The text is "" if different numbers
	// have the same float64 value.
	exactText map[float64]string

	stopErr      error // the reason why the run is being stopped; takes precedence over the script's exception
	hostError    error // the host's last error, which the script may have caught
	output       []string
	outputBytes  int
	actions      []Action
	hostCalls    int
	peakBytes    int // the highest memory use of the engine that was observed
	sampledBytes int // the part of it that needs no further accounting; see sampleMemory
	visits       int // values visited by JSON.stringify
	hostPanic    any // the value that the host panicked with
}

// execute runs p and returns its result. The runtime may be used for another run only if reusable
// is true.
func (r *runtime) execute(ctx context.Context, p *Program, in Input) (result Result, reusable bool, err error) {
	rn := &run{runtime: r, ctx: ctx, in: in, source: p.source, rewritten: &p.rewritten, limits: in.Limits.WithDefaults(), random: random{in.Seed}}
	rn.stepsLeft = rn.limits.Steps + 1
	rn.objects = append(r.lazyObjectsBuf[:0], lazyObject{})
	f, err := r.load(p)
	if err != nil {
		return Result{}, false, err
	}
	bytesBefore := r.usedBytes()
	defer r.memory.Release()
	panicked := true
	defer func() {
		if !panicked {
			return
		}
		// The panic unwound the engine's stack, so the runtime can neither run nor free anything.
		failure := recover()
		if rn.hostPanic != nil {
			panic(rn.hostPanic)
		}
		reusable, err = false, &EngineError{Msg: fmt.Sprint(failure)}
		r.abandon()
	}()
	stopTimer := rn.startTimer()
	defer stopTimer()
	rn.begin(bytesBefore)
	result, err = rn.callProgram(p, f)
	result.Output = rn.output
	rn.end()
	panicked = false
	reusable = rn.stopErr == nil && r.isReusable(bytesBefore)
	r.reportHeap(r.usedBytes())
	return result, reusable, err
}

// begin makes rn the current run of its runtime, and applies its limits. usedBytes is the memory
// that the runtime uses already, which does not count toward the memory limit.
func (rn *run) begin(usedBytes int) {
	r := rn.runtime
	rn.sampledBytes = usedBytes
	r.limitMemory(usedBytes + rn.limits.MemoryBytes)
	r.limitDepth(rn.limits.Depth)
	rn.stepsGranted = min(rn.stepsLeft, stepsPerCheckMax)
	*r.stepCounter() = int32(rn.stepsGranted)
	r.run = rn
}

// end releases the references that the run retained, detaches its lazy objects from their documents
// (see runtime.objectBase), and restores the runtime's own limits.
func (rn *run) end() {
	r := rn.runtime
	for _, v := range rn.retained {
		r.free(v)
	}
	lib.XJS_SetUncatchableException(r.tls, r.ctx, 0)
	r.run = nil
	r.objectBase += uintptr(len(rn.objects))
	if clear(rn.objects); cap(rn.objects) <= lazyObjectsMax {
		r.lazyObjectsBuf = rn.objects
	}
	r.limitDepth(depthMax)
	r.limitMemory(r.usedBytes() + runtimeBytesMax)
	r.shrink()
}

// interrupt is the engine's interrupt handler. The engine calls it when the step counter reaches
// zero, and periodically during regular expression matching. A nonzero result stops the script with
// an uncatchable exception.
func (r *runtime) interrupt() int32 {
	rn := r.run
	if rn == nil {
		return 0
	}
	if rn.sampleMemory() != nil {
		return 1
	}
	// If the engine calls this handler because the step counter ran out, it has just reset the
	// counter to a value above stepsPerCheckMax. A lower value means that the handler was called
	// from the matching of a regular expression.
	if counter := r.stepCounter(); *counter > stepsPerCheckMax {
		rn.stepsLeft -= rn.stepsGranted
		rn.stepsGranted = max(1, min(rn.stepsLeft, stepsPerCheckMax))
		*counter = int32(rn.stepsGranted)
	} else {
		rn.stepsLeft -= regexpSteps
	}
	if rn.checkStop() != nil {
		return 1
	}
	return 0
}

// checkStop returns the reason why the run must stop, or nil.
func (rn *run) checkStop() error {
	switch {
	case rn.stopErr != nil:
	case rn.ctx.Err() != nil:
		rn.stopErr = context.Cause(rn.ctx)
	case rn.hasTimedOut():
		rn.stopErr = rn.limitError(Time)
	case rn.stepsLeft <= 0:
		rn.stopErr = rn.limitError(Steps)
	}
	return rn.stopErr
}

func (rn *run) limitError(l Limit) error {
	e := &LimitError{Limit: l, Output: rn.output}
	switch l {
	case Steps:
		e.Value = fmt.Sprint(rn.limits.Steps, " steps")
	case Time:
		e.Value = rn.limits.Time.String()
	case Memory:
		e.Value = fmt.Sprint(rn.limits.MemoryBytes, " bytes")
	case StackDepth:
		e.Value = fmt.Sprint(rn.limits.Depth, " frames")
	case OutputBytes:
		e.Value = fmt.Sprint(rn.limits.OutputBytes, " bytes")
	case ResultBytes:
		e.Value = fmt.Sprint(rn.limits.ResultBytes, " bytes")
	case HostCalls:
		e.Value = fmt.Sprint(rn.limits.HostCalls, " calls")
	case SourceBytes:
		e.Value = fmt.Sprint(SourceBytesMax, " bytes")
	}
	return e
}

// callProgram calls f, the function of p, and builds the result.
func (rn *run) callProgram(p *Program, f lib.TJSValue) (Result, error) {
	r := rn.runtime
	if p.kind == Factory {
		var err error
		if f, err = rn.instantiate(p, f); err != nil {
			return Result{}, err
		}
	}
	document, args := rn.in.Document, rn.in.Args
	this := rn.buildRoot(document, rn.in.ID)
	defer r.free(this)
	argsValue := rn.buildRoot(args, "")
	defer r.free(argsValue)
	if isException(this) || isException(argsValue) {
		return Result{}, rn.takeException()
	}
	callArgs := make([]lib.TJSValue, 1, 1+len(rn.in.ExtraArgs))
	callArgs[0] = argsValue
	for _, v := range rn.in.ExtraArgs {
		extra := rn.buildRoot(v.Doc, v.ID)
		defer r.free(extra)
		callArgs = append(callArgs, extra)
	}
	returned := r.call(f, this, callArgs...)
	defer r.free(returned)
	if isException(returned) {
		return Result{}, rn.takeException()
	}
	return rn.buildResult(p, this, returned)
}

// instantiate returns the function that factory returns, calling factory only if the runtime has
// not cached it yet. Lazy objects that the function keeps from this run are invalid in later runs.
func (rn *run) instantiate(p *Program, factory lib.TJSValue) (lib.TJSValue, error) {
	r := rn.runtime
	if f, ok := r.instances[p]; ok {
		return f, nil
	}
	f := r.call(factory, jsUndefined())
	if isException(f) {
		return f, rn.takeException()
	}
	if lib.XJS_IsFunction(r.tls, r.ctx, f) == 0 {
		r.free(f)
		return f, &ResultError{Msg: "the script does not return a function"}
	}
	r.instances[p] = f
	return f, nil
}

// buildResult prints the document and the returned value. That may run getters defined by the
// script, subject to the run's limits.
func (rn *run) buildResult(p *Program, this, returned lib.TJSValue) (result Result, err error) {
	if p.kind == PatchBody {
		if result.Document, err = rn.printDocument(this); err != nil {
			return Result{}, err
		}
		result.Changed = !bytes.Equal(result.Document, rn.in.Document.Text())
	}
	out := printer{rn: rn, undefinedAsNull: rn.in.UndefinedAsNull, addsIDs: rn.in.NestedIDs}
	if result.Returned, err = out.print(returned); err != nil {
		return Result{}, err
	}
	if err := rn.checkStop(); err != nil && rn.stepsLeft > 0 {
		return Result{}, err // The run timed out or was canceled while printing.
	}
	if object := rn.runtime.lookupLazy(returned); object != nil {
		result.ReturnedID = object.id
	}
	stepsLeft := rn.stepsLeft - rn.stepsGranted + int(*rn.runtime.stepCounter())
	result.Steps = max(0, rn.limits.Steps+1-stepsLeft)
	result.Actions = rn.actions
	return result, nil
}

// takeException clears the pending exception and converts it to an error. The engine's errors for
// exhausted memory and stack become a *LimitError. Using a $name that args lacks makes the engine
// report an uninitialized variable (see paramScope), so that message is replaced by a clearer one.
func (rn *run) takeException() error {
	r := rn.runtime
	thrown := lib.XJS_GetException(r.tls, r.ctx)
	defer r.free(thrown)
	lib.XJS_SetUncatchableException(r.tls, r.ctx, 0)
	if rn.stopErr != nil {
		return rn.stopErr
	}
	r.limitMemory(r.usedBytes() + memoryBytesMin) // Allow enough memory to read the error.
	e := r.toScriptError(thrown, rn.rewritten)
	e.Output, e.Source = rn.output, rn.source
	if name, ok := strings.CutSuffix(e.Msg, " is not initialized"); ok && e.Name == "ReferenceError" && strings.HasPrefix(name, "$") {
		e.Msg = name + " is not defined: there is no " + name[1:] + " among the values"
	}
	// If there is not even enough memory for an Error object, the engine throws null. A script can
	// throw null too, so it counts as out of memory only if more than half of the limit was in use.
	// That memory may have been freed since, so use the peak. The peak is only sampled, so a script
	// without a throw statement is not required to show it.
	memoryWasFull := max(rn.peakBytes, r.usedBytes()) > rn.limits.MemoryBytes/2 || !strings.Contains(rn.source, "throw")
	if e.Name == "InternalError" && e.Msg == "out of memory" || tagOf(thrown) == lib.EJS_TAG_NULL && memoryWasFull {
		rn.stopErr = rn.limitError(Memory)
	} else if e.Name == "InternalError" && e.Msg == "stack overflow" {
		rn.stopErr = rn.limitError(StackDepth)
	}
	if rn.stopErr != nil {
		return rn.stopErr
	}
	if rn.hostError != nil && e.Msg == rn.hostError.Error() {
		e.Cause = rn.hostError
	}
	return e
}

// isReusable reports whether the runtime can serve another run: it has no pending promise jobs, and
// uses little more memory than it did before the run.
func (r *runtime) isReusable(bytesBefore int) bool {
	if r.jobsPending() {
		return false
	}
	if r.usedBytes() > bytesBefore+garbageBytesMax {
		r.runGC()
	}
	return r.usedBytes() <= bytesBefore+garbageBytesMax && r.usedBytes() <= runtimeBytesMax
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
