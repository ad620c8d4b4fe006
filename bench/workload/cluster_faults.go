package workload

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	goclient "github.com/rookerydb/rookery/client"
)

const unreplicatedDatabaseName = "alone" // name of a database that is on one node only

// measureFaults measures replication, and how slow, killed or paused nodes affect clients.
func (r *clusterRound) measureFaults(cluster *httpCluster) error {
	if err := cluster.database(0, unreplicatedDatabaseName).createOnNodes(`"A"`); err != nil {
		return err
	}
	for _, w := range []struct {
		names []string
		run   func(*httpCluster) error
	}{
		{[]string{PutSlowMember}, r.measureSlowMember},
		{[]string{LagMedian, LagP99, LagBaselineMedian, LagBaselineP99}, r.measureLag},
		{[]string{KillGap, KillErrors}, r.measureKills},
		{[]string{StopGap, StopErrors}, r.measureFreezes},
		{[]string{CatchUp, BulkUnreplicated}, r.measureCatchUp},
	} {
		if !r.config.wants(w.names...) {
			continue
		}
		if err := w.run(cluster); err != nil {
			return fmt.Errorf("%s: %w", w.names[0], err)
		}
		if err := cluster.Settle(); err != nil {
			return err
		}
	}
	return nil
}

// measureSlowMember measures majority writes while the third node alternates between 90 ms paused
// and 10 ms running.
func (r *clusterRound) measureSlowMember(cluster *httpCluster) error {
	var done atomic.Bool
	freezeErr := make(chan error, 1)
	go func() {
		var err error
		for ; err == nil && !done.Load(); <-time.After(10 * time.Millisecond) {
			err = cluster.processes[2].freeze(90 * time.Millisecond)
		}
		freezeErr <- err
	}()
	err := r.measureWrites(PutSlowMember, PutMajority, 32)
	done.Store(true)
	return errors.Join(err, <-freezeErr)
}

// measureLag measures the replication lag and its baseline. It alternates between the two, so that
// both see the same disk conditions.
//
// To measure the lag, it writes an order on the first node, and reads it on the second. The read
// carries the position of the write in the header Rookery-After, which makes the second node wait
// until it has received that write.
func (r *clusterRound) measureLag(cluster *httpCluster) error {
	const pause = 2 * time.Millisecond
	source, err1 := cluster.connect(0, replicatedDatabaseName)
	replica, err2 := cluster.connect(1, replicatedDatabaseName)
	unreplicated, err3 := cluster.connect(0, unreplicatedDatabaseName)
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	<-time.After(r.config.duration()) // let the replication of earlier writes finish
	var lags, baselines []time.Duration
	for began := time.Now(); time.Since(began) < 2*r.config.duration(); <-time.After(pause) {
		order := r.lastNumber.Add(1)
		err := source.putRetryable(order, "")
		start := time.Now()
		replica.extraHeader = append([]byte("Rookery-After: "), source.position...)
		err = errors.Join(err, replica.Get(order))
		lags = append(lags, time.Since(start))
		<-time.After(pause)
		start = time.Now()
		if err := errors.Join(err, unreplicated.Put(order), unreplicated.Get(order)); err != nil {
			return err
		}
		baselines = append(baselines, time.Since(start))
	}
	r.addPercentiles(LagMedian, LagP99, lags)
	r.addPercentiles(LagBaselineMedian, LagBaselineP99, baselines)
	return nil
}

func (r *clusterRound) addPercentiles(medianName, p99Name string, times []time.Duration) {
	slices.Sort(times)
	r.results.add(medianName, "µs", float64(times[len(times)/2].Microseconds()))
	r.results.add(p99Name, "µs", float64(times[len(times)*99/100].Microseconds()))
}

// measureCatchUp shuts down the third node, loads orders into the other two, and measures how fast
// the third node receives them after its restart. The baseline is the same bulk load into the
// unreplicated database.
func (r *clusterRound) measureCatchUp(cluster *httpCluster) error {
	count := r.config.bulkCount() / 5
	first := r.lastNumber.Add(count) - count + 1
	load := func(name string) error {
		c, err := cluster.connect(0, name)
		if err != nil {
			return err
		}
		return c.Load(first, count)
	}
	cluster.processes[2].stop()
	<-time.After(r.config.duration()) // let the disk go idle before each of the two measurements
	began := time.Now()
	if err := load(unreplicatedDatabaseName); err != nil {
		return err
	}
	r.results.add(BulkUnreplicated, "1/s", float64(count)/time.Since(began).Seconds())
	if err := errors.Join(load(replicatedDatabaseName), cluster.awaitSameCount(0, 1)); err != nil {
		return err
	}
	<-time.After(r.config.duration())
	if err := cluster.restart(2); err != nil {
		return err
	}
	began = time.Now()
	err := cluster.awaitSameCount(0, 2)
	r.results.add(CatchUp, "1/s", float64(count)/time.Since(began).Seconds())
	return err
}

// outageDuration is long enough for an election, and for clients to give up on an unresponsive
// node.
const outageDuration = 1500 * time.Millisecond

// measureKills measures KillGap and KillErrors: each node in turn is killed, and later restarted.
func (r *clusterRound) measureKills(cluster *httpCluster) error {
	return r.measureFailover(cluster, KillGap, KillErrors, killForOutage, cluster.restart)
}

func killForOutage(p *process) error {
	p.kill()
	<-time.After(outageDuration)
	return nil
}

// measureFreezes measures StopGap and StopErrors: each node in turn is paused with SIGSTOP, and
// then continues.
func (r *clusterRound) measureFreezes(cluster *httpCluster) error {
	return r.measureFailover(cluster, StopGap, StopErrors, func(p *process) error { return p.freeze(outageDuration) }, func(int) error { return nil })
}

// measureFailover makes each node in turn unavailable while clients save and load orders. Each
// client has its own routing key, which spreads the clients over all nodes. measureFailover records
// the longest request under gapName, and the number of errors under errorsName.
//
// causeOutage makes a node unavailable, and returns after outageDuration. recoverNode brings the
// node back once the clients have finished.
func (r *clusterRound) measureFailover(
	cluster *httpCluster, gapName, errorsName string, causeOutage func(*process) error, recoverNode func(node int) error,
) error {
	const clients = 12
	var stats requestStats
	for node, p := range cluster.processes {
		var done atomic.Bool
		var running sync.WaitGroup
		for i := range clients {
			running.Go(func() {
				for o := (goclient.SessionOptions{RoutingKey: fmt.Sprint(i)}); !done.Load(); {
					order := r.lastNumber.Add(1)
					stats.record(func() error { return cluster.saveOrder(o, order) })
					stats.record(func() error { return cluster.loadOrder(o, order) })
				}
			})
		}
		<-time.After(r.config.warmUp())
		err := causeOutage(p)
		done.Store(true)
		running.Wait()
		if err := errors.Join(err, recoverNode(node), cluster.Settle()); err != nil {
			return err
		}
		<-time.After(outageDuration) // wait for the client's next health check to see that the node is back
	}
	r.results.add(gapName, "ms", milliseconds(stats.longest))
	r.results.add(errorsName, "", float64(stats.failed))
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
