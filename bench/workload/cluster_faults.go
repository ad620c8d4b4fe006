package workload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	goclient "github.com/rookerydb/rookery/client"
)

const unreplicatedName = "alone" // name of a database that is on one node only

// measureFaults measures replication, and how slow, killed or paused nodes affect clients.
func (r *clusterRound) faults(n *httpCluster) error {
	if err := n.databaseOn(0, unreplicatedName).createOn(`"A"`); err != nil {
		return err
	}
	for _, w := range []struct {
		names []string
		run   func(*httpCluster) error
	}{
		{[]string{PutSlowMember}, r.slowMember},
		{[]string{LagMedian, LagP99, FloorMedian, FloorP99}, r.lag},
		{[]string{KillGap, KillErrors}, r.kills},
		{[]string{StopGap, StopErrors}, r.freezes},
		{[]string{CatchUp, BulkAlone}, r.catchUp},
	} {
		if !r.config.wants(w.names...) {
			continue
		}
		if err := w.run(n); err != nil {
			return fmt.Errorf("%s: %w", w.names[0], err)
		}
		if err := n.Settle(); err != nil {
			return err
		}
	}
	return nil
}

func (r *clusterRound) slowMember(n *httpCluster) error {
	var done atomic.Bool
	slowed := make(chan error, 1)
	go func() {
		var err error
		for ; err == nil && !done.Load(); <-time.After(10 * time.Millisecond) {
			err = n.processes[2].freeze(90 * time.Millisecond)
		}
		slowed <- err
	}()
	err := r.writes(PutSlowMember, PutMajority, 32)
	done.Store(true)
	return errors.Join(err, <-slowed)
}

// measureLag measures the replication lag and its baseline. It alternates between the two, so that
// both see the same disk conditions.
func (r *clusterRound) lag(n *httpCluster) error {
	const idle = 2 * time.Millisecond
	source, err1 := n.connect(0, replicatedName)
	replica, err2 := n.connect(1, replicatedName)
	unreplicated, err3 := n.connect(0, unreplicatedName)
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	<-time.After(r.config.span()) // wait until nothing is left to relay
	var lags, floors []time.Duration
	for began := time.Now(); time.Since(began) < 2*r.config.span(); <-time.After(idle) {
		order := r.next.Add(1)
		err := source.save(order, "")
		from := time.Now()
		replica.extraHeader = append([]byte("Rookery-After: "), source.position...)
		err = errors.Join(err, replica.Get(order))
		lags = append(lags, time.Since(from))
		<-time.After(idle)
		from = time.Now()
		if err := errors.Join(err, unreplicated.Put(order), unreplicated.Get(order)); err != nil {
			return err
		}
		floors = append(floors, time.Since(from))
	}
	r.percentiles(LagMedian, LagP99, lags)
	r.percentiles(FloorMedian, FloorP99, floors)
	return nil
}

func (r *clusterRound) percentiles(median, p99 string, times []time.Duration) {
	slices.Sort(times)
	r.all.add(median, "µs", float64(times[len(times)/2].Microseconds()))
	r.all.add(p99, "µs", float64(times[len(times)*99/100].Microseconds()))
}

func (r *clusterRound) catchUp(n *httpCluster) error {
	count := r.config.bulkCount() / 5
	first := r.next.Add(count) - count + 1
	load := func(name string) error {
		c, err := n.connect(0, name)
		if err != nil {
			return err
		}
		return c.Load(first, count)
	}
	n.processes[2].stop()
	<-time.After(r.config.span()) // let the disk go idle before each of the two measurements
	began := time.Now()
	if err := load(unreplicatedName); err != nil {
		return err
	}
	r.all.add(BulkAlone, "1/s", float64(count)/time.Since(began).Seconds())
	if err := errors.Join(load(replicatedName), n.awaitSameCount(0, 1)); err != nil {
		return err
	}
	<-time.After(r.config.span())
	if err := n.restart(2); err != nil {
		return err
	}
	began = time.Now()
	err := n.awaitSameCount(0, 2)
	r.all.add(CatchUp, "1/s", float64(count)/time.Since(began).Seconds())
	return err
}

// outageDuration is long enough for an election, and for clients to give up on an unresponsive
// node.
const outage = 1500 * time.Millisecond

func (r *clusterRound) kills(n *httpCluster) error {
	return r.measureFailover(n, KillGap, KillErrors, func(p *process) error {
		p.kill()
		<-time.After(outage)
		return nil
	}, n.restart)
}

func (r *clusterRound) freezes(n *httpCluster) error {
	return r.measureFailover(n, StopGap, StopErrors, func(p *process) error { return p.freeze(outage) }, func(int) error { return nil })
}

// measureFailover fails each node in turn while clients use all nodes. It records the longest
// request and the number of errors.
func (r *clusterRound) measureFailover(
	n *httpCluster, gapName, errorsName string, fail func(*process) error, heal func(node int) error,
) error {
	const clients = 12
	var stats requestStats
	for node, p := range n.processes {
		var done atomic.Bool
		var running sync.WaitGroup
		for i := range clients {
			running.Go(func() {
				for o := (goclient.SessionOptions{RoutingKey: fmt.Sprint(i)}); !done.Load(); {
					order := r.next.Add(1)
					stats.record(func() error { return n.saveOrder(o, order) })
					stats.record(func() error {
						_, _, err := goclient.Load[json.RawMessage](context.Background(), n.store.SessionWith(o),
							fmt.Sprint("orders/", order))
						return err
					})
				}
			})
		}
		<-time.After(r.config.warmUp())
		err := fail(p)
		done.Store(true)
		running.Wait()
		if err := errors.Join(err, heal(node), n.Settle()); err != nil {
			return err
		}
		<-time.After(outage) // wait for the client's next health check to find the node
	}
	r.all.add(gapName, "ms", milliseconds(stats.longest))
	r.all.add(errorsName, "", float64(stats.failed))
	return nil
}

// requestStats holds the longest latency and the number of failures that clients have observed.
type requestStats struct {
	mu      sync.Mutex // guards the fields below
	longest time.Duration
	failed  int
}

func (s *requestStats) record(request func() error) {
	began := time.Now()
	err := request()
	took := time.Since(began)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.longest = max(s.longest, took); err != nil {
		if s.failed++; s.failed == 1 {
			fmt.Fprintln(os.Stderr, "a request failed:", err)
		}
	}
}
