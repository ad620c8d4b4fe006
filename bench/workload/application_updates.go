package workload

import (
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/rookerydb/rookery/bench/dataset"
)

// Names of the update workloads.
//
// The mixes follow YCSB's workloads A and F: 16 clients choose among orders with five indexes by a
// Zipf distribution, and half of their operations are reads. Each mix has three more results. The
// suffix "/p99" marks the latency of an operation. "/disk" marks the kilobytes that the disk
// receives per update, from all processes and including the server's final checkpoint.
//
// "/written" is the same as Linux charges it to the server. That can be several times too much: a
// write to one block of a large folio in the page cache is charged as the whole folio, although
// only the block is written back.
const (
	MixA = "mix/a" // operations per second; an update patches an indexed field
	MixF = "mix/f" // the same; an update reads the order, saves it, and retries after a conflict

	LargePut   = "large/put"   // puts of documents of 1 MB per second, by 4 clients
	LargeGet   = "large/get"   // the same for reads
	LargePatch = "large/patch" // the same for patches of one field
	// LargeResize is the same for patches that change the length of the field.
	LargeResize = "large/resize"
)

const (
	mixClients     = 16
	conflictsMax   = 1000 // fails the run if conditional puts never succeed
	largeClients   = 4
	largeDocuments = 16
)

func (r *applicationRound) measureMixes() error {
	if err := r.load(0, r.orders, dataset.OrderDocument); err != nil {
		return err
	}
	var indexes []dataset.Index
	for _, f := range []dataset.Field{dataset.Company, dataset.Employee, dataset.Country, dataset.OrderedAt, dataset.Total} {
		indexes = append(indexes, dataset.Index{{Field: f}})
	}
	if err := r.withConn(0, func(c ApplicationConn) error { return c.CreateIndexes(indexes) }); err != nil {
		return err
	}
	if err := r.measureMix(MixA, applicationClient.patchEmployee); err != nil {
		return err
	}
	return r.measureMix(MixF, applicationClient.saveEmployee)
}

func (c applicationClient) patchEmployee(number int) error {
	return c.Patch(number, dataset.Employee.Format(c.rng.IntN(dataset.Employee.Cardinality())))
}

// saveEmployee changes the employee of an order with optimistic concurrency. It generates the
// changed order, so that it need not decode the order that it reads.
func (c applicationClient) saveEmployee(number int) error {
	order := dataset.NewOrder(number, 0)
	order.Revision = int(c.rng.Int32())
	order.Values[dataset.Employee] = c.rng.IntN(dataset.Employee.Cardinality())
	encoded, err := c.server.Encode(order.Document())
	if err != nil {
		return err
	}
	for range conflictsMax {
		if saved, err := c.GetAndPut(number, encoded); saved || err != nil {
			return err
		}
	}
	return fmt.Errorf("order %d had %d conflicts in a row", number, conflictsMax)
}

// measureMix runs a mix between two restarts, because a clean shutdown is a checkpoint that every
// system has. The bytes of a shutdown do not depend on the duration, so short runs overstate the
// bytes per update.
func (r *applicationRound) measureMix(name string, update func(applicationClient, int) error) error {
	if !r.wants(name) {
		return nil
	}
	if err := r.restart(); err != nil {
		return err
	}
	get := func(c applicationClient) error { return c.Get(c.rng.IntN(r.orders)) }
	if _, err := r.runSteps(name, mixClients, get); err != nil { // fills the server's cache again
		return err
	}
	syncDisks()
	diskBefore, hasDisk := bytesWrittenToDevice(r.dir)
	before, ok := r.writtenBytes()
	var updates atomic.Int64
	step := func(c applicationClient) error {
		// Hashing spreads the popular orders over the database.
		number := int(mix(uint64(dataset.Zipf(c.rng, r.orders))) % uint64(r.orders))
		if c.rng.IntN(2) == 0 {
			return c.Get(number)
		}
		updates.Add(1)
		return update(c, number)
	}
	err := r.profile(name, func() error {
		stats, err := r.runSteps(name, mixClients, step)
		if err != nil {
			return err
		}
		r.results.add(name, "1/s", stats.rate)
		r.results.add(name+"/p99", "ms", milliseconds(stats.latencies.percentile(99)))
		return r.withConn(0, ApplicationConn.WaitForIndexes)
	})
	if err != nil {
		return err
	}
	if err := r.server.Stop(); err != nil {
		return err
	}
	syncDisks()
	addPerUpdate := func(suffix string, bytes int64) {
		if r.options.PerfDir == "" { // perf's file would count too
			r.results.add(name+suffix, "KB", float64(bytes)/1e3/float64(max(1, updates.Load())))
		}
	}
	if after, _ := bytesToDisk(); ok {
		addPerUpdate("/written", after-before)
	}
	if diskAfter, _ := bytesWrittenToDevice(r.dir); hasDisk {
		addPerUpdate("/disk", diskAfter-diskBefore)
	}
	return r.server.Start()
}

// writtenBytes returns the bytes that this process and the running server have written to disk.
// When the server exits, Linux adds its bytes to the count of this process.
func (r *applicationRound) writtenBytes() (int64, bool) {
	own, ok := bytesToDisk()
	usage, _ := usageOf(r.server.PID())
	return own + usage.writtenBytes, ok
}

// restart restarts the server, and waits until database 0 and its indexes are open.
func (r *applicationRound) restart() error {
	if err := r.server.Stop(); err != nil {
		return err
	}
	if err := r.server.Start(); err != nil {
		return err
	}
	return r.withConn(0, ApplicationConn.WaitForIndexes)
}

func (r *applicationRound) measureLargeDocuments() error {
	// Puts alternate between two revisions, because a server may skip a put that changes nothing.
	// Element i is a revision of the order i%largeDocuments.
	encoded := make([][]byte, 2*largeDocuments)
	for i := range encoded {
		order := dataset.NewOrder(i%largeDocuments, i/largeDocuments)
		var err error
		if encoded[i], err = r.server.Encode(order.LargeDocument()); err != nil {
			return err
		}
	}
	var puts atomic.Int64
	put := func(c ApplicationConn) error {
		i := int(puts.Add(1)) % len(encoded)
		return c.Put(i%largeDocuments, encoded[i])
	}
	for range largeDocuments {
		if err := r.withConn(0, put); err != nil {
			return err
		}
	}
	for _, w := range []struct {
		name string
		step func(applicationClient) error
	}{
		{LargePut, func(c applicationClient) error { return put(c) }},
		{LargeGet, func(c applicationClient) error { return c.Get(c.rng.IntN(largeDocuments)) }},
		{LargePatch, func(c applicationClient) error { return c.patchEmployee(c.rng.IntN(largeDocuments)) }},
		{LargeResize, func(c applicationClient) error {
			return c.Patch(c.rng.IntN(largeDocuments), "employees/"+strings.Repeat("1", 1+c.rng.IntN(16)))
		}},
	} {
		if err := r.measureRate(w.name, largeClients, w.step); err != nil {
			return err
		}
	}
	return nil
}
