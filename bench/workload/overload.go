package workload

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"
)

// The load of RunOverload, and the goals that it checks.
const (
	overloadFactor   = 5
	overloadMemoryMB = 512
	overloadOrders   = 1200
	overloadBurst    = 1000 // simultaneous requests, which must all succeed

	throughputPercentMin = 80
	// This goal assumes that a refusal costs about a fifteenth of a short query, mostly in the kernel
	// and in net/http. Four refusals for each query of the peak rate then leave about 70%, and less
	// indicates that clients are opening connections faster than the node reads them.
	shortThroughputPercentMin = 60

	refusalLatencyMax = 500 * time.Millisecond // at the 99th percentile
	probeLatencyMax   = time.Second            // the default timeout of a Kubernetes probe
	recoveryMax       = 10 * time.Second
	// The node has recovered once all requests succeed within recoveredLatency.
	recoveredLatency = 500 * time.Millisecond
	// recoveryWindow is how long the node is observed after the overload. A recovery counts only if it
	// lasts for at least the final second of this time.
	recoveryWindow = 2 * recoveryMax
)

// An overloadRequest is a request that takes milliseconds, so that a load generator on the same
// machine can send five times as many as the server can serve.
type overloadRequest struct {
	name, path string
	body       []byte
	addedDocs  int     // documents that each successful request adds
	percentMin float64 // of the peak throughput
}

// overloadRequests returns requests for each bottleneck: the processors, the script engine and
// the writer.
func overloadRequests() []overloadRequest {
	const batch = `{"Commands":[{"Type":"PUT","Id":"markers/","Document":{}}`
	const script = `'ab'.repeat(10000).split('').reverse().join('')`
	puts := []byte(batch)
	for i := range 500 {
		puts = fmt.Appendf(puts, `,{"Type":"PUT","Id":"items/%d","Document":{}}`, i)
	}
	const query = `{"Query":"from Orders filter Company = 'none'`
	return []overloadRequest{
		{"query", "/queries", []byte(query + `"}`), 0, throughputPercentMin},
		{"short", "/queries", []byte(query + ` filter_limit 400"}`), 0, shortThroughputPercentMin},
		{"script", "/bulk_docs", []byte(batch + `,{"Type":"PATCH","Id":"orders/1","Patch":{"Script":"` + script + `"}}]}`), 1, throughputPercentMin},
		{"write", "/bulk_docs", append(puts, "]}"...), 1, throughputPercentMin},
	}
}

// RunOverload offers a server five times its peak load, in an open loop. If the server misses a
// goal, RunOverload returns the results together with an error.
func RunOverload(c *Config, subject string, s Server) ([]Result, error) {
	if s.Bin == "" {
		return nil, errors.New("-bin must name the program to start")
	}
	dir, err := c.prepare([]string{"query", "short", "script", "write"})
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	s.Args = append(slices.Clone(s.Args), fmt.Sprint("--Memory.LimitInMb=", overloadMemoryMB))
	collected := results{subject: subject}
	var errs []error
	for i, request := range slices.Repeat(overloadRequests(), c.Rounds) {
		if !c.wants(request.name) {
			continue
		}
		db, err := startHTTPDatabase(s, fmt.Sprint(dir, "/", i), newDocumentGenerator(orderBytes).appendTo)
		if err != nil {
			return nil, err
		}
		r := &overloadRound{config: c, results: &collected, load: &overloadGenerator{db: db, request: request}}
		err = r.run()
		r.load.close()
		if err := errors.Join(errors.Join(r.missed...), err, db.Close()); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", request.name, err))
		}
	}
	return collected.list, errors.Join(errs...)
}

// overloadRound measures one kind of request on one server.
type overloadRound struct {
	config  *Config
	results *results
	load    *overloadGenerator
	missed  []error // the goals that the server has missed
}

func (r *overloadRound) run() error {
	if err := r.loadOrders(); err != nil {
		return err
	}
	peak, err := r.measurePeak()
	if err != nil {
		return err
	}
	docsBefore, err := r.countDocuments()
	if err != nil {
		return err
	}
	burst := r.load.send(make([]time.Duration, overloadBurst))
	r.checkAtMost("burst-refused", "requests", float64(len(burst.refused)), 0)

	// A quarter of the peak load follows the overload, for longer than the recovery may take.
	end := 5*time.Second + 5*r.config.duration()
	stopProbes := r.load.startProbes()
	outcomes := r.load.send(slices.Concat(
		evenSchedule(0, end, overloadFactor*peak),
		evenSchedule(end, end+recoveryWindow, peak/4),
	))
	probes := stopProbes()
	r.missed = append(r.missed, burst.err, outcomes.err, probes.err)
	docsAfter, err := r.countDocuments()
	if err != nil {
		return err
	}

	// The speed of a shared machine drifts, so the throughput is compared with the peak on both sides.
	peakAfter, err := r.measurePeak()
	if err != nil {
		return err
	}
	r.checkOutcomes(outcomes, (peak+peakAfter)/2, end)
	r.checkAtMost("probe-max", "ms", milliseconds(probes.slowest), milliseconds(probeLatencyMax))
	if probes.memoryBytes > 0 {
		r.checkAtMost("memory", "MB", float64(probes.memoryBytes>>20), overloadMemoryMB)
	}
	if want := (len(burst.served) + len(outcomes.served)) * r.load.request.addedDocs; docsAfter-docsBefore != want {
		r.missed = append(r.missed, fmt.Errorf("%d documents were added, but %d acknowledged", docsAfter-docsBefore, want))
	}
	return nil
}

func (r *overloadRound) loadOrders() error {
	conn, err := r.load.db.Connect()
	if err != nil {
		return err
	}
	defer conn.Close()
	return conn.Load(0, overloadOrders)
}

// measurePeak returns the requests per second of a closed loop.
func (r *overloadRound) measurePeak() (float64, error) {
	step := func() error {
		_, err := r.load.sendOne()
		return err
	}
	return measure(r.config, 16, func(int) (func() error, int) { return step, 1 }, nil)
}

// checkOutcomes checks the throughput, the refusals and the recovery of an overload that lasted
// until end.
func (r *overloadRound) checkOutcomes(outcomes *overloadOutcomes, peak float64, end time.Duration) {
	served := 0
	recoveredAt := end
	for _, o := range outcomes.served {
		if o.due+o.latency < end {
			served++
		}
		if o.latency > recoveredLatency {
			recoveredAt = max(recoveredAt, o.due)
		}
	}
	refusals := latencies{byGoroutine: make([][]time.Duration, 1)}
	for _, o := range outcomes.refused {
		refusals.add(0, o.latency)
		recoveredAt = max(recoveredAt, o.due)
	}
	for _, o := range outcomes.failed {
		recoveredAt = max(recoveredAt, o.due)
	}
	r.checkAtLeast("peak", "requests/s", peak, 1)
	r.checkAtLeast("throughput", "% of peak", 100*float64(served)/end.Seconds()/peak, r.load.request.percentMin)
	r.checkAtLeast("refused", "requests", float64(len(outcomes.refused)), 1)
	r.checkAtMost("failed", "requests", float64(len(outcomes.failed)), 0)
	r.checkAtMost("refusal-p99", "ms", milliseconds(refusals.percentile(99)), milliseconds(refusalLatencyMax))
	if recoveredAt > end+recoveryWindow-time.Second {
		r.missed = append(r.missed, fmt.Errorf("the node has not recovered after %v, want at most %v", recoveryWindow, recoveryMax))
		return
	}
	r.checkAtMost("recovery", "s", (recoveredAt - end).Seconds(), recoveryMax.Seconds())
}

func (r *overloadRound) checkAtMost(name, unit string, value, goal float64) {
	r.results.add(r.load.request.name+"/"+name, unit, value)
	if value > goal {
		r.missed = append(r.missed, fmt.Errorf("%s is %.1f %s, want at most %v", name, value, unit, goal))
	}
}

func (r *overloadRound) checkAtLeast(name, unit string, value, goal float64) {
	r.results.add(r.load.request.name+"/"+name, unit, value)
	if value < goal {
		r.missed = append(r.missed, fmt.Errorf("%s is %.1f %s, want at least %v", name, value, unit, goal))
	}
}

func (r *overloadRound) countDocuments() (int, error) {
	var stats struct{ CountOfDocuments int }
	err := r.load.db.doJSON("GET", "/stats", "", &stats)
	return stats.CountOfDocuments, err
}
