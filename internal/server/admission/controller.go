package admission

import (
	"cmp"
	"context"
	"runtime"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/cores"
	"github.com/rookerydb/rookery/internal/base/fault"
)

// Options configures a Controller.
type Options struct {
	Burst       int   // requests that may wait in a queue, however slow it is
	MemoryBytes int64 // memory of the node; 0 if unknown
	Processors  int   // 0 means the cores that the process can use
}

// A Resource is a bottleneck other than the processors, such as the writer of a database. It must
// be comparable.
type Resource interface {
	// Congested reports whether so much work waits for the resource that more would only take
	// memory. It must not block.
	Congested() bool
}

// OverloadError reports that a request was refused before it had any effect.
type OverloadError struct{}

func (*OverloadError) Kind() fault.Kind { return fault.Unavailable }

func (*OverloadError) Error() string {
	return "the node is overloaded, and did not run the request: try again later, or send fewer requests at a time"
}

// Stats holds the counters of a Controller.
type Stats struct {
	Queued  int    // requests that are waiting, except at the front of a queue
	Refused uint64 // requests refused so far
}

// A Controller admits the requests of one node. It is safe for concurrent use.
type Controller struct {
	options       Options
	queuedMax     int // limits Stats.Queued
	createdAt     time.Time
	yield         func()        // runtime.Gosched, except in tests
	hasIdleThread func() bool   // replaced in tests
	wakeCh        chan struct{} // wakes waitForIdleThread when a request ends

	arrivals       atomic.Uint32
	running        atomic.Int32 // requests between Admit and Done
	resourceQueues atomic.Int32 // number of queues, not counting the queue for the processors
	// saturatedAt is the clock value from which the processors count as saturated, unless their
	// queue empties first. It is 0 while that queue is empty.
	saturatedAt atomic.Int64
	nextYieldAt atomic.Int64 // the clock value until which requests start without yielding
	// yieldAtRunning is the number of running requests at which the front yields before nextYieldAt.
	yieldAtRunning atomic.Int32
	// backloggedUntil is overloadHold after the queue for the processors was last long.
	backloggedUntil atomic.Int64
	// priorityUntil is the clock value until which one request for each processor may run although
	// no thread is idle.
	priorityUntil atomic.Int64

	mu sync.Mutex // guards the fields below
	// queues has the queue for the processors under the key nil, and a queue for each Resource that
	// requests are waiting for.
	queues map[Resource]*queue
	stats  Stats
}

// New returns a Controller with empty queues.
func New(o Options) *Controller {
	o.Processors = cmp.Or(o.Processors, cores.Count())
	o.MemoryBytes = cmp.Or(o.MemoryBytes, memoryBytesDefault)
	return &Controller{
		options:       o,
		queuedMax:     max(o.Burst, int(o.MemoryBytes/memoryShare/waiterBytes)),
		createdAt:     time.Now(),
		yield:         runtime.Gosched,
		hasIdleThread: hasIdleThread,
		wakeCh:        make(chan struct{}),
		queues:        map[Resource]*queue{nil: {}},
	}
}

// Admit waits until a request that needs the given resources may start. It fails with an
// *OverloadError or ctx.Err(). Otherwise the caller must call Done when the request ends.
func (c *Controller) Admit(ctx context.Context, resources ...Resource) error {
	if c.arrivals.Add(1)%samplePeriod == 0 || c.isSaturated() || c.running.Load() >= runningUnpacedMax {
		if err := c.waitForProcessor(ctx); err != nil {
			return err
		}
	}
	for _, r := range resources {
		if c.isBlockedBy(r) || c.hasQueue(r) {
			if err := c.waitForResource(ctx, r); err != nil {
				return err
			}
		}
	}
	c.running.Add(1)
	return nil
}

// Done records the end of an admitted request.
func (c *Controller) Done() {
	c.running.Add(-1)
	select {
	case c.wakeCh <- struct{}{}:
	default:
	}
}

// Stats returns the current counters.
func (c *Controller) Stats() Stats {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.stats
}

// waitForProcessor lets the goroutines that are already runnable run before the caller.
//
// The backlog of a saturated Go program is in the scheduler's run queues, where it can be neither
// counted nor refused, and where it delays heartbeats too. A request that yields moves behind that
// backlog. If it is not back within a time slice, new requests queue up behind it, which moves the
// backlog into the Controller. Each request that starts then wakes the next one, which runs as soon
// as a processor is free. The front yields again after each time slice, so that requests start no
// faster than earlier ones finish or block.
//
// Requests may also block on a mutex whose next holder is waiting for a processor. Starting more
// requests would keep it waiting, and lengthen that convoy. The front therefore also yields whenever
// an already high number of running requests grows. On an idle processor, this causes no delay.
func (c *Controller) waitForProcessor(ctx context.Context) error {
	if err := c.enter(ctx, nil); err != nil {
		return err
	}
	defer c.leave(nil)
	c.waitForIdleThread()
	if c.clock() >= c.nextYieldAt.Load() || c.hasGrown() {
		c.yield()
		c.yieldAtRunning.Store(max(runningUnpacedMax, c.running.Load()+int32(c.options.Processors)))
		c.nextYieldAt.Store(c.clock() + int64(timeSlice))
	}
	return nil
}

// waitForIdleThread waits, while the queue for the processors is long, until the caller can start
// without taking the scheduler's last idle thread. The scheduler polls the network promptly only if
// it has such a thread. Without one, accepting and refusing fall behind, and clients respond by
// opening more connections, which is more work than the node saves by refusing.
//
// The wait ends after a time slice, and requests then have priority for a while, so that background
// work cannot starve them.
func (c *Controller) waitForIdleThread() {
	if c.clock() >= c.backloggedUntil.Load() {
		return
	}
	deadline := c.clock() + int64(timeSlice)
	for c.mustDeferStart() {
		if now := c.clock(); now >= deadline {
			c.priorityUntil.Store(now + int64(priorityPeriod))
			return
		}
		select {
		case <-c.wakeCh:
		case <-time.After(pollInterval):
		}
	}
}

// mustDeferStart reports whether starting a request now would delay accepting and refusing.
//
// That is possible even if no request is running. Unread requests wait in the kernel, where they
// cannot be counted, and the threads that read them share the cores with admitted requests. Such a
// backlog drains only if admitted requests pause.
func (c *Controller) mustDeferStart() bool {
	if int(c.running.Load()) < c.options.Processors {
		return c.clock() >= c.priorityUntil.Load() && !c.hasIdleThread()
	}
	return c.hasGrown() || !c.hasIdleThread()
}

// hasIdleThread reports whether fewer goroutines are running or runnable than can run at once. If
// the scheduler has no more threads than there are cores, it is enough that none is runnable.
func hasIdleThread() bool {
	samples := []metrics.Sample{
		{Name: "/sched/goroutines/running:goroutines"},
		{Name: "/sched/goroutines/runnable:goroutines"},
		{Name: "/sched/gomaxprocs:threads"},
	}
	metrics.Read(samples)
	running, runnable, threads := samples[0].Value.Uint64(), samples[1].Value.Uint64(), samples[2].Value.Uint64()
	return running+runnable < threads || runnable == 0 && threads <= uint64(runtime.NumCPU())
}

// waitForResource waits until r is not congested. It polls, so that r needs no code to notify it. A
// congested resource has work for much longer than pollInterval, and so does not become idle.
func (c *Controller) waitForResource(ctx context.Context, r Resource) error {
	if err := c.enter(ctx, r); err != nil {
		return err
	}
	defer c.leave(r)
	for c.isBlockedBy(r) {
		select {
		case <-time.After(pollInterval):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

func (c *Controller) hasGrown() bool { return c.running.Load() >= c.yieldAtRunning.Load() }

func (c *Controller) isSaturated() bool {
	at := c.saturatedAt.Load()
	return at != 0 && c.clock() >= at
}

func (c *Controller) isBlockedBy(r Resource) bool {
	return c.running.Load() >= runningMin && r.Congested()
}

// clock returns the monotonic time in nanoseconds since New.
func (c *Controller) clock() int64 { return int64(time.Since(c.createdAt)) }
