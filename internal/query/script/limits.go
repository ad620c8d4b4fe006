package script

import "time"

// Limits holds the limits of one run. A zero field means the default. A limit cannot be disabled,
// only raised.
type Limits struct {
	// Steps limits the number of backward branches, loop tests and calls, which are counted
	// exactly. An iteration of a for loop takes two steps, and a call takes one. The default is
	// 10,000, like RavenDB's Patching.MaxStepsForScript. A value that is too low rejects legitimate
	// loops over large arrays.
	Steps int
	// Time limits the duration of a run, including host calls. The default is 1 s. A patch that
	// runs inside a database's write transaction blocks all other writes for that long. Unless the
	// run is urgent, one stall in the first half of that time uses at most that half.
	Time time.Duration
	// MemoryBytes limits the memory that the engine allocates for a run, in addition to its own
	// needs. The default is 32 MiB. The minimum is 256 KiB, which the engine needs to report the
	// error.
	MemoryBytes int
	// Depth limits the call depth, in engine frames. A function call takes one frame, and a call
	// through a built-in such as map takes 3 to 9. A frame uses about 3 KiB of goroutine stack. The
	// default is 400, and the maximum is 5,000.
	Depth int
	// OutputBytes limits the total size of the lines written by output and console.log. The default
	// is 64 KiB.
	OutputBytes int
	// ResultBytes limits the JSON size of the document after the run, and of each value that is
	// returned or passed to the host. The default is 16 MiB.
	ResultBytes int
	// HostCalls limits the number of host function calls. The default is 1,024.
	HostCalls int
}

const (
	stepsDefault       = 10_000
	timeDefault        = time.Second
	memoryBytesDefault = 32 << 20
	depthDefault       = 400
	outputBytesDefault = 64 << 10
	resultBytesDefault = 16 << 20
	hostCallsDefault   = 1024

	memoryBytesMin = 256 << 10
	depthMax       = 5000 // 16 MiB of goroutine stack on amd64; also the initial limit of the Go port of QuickJS

	// SourceBytesMax is the maximum length of a script. Scripts of 300 KB have been seen in
	// production. Parsing takes linear time, about 50 ms at this limit.
	SourceBytesMax = 512 << 10

	// programsDefault is the default number of compiled programs that an Engine caches, like
	// RavenDB's Patching.MaxNumberOfCachedScripts.
	programsDefault = 2048
	// programBytesMax limits the total source and bytecode of the cached programs. It allows 16 KiB
	// for each of programsDefault programs, and most take 1 KiB.
	programBytesMax = 32 << 20

	// loadedProgramsMax is the number of programs that a runtime keeps loaded. At the limit, it
	// unloads all of them; loading one again takes about 10 µs.
	loadedProgramsMax = 128

	// atomsMax is the number of property names whose atoms, the interned strings of QuickJS, a
	// runtime caches.
	atomsMax = 1024
	// atomBytesMax is the maximum length of a name in that cache.
	atomBytesMax = 64

	// lazyObjectsMax is the largest capacity of run.objects that a runtime keeps for the next run,
	// about 100 KiB.
	lazyObjectsMax = 1024

	// stepsPerCheckMax is the maximum number of steps between checks of the time limit and the
	// context. It must be below 10,000, the value to which the engine resets its step counter when
	// the counter runs out. runtime.interrupt relies on that to recognize whether the counter was
	// just reset.
	stepsPerCheckMax = 1000
	// visitsPerCheckMax is the number of values that JSON.stringify writes between checks of the
	// time limit.
	visitsPerCheckMax = 1024
	// regexpSteps is the number of steps charged each time that the engine calls runtime.interrupt
	// while it matches a regular expression. The engine makes that call after backtracking over
	// 10,000 characters, which takes about as long as 1,000 loop iterations. The default step limit
	// allows 100 such calls, which is at most 100 ms of matching.
	regexpSteps = 100
	// interruptInterval is the interval at which a run that has timed out is interrupted, until it
	// stops. The timer also polls a stalled run for progress at this interval.
	interruptInterval = 5 * time.Millisecond

	// timeoutAttemptsMax is the number of runs after which Engine.RunWithRetries gives up. A script
	// that is really too slow takes that many times its limit for each document.
	timeoutAttemptsMax = 3

	// backgroundYieldMax is how long a background run yields to other runs. It is short because the
	// caller may hold a snapshot meanwhile.
	backgroundYieldMax = 10 * time.Millisecond

	// garbageBytesMax is how much a runtime's memory may grow during a run before garbage is
	// collected. If the growth still exceeds it after the collection, the runtime is discarded.
	garbageBytesMax = 2 << 20
	// heapStepBytes is the precision with which the allocations of a runtime are accounted for.
	heapStepBytes = 1 << 20
	// retainedBlockBytesMax is the size of the largest block that may stay resident after it is freed.
	retainedBlockBytesMax = 512 << 10
	// compileBytesMax limits the memory for compiling one script.
	compileBytesMax = 64 << 20

	// runtimeBytesMax limits the engine's own memory: built-ins, loaded programs and atoms.
	runtimeBytesMax = 8 << 20

	// elementsMax is the maximum array length for built-ins that iterate without checking the
	// limits. At 10 ns per element, that is 10 ms. The prelude rejects longer arrays.
	elementsMax = 1_000_000
	// textWorkMax limits the work of built-ins that search or replace in strings naively. The
	// prelude rejects a call if the length of the text times the length of the string argument
	// exceeds it.
	textWorkMax = 1 << 28
	// textUncheckedMax is the string length up to which the prelude skips the check against
	// textWorkMax.
	textUncheckedMax = 1 << 12
)

// WithDefaults returns l with zero fields set to their defaults, and all fields clamped to what the
// engine supports.
func (l Limits) WithDefaults() Limits {
	setDefault := func(field *int, value int) {
		if *field <= 0 {
			*field = value
		}
	}
	setDefault(&l.Steps, stepsDefault)
	setDefault(&l.MemoryBytes, memoryBytesDefault)
	setDefault(&l.Depth, depthDefault)
	setDefault(&l.OutputBytes, outputBytesDefault)
	setDefault(&l.ResultBytes, resultBytesDefault)
	setDefault(&l.HostCalls, hostCallsDefault)
	if l.Time <= 0 {
		l.Time = timeDefault
	}
	l.MemoryBytes = max(l.MemoryBytes, memoryBytesMin)
	l.Depth = min(l.Depth, depthMax)
	return l
}

// congestedRuns is the number of waiting runs at which Engine.Congested reports true. Each of them
// holds its input and a snapshot.
const congestedRuns = 128
