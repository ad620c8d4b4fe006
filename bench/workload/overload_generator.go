package workload

import (
	"cmp"
	"fmt"
	"net/http"
	"sync"
	"time"
)

// An overloadGenerator sends requests on a schedule. Unlike runOpenLoop, it opens a connection
// whenever none is idle, so the backlog builds up in the server and not in the generator.
type overloadGenerator struct {
	db      *localHTTPDatabase
	request overloadRequest

	mu   sync.Mutex // guards idle
	idle []*client
}

// requestTiming holds when a request was due, and how much later its response arrived.
type requestTiming struct{ due, latency time.Duration }

type overloadOutcomes struct {
	served, refused, failed []requestTiming
	err                     error // the error of the first failed request
}

// evenSchedule returns the times at which requests are due at the given rate per second.
func evenSchedule(from, to time.Duration, rate float64) []time.Duration {
	schedule := make([]time.Duration, int((to-from).Seconds()*rate))
	for i := range schedule {
		schedule[i] = from + time.Duration(float64(i)/rate*float64(time.Second))
	}
	return schedule
}

// send sends one request at each time in schedule, and waits for all responses.
func (g *overloadGenerator) send(schedule []time.Duration) *overloadOutcomes {
	var wg sync.WaitGroup
	var mu sync.Mutex // guards outcomes
	outcomes := new(overloadOutcomes)
	start := time.Now()
	for _, due := range schedule {
		if early := due - time.Since(start); early > 0 {
			<-time.After(early)
		}
		wg.Go(func() {
			refused, err := g.sendOne()
			timing := requestTiming{due: due, latency: time.Since(start) - due}
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err != nil:
				outcomes.failed = append(outcomes.failed, timing)
				outcomes.err = cmp.Or(outcomes.err, err)
			case refused:
				outcomes.refused = append(outcomes.refused, timing)
			default:
				outcomes.served = append(outcomes.served, timing)
			}
		})
	}
	wg.Wait()
	return outcomes
}

// sendOne sends the request. Any response other than a success, or 429 with Retry-After, is an
// error.
func (g *overloadGenerator) sendOne() (refused bool, err error) {
	c := g.takeIdle()
	if c == nil {
		if c, err = g.db.dial(); err != nil {
			return false, err
		}
	}
	c.startRequest("POST")
	c.out = append(append(c.out, g.db.base...), g.request.path...)
	status, err := c.finishRequest(g.request.body)
	refused = status == http.StatusTooManyRequests && c.hasRetryAfter
	if err == nil && !refused && status/100 != 2 {
		err = fmt.Errorf("status %d, want a success, or 429 with Retry-After", status)
	}
	if err != nil {
		c.close()
		return false, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.idle = append(g.idle, c)
	return refused, nil
}

// takeIdle returns the connection that was used last, or nil if none is idle.
func (g *overloadGenerator) takeIdle() *client {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.idle) == 0 {
		return nil
	}
	c := g.idle[len(g.idle)-1]
	g.idle = g.idle[:len(g.idle)-1]
	return c
}

func (g *overloadGenerator) close() {
	for c := g.takeIdle(); c != nil; c = g.takeIdle() {
		c.close()
	}
}

type probeResult struct {
	slowest     time.Duration
	memoryBytes int64 // the server's highest; 0 if the system does not report it
	err         error
}

// startProbes requests the routes of probes, monitoring and operators until stop is called, each on
// a new connection. It also samples the memory of the server.
func (g *overloadGenerator) startProbes() (stop func() probeResult) {
	paths := []string{"/livez", "/readyz", "/metrics", "/cluster/topology", g.db.base + "/debug/queries/running"}
	done := make(chan probeResult)
	go func() {
		var result probeResult
		for i := 0; ; i++ {
			start := time.Now()
			result.err = cmp.Or(result.err, g.db.doOnNewConn("GET", paths[i%len(paths)], nil))
			result.slowest = max(result.slowest, time.Since(start))
			memoryBytes, _ := MemoryOf(g.db.process.cmd.Process.Pid)
			result.memoryBytes = max(result.memoryBytes, memoryBytes)
			select {
			case done <- result:
				return
			case <-time.After(200 * time.Millisecond):
			}
		}
	}()
	return func() probeResult { return <-done }
}
