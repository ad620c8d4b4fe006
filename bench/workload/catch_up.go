package workload

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"
)

// Names of the results of RunCatchUp. They are unrelated to the cluster workload CatchUp, in which
// a restarted node receives the writes that it missed.
const (
	// p99 latency in microseconds on the mentor before and after the catch-up, at 1,000 requests
	// per second, a fifth of them puts
	CatchUpP99Baseline = "p99/without"
	CatchUpP99During   = "p99/with"      // the same, while the mentor fills a new replica
	CatchUpP99Ratio    = "p99/ratio"     // p99/with divided by p99/without
	CatchUpBusy        = "catch-up/busy" // seconds until the new replica has all orders, under this client load
	CatchUpIdle        = "catch-up/idle" // the same, without clients
)

// catchUpDatabase is the name of the database that gets the new replica.
const catchUpDatabase = "fed"

// RunCatchUp measures how filling a new replica affects the clients of its mentor. It runs three
// nodes of s.Bin.
func RunCatchUp(c *Config, subject string, s Server) ([]Result, error) {
	if s.Bin == "" {
		return nil, errors.New("-bin must name the program to start")
	}
	dir, err := c.prepare([]string{CatchUpP99Baseline, CatchUpP99During, CatchUpP99Ratio, CatchUpBusy, CatchUpIdle})
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	collected := results{subject: subject}
	for round := range c.Rounds {
		cluster := &httpCluster{server: s, dir: fmt.Sprint(dir, "/", round), orders: newDocumentGenerator(orderBytes).appendTo}
		r := &catchUpRound{config: c, cluster: cluster, orderCount: c.bulkCount() / 40}
		if err = cluster.start(); err == nil {
			err = r.run(&collected)
		}
		if err := errors.Join(err, cluster.Close()); err != nil {
			return nil, err
		}
	}
	return collected.list, nil
}

// catchUpRound is one round of RunCatchUp. The database is on nodes A and B, the clients use A, and
// C gets the new replica. The methods of httpCluster index these nodes as 0, 1 and 2.
type catchUpRound struct {
	config  *Config
	cluster *httpCluster
	steadyClients
}

// run adds the replica twice: first under client load, and then without clients. The baseline
// latency is measured before the first catch-up, and again after that replica has been removed.
func (r *catchUpRound) run(collected *results) error {
	if err := r.setUp(); err != nil {
		return err
	}
	var baseline, duringCatchUp latencies
	if err := errors.Join(r.generateLoad(r.config.duration(), &latencies{}), r.generateLoad(2*r.config.duration(), &baseline)); err != nil {
		return err
	}
	busyDuration, err := r.addReplica(func() error { return r.generateLoad(r.config.duration()/12, &duringCatchUp) })
	if err := errors.Join(err, r.removeReplica()); err != nil {
		return err
	}
	if err := r.generateLoad(2*r.config.duration(), &baseline); err != nil {
		return err
	}
	idleDuration, err := r.addReplica(func() error { <-time.After(20 * time.Millisecond); return nil })
	if err != nil {
		return err
	}
	collected.add(CatchUpP99Baseline, "µs", float64(baseline.percentile(99).Microseconds()))
	collected.add(CatchUpP99During, "µs", float64(duringCatchUp.percentile(99).Microseconds()))
	collected.add(CatchUpP99Ratio, "times", duringCatchUp.percentile(99).Seconds()/baseline.percentile(99).Seconds())
	collected.add(CatchUpBusy, "s", busyDuration.Seconds())
	collected.add(CatchUpIdle, "s", idleDuration.Seconds())
	return nil
}

// setUp creates the database on A and B, connects the clients to A, stores the orders, and waits
// until B has them too.
func (r *catchUpRound) setUp() error {
	if err := r.cluster.database(0, catchUpDatabase).createOnNodes(`"A","B"`); err != nil {
		return err
	}
	for range steadyConns {
		c, err := r.cluster.connect(0, catchUpDatabase)
		if err != nil {
			return err
		}
		r.conns = append(r.conns, c)
	}
	if err := r.conns[0].Load(1, r.orderCount); err != nil {
		return err
	}
	return WaitUntil("node B has the orders", func() bool { return r.hasAllOrders(1) })
}

// hasAllOrders reports whether a node has as many orders as were loaded. The clients' puts only
// overwrite existing orders.
func (r *catchUpRound) hasAllOrders(node int) bool {
	var stats struct{ CountOfDocuments uint64 }
	return r.cluster.database(node, catchUpDatabase).doJSON("GET", "/collections/stats", "", &stats) == nil &&
		stats.CountOfDocuments >= r.orderCount
}

// addReplica adds a replica on C with A as its mentor, and returns how long the replica took to
// receive all orders. It calls betweenChecks before each check of the replica's progress.
func (r *catchUpRound) addReplica(betweenChecks func() error) (time.Duration, error) {
	began := time.Now()
	err := r.cluster.database(2, catchUpDatabase).doOnNewConn("PUT", "/admin/databases/node?node=C&mentor=A&name="+catchUpDatabase, nil)
	for err == nil {
		if err = betweenChecks(); r.hasAllOrders(2) {
			break
		}
		if time.Since(began) > requestTimeout {
			err = errors.New("timed out waiting for node C to receive the orders")
		}
	}
	return time.Since(began), err
}

// removeReplica deletes the replica on C.
func (r *catchUpRound) removeReplica() error {
	dbOnA := r.cluster.database(0, catchUpDatabase)
	if err := dbOnA.doOnNewConn("DELETE", "/admin/databases",
		[]byte(`{"DatabaseNames":["`+catchUpDatabase+`"],"HardDelete":true,"FromNodes":["C"]}`)); err != nil {
		return err
	}
	return WaitUntil("node C has deleted its replica", func() bool {
		var status struct {
			Databases []struct{ Leaving []string }
		}
		err := (&httpDatabase{host: dbOnA.host}).doJSON("GET", "/admin/cluster/status", "", &status)
		return err == nil && !slices.ContainsFunc(status.Databases, func(d struct{ Leaving []string }) bool { return len(d.Leaving) > 0 })
	})
}
