package workload

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
)

// Names of the workloads on a three-node cluster.
const (
	// conditional writes of new keys per second, each committed by a majority; 32 clients
	Raft32      = "raft/32"
	Raft256     = "raft/256"     // the same with 256 clients
	PutLocal    = "put/local"    // new orders per second, each durable on one node; 32 clients
	PutMajority = "put/majority" // the same, each durable on two nodes

	PutSlowMember = "put/slow" // put/majority while the third node is paused 90% of the time
	// LagMedian is the median replication lag in microseconds: the time from the response to a
	// write on one node until a read on another node has returned that order. No other writes run
	// meanwhile.
	LagMedian = "lag/p50"
	LagP99    = "lag/p99" // the same, 99th percentile
	// LagBaselineMedian is the baseline for lag/p50: microseconds for a put and a get (two round
	// trips and one durable write) in an unreplicated database.
	LagBaselineMedian = "floor/p50"
	LagBaselineP99    = "floor/p99"  // the same, 99th percentile
	BulkUnreplicated  = "bulk/alone" // orders per second loaded into an unreplicated database
	CatchUp           = "catch-up"   // orders per second that a restarted node receives
	// KillGap is the longest time in milliseconds that the Go client takes to load or save a
	// document, while each node in turn is killed.
	KillGap    = "kill/gap"
	KillErrors = "kill/errors" // number of loads and saves that failed meanwhile
	// StopGap and StopErrors are like KillGap and KillErrors, but each node in turn is paused with
	// SIGSTOP, which leaves its connections open.
	StopGap    = "stop/gap"
	StopErrors = "stop/errors"
)

func clusterWorkloads() []string {
	return append([]string{
		Raft32, Raft256, PutLocal, PutMajority, PutSlowMember, LagMedian, LagP99, LagBaselineMedian, LagBaselineP99, BulkUnreplicated,
		CatchUp, KillGap, KillErrors, StopGap, StopErrors,
	}, strictWorkloads()...)
}

// RaftValue is the value that raft/32 and raft/256 write to every key.
const RaftValue = "users/0000000000000000000000000000000000000000000000000000000001"

// Cluster is a replicated system of three processes on this machine.
type Cluster interface {
	// Writer returns the write function of a new client for a workload such as raft/32 or put/local.
	// The function writes the key or order with the given number, or reads it for strict/get. The
	// client connects to the leader, if the system has one. Writer returns nil if the system does
	// not support the workload.
	Writer(workload string) (func(number uint64) error, error)
	// Settle waits until all nodes have all writes, so that a workload does not slow down the next
	// one.
	Settle() error
	Close() error
}

// RunCluster measures a cluster. For each round, it calls open to start one in a new directory.
func RunCluster(c *Config, subject string, open func(dir string, orders OrderGenerator) (Cluster, error)) ([]Result, error) {
	dir, err := c.prepare(clusterWorkloads())
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	collected := results{subject: subject}
	for n := range c.Rounds {
		cluster, err := open(fmt.Sprint(dir, "/", n), newDocumentGenerator(orderBytes).appendTo)
		if err != nil {
			return nil, err
		}
		r := &clusterRound{config: c, cluster: cluster, results: &collected}
		if err := errors.Join(r.run(), cluster.Close()); err != nil {
			return nil, err
		}
	}
	return collected.list, nil
}

// clusterRound is one pass over the workloads on one cluster.
type clusterRound struct {
	config     *Config
	cluster    Cluster
	results    *results
	lastNumber atomic.Uint64 // number of the last key or order written
}

func (r *clusterRound) run() error {
	for _, w := range []struct {
		name    string
		clients int
	}{{Raft32, 32}, {Raft256, 256}, {PutLocal, 32}, {PutMajority, 32}} {
		if !r.config.wants(w.name) {
			continue
		}
		if err := errors.Join(r.measureWrites(w.name, w.name, w.clients), r.cluster.Settle()); err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
	}
	if err := r.measureStrict(); err != nil {
		return err
	}
	if rookery, ok := r.cluster.(*httpCluster); ok {
		return r.measureFaults(rookery)
	}
	return nil
}

// measureWrites measures the rate of the write functions that Cluster.Writer returns for workload,
// and records it under resultName. The two differ for put/slow, which uses the writes of
// put/majority. It records nothing if the cluster does not support workload.
func (r *clusterRound) measureWrites(resultName, workload string, clients int) (err error) {
	writers := make([]func(uint64) error, clients)
	for i := range writers {
		if writers[i], err = r.cluster.Writer(workload); err != nil || writers[i] == nil {
			return err
		}
	}
	rate, err := measure(r.config, clients, func(g int) (func() error, int) {
		return func() error { return writers[g](r.lastNumber.Add(1)) }, 1
	}, nil)
	r.results.add(resultName, "1/s", rate)
	return err
}
