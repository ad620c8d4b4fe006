package workload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	goclient "github.com/rookerydb/rookery/client"
)

// Names of the workloads on a strict database, or on a peer with linearizable reads and writes.
const (
	StrictPut32  = "strict/put/32"  // new orders per second; 32 clients
	StrictPut256 = "strict/put/256" // the same with 256 clients
	StrictSpread = "strict/spread"  // strict/put/32 with the clients on all three nodes
	StrictGet    = "strict/get"     // linearizable reads of an order per second; 32 clients
	StrictBulk   = "strict/bulk"    // orders per second of a bulk insert
	// BulkReplicated is the baseline for strict/bulk: the same on three replicas in the default mode.
	BulkReplicated = "bulk/replicated"
	// StrictGap and StrictErrors are like KillGap and KillErrors.
	StrictGap    = "strict/gap"
	StrictErrors = "strict/errors"
)

const strictDatabaseName = "strict"

// StrictPeerWorkloads returns the strict workloads that other systems run too.
func StrictPeerWorkloads() []string { return []string{StrictPut32, StrictPut256, StrictGet} }

func strictWorkloads() []string {
	names := append(StrictPeerWorkloads(), StrictSpread, StrictBulk, BulkReplicated, StrictGap, StrictErrors)
	return append(names, neighborWorkloads()...)
}

// measureStrict runs the strict workloads. A Rookery cluster gets another database for them.
func (r *clusterRound) measureStrict() (err error) {
	if !r.config.wants(strictWorkloads()...) {
		return nil
	}
	strict := &clusterRound{config: r.config, cluster: r.cluster, results: r.results}
	strict.lastNumber.Store(r.lastNumber.Load())
	defer func() { r.lastNumber.Store(strict.lastNumber.Load()) }()
	var nodes *httpCluster
	if rookery, ok := r.cluster.(interface{ nodes() *httpCluster }); ok {
		if nodes, err = rookery.nodes().withStrictDatabase(strictDatabaseName); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, nodes.closeClients()) }()
		strict.cluster = nodes
		if _, usesSessions := r.cluster.(sessionCluster); usesSessions {
			strict.cluster = sessionCluster{nodes}
		}
	}
	for _, w := range []struct {
		name    string
		clients int
	}{{StrictPut32, 32}, {StrictPut256, 256}, {StrictSpread, 32}} {
		if r.config.wants(w.name) {
			if err := errors.Join(strict.measureWrites(w.name, w.name, w.clients), strict.cluster.Settle()); err != nil {
				return fmt.Errorf("%s: %w", w.name, err)
			}
		}
	}
	if r.config.wants(StrictGet) {
		if err := strict.measureStrictReads(); err != nil {
			return fmt.Errorf("%s: %w", StrictGet, err)
		}
	}
	available, ok := r.cluster.(*httpCluster)
	if ok && r.config.wants(StrictBulk, BulkReplicated) {
		err = errors.Join(strict.measureBulk(StrictBulk, nodes), strict.measureBulk(BulkReplicated, available))
	}
	if ok && err == nil && r.config.wants(neighborWorkloads()...) {
		err = strict.measureNeighbors(nodes, available)
	}
	if ok && err == nil && r.config.wants(StrictGap, StrictErrors) {
		err = strict.measureFailover(nodes, StrictGap, StrictErrors, killForOutage, nodes.restart)
	}
	return err
}

// measureStrictReads stores a few orders, and measures how fast 32 clients read them.
func (r *clusterRound) measureStrictReads() error {
	const orders, clients = 256, 32
	write, err := r.cluster.Writer(StrictPut32)
	first := r.lastNumber.Add(orders) - orders + 1
	for i := uint64(0); i < orders && err == nil; i++ {
		err = write(first + i)
	}
	readers := make([]func(uint64) error, clients)
	for i := 0; i < clients && err == nil; i++ {
		readers[i], err = r.cluster.Writer(StrictGet)
	}
	if err != nil {
		return err
	}
	rate, err := measure(r.config, clients, func(g int) (func() error, int) {
		n := uint64(g)
		return func() error {
			n++
			return readers[g](first + n%orders)
		}, 1
	}, nil)
	r.results.add(StrictGet, "1/s", rate)
	return err
}

// measureBulk measures a bulk insert until it is acknowledged.
func (r *clusterRound) measureBulk(name string, cluster *httpCluster) error {
	count := r.config.bulkCount() / 5
	c, err := cluster.connect(0, cluster.name)
	if err != nil {
		return err
	}
	began := time.Now()
	if err := c.Load(r.lastNumber.Add(count)-count+1, count); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	r.results.add(name, "1/s", float64(count)/time.Since(began).Seconds())
	return cluster.Settle()
}

func (h *httpCluster) nodes() *httpCluster { return h }

// withStrictDatabase creates a strict database, and returns a cluster of the same processes that
// uses it. The caller must call its closeClients.
func (h *httpCluster) withStrictDatabase(name string) (*httpCluster, error) {
	strict := &httpCluster{server: h.server, dir: h.dir, orders: h.orders, processes: h.processes, name: name}
	strict.omitsWriteIDs = h.omitsWriteIDs
	err := h.database(0, strict.name).doOnNewConn("PUT", "/admin/databases?replicationFactor=3&name="+strict.name,
		[]byte(`{"Topology":{"Members":["A","B","C"]},"Settings":{"Consistency.Mode":"Strict"}}`))
	if err == nil {
		err = strict.openStore()
	}
	return strict, err
}

func (h *httpCluster) loadOrder(o goclient.SessionOptions, order uint64) error {
	_, _, err := goclient.Load[json.RawMessage](context.Background(), h.store.SessionWith(o), fmt.Sprint("orders/", order))
	return err
}
