package workload

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
)

// Names of the workloads on three nodes.
const (
	Raft32      = "raft/32"      // conditional writes of new keys per second that a majority decides, by 32 clients
	Raft256     = "raft/256"     // by 256
	PutLocal    = "put/local"    // new orders per second, each durable on one node, by 32 clients
	PutMajority = "put/majority" // each durable on two nodes

	PutSlowMember = "put/slow"    // put/majority while the third node runs a tenth of the time
	LagMedian     = "lag/p50"     // microseconds from the response to a lone write until another node has returned the order
	LagP99        = "lag/p99"     // the same for the slowest percent
	FloorMedian   = "floor/p50"   // microseconds for two round trips and a flush: a put and a get in a database without replicas
	FloorP99      = "floor/p99"   // the same for the slowest percent
	BulkAlone     = "bulk/alone"  // orders per second loaded into a database without replicas
	CatchUp       = "catch-up"    // orders per second that a restarted node receives
	KillGap       = "kill/gap"    // milliseconds of the longest load or save while each node in turn is killed
	KillErrors    = "kill/errors" // loads and saves that failed then
	StopGap       = "stop/gap"    // the same while each node in turn is frozen, and leaves its connections open
	StopErrors    = "stop/errors"
)

func clusterWorkloads() []string {
	return []string{
		Raft32, Raft256, PutLocal, PutMajority, PutSlowMember, LagMedian, LagP99, FloorMedian, FloorP99, BulkAlone, CatchUp, KillGap, KillErrors, StopGap, StopErrors,
	}
}

// RaftValue is the value of each key of raft/32 and raft/256.
const RaftValue = "users/0000000000000000000000000000000000000000000000000000000001"

// Cluster is three processes on this machine that replicate to each other.
type Cluster interface {
	// Writer returns one client of raft/…, put/local or put/majority, which writes the key or order with a number. It talks to the leader, if there is one.
	// It is nil for a workload that the system does not have.
	Writer(workload string) (func(number uint64) error, error)
	// Settle returns when all nodes have all that was written, so that no workload pays for the one before.
	Settle() error
	Close() error
}

// RunCluster measures the cluster that open starts in a new folder for each round.
func RunCluster(c *Config, subject string, open func(dir string, orders Orders) (Cluster, error)) ([]Result, error) {
	dir, err := c.begin(clusterWorkloads())
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	all := results{subject: subject}
	for n := range c.Rounds {
		cluster, err := open(fmt.Sprint(dir, "/", n), newDocuments(orderBytes).appendTo)
		if err != nil {
			return nil, err
		}
		r := &clusterRound{config: c, cluster: cluster, all: &all}
		if err := errors.Join(r.run(), cluster.Close()); err != nil {
			return nil, err
		}
	}
	return all.list, nil
}

type clusterRound struct {
	config  *Config
	cluster Cluster
	all     *results
	next    atomic.Uint64 // number of the last key or order
}

func (r *clusterRound) run() error {
	for _, w := range []struct {
		name    string
		clients int
	}{{Raft32, 32}, {Raft256, 256}, {PutLocal, 32}, {PutMajority, 32}} {
		if !r.config.wants(w.name) {
			continue
		}
		if err := errors.Join(r.writes(w.name, w.name, w.clients), r.cluster.Settle()); err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
	}
	if own, ok := r.cluster.(*nodes); ok {
		return r.faults(own)
	}
	return nil
}

// writes measures the rate of a workload, and records it as name.
func (r *clusterRound) writes(name, workload string, clients int) (err error) {
	writers := make([]func(uint64) error, clients)
	for i := range writers {
		if writers[i], err = r.cluster.Writer(workload); err != nil || writers[i] == nil {
			return err
		}
	}
	rate, err := measure(r.config, clients, func(g int) (func() error, int) {
		return func() error { return writers[g](r.next.Add(1)) }, 1
	}, nil)
	r.all.add(name, "1/s", rate)
	return err
}
