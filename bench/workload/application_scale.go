package workload

import (
	"math"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/bench/dataset"
)

// Names of the workloads with 500 databases, each with 20 orders and an index.
const (
	DatabasesCPU    = "databases/cpu"    // percent of a core that the idle server uses in 130 s
	DatabasesMemory = "databases/memory" // memory of the idle server in megabytes
	DatabasesFiles  = "databases/files"  // open files of the idle server
	DatabasesStart  = "databases/start"  // milliseconds to start, and to read from each database
)

// Names of the workloads with 50 indexes of two fields.
const (
	IndexesBuild  = "indexes/build"  // milliseconds to build the indexes
	IndexesPut1   = "indexes/put-1"  // puts per second by one client, timed until all are indexed
	IndexesPut32  = "indexes/put-32" // the same with 32 clients
	IndexesMemory = "indexes/memory" // memory in megabytes after the puts
)

// Names of the workloads on more data than the server's cgroup has memory. Each rate is measured
// with 8 clients, and starts with no files cached. It has a second result, whose name ends in
// "/read": the kilobytes that the server reads from disk per request.
const (
	BeyondGet   = "beyond/get"   // reads of uniformly chosen orders per second
	BeyondBuild = "beyond/build" // milliseconds to build an index on Company and OrderedAt
	BeyondQuery = "beyond/query" // queries per second for the newest orders of a company
	BeyondPut   = "beyond/put"   // puts of new orders with random IDs per second
)

const (
	manyDatabases      = 500
	manyDatabasesShort = 10
	ordersPerDatabase  = 20
	manyIndexes        = 50
)

func (r *applicationRound) measureManyDatabases() error {
	count := manyDatabases
	if r.config.Short {
		count = manyDatabasesShort
	}
	for database := range count {
		if err := r.createSmallDatabase(database); err != nil {
			return err
		}
	}
	if r.wants(DatabasesCPU, DatabasesMemory, DatabasesFiles) {
		<-time.After(r.config.idleTime())
		if err := r.profile(DatabasesCPU, r.measureIdleUsage); err != nil {
			return err
		}
	}
	if !r.wants(DatabasesStart) {
		return nil
	}
	if err := r.server.Stop(); err != nil {
		return err
	}
	began := time.Now()
	if err := r.server.Start(); err != nil {
		return err
	}
	return r.withConn(0, func(c ApplicationConn) error {
		for database := range count {
			c.Use(database)
			if err := c.Get(0); err != nil {
				return err
			}
		}
		r.results.add(DatabasesStart, "ms", milliseconds(time.Since(began)))
		return nil
	})
}

func (r *applicationRound) createSmallDatabase(database int) error {
	if database > 0 { // every scenario starts with database 0
		if err := r.server.CreateDatabase(database); err != nil {
			return err
		}
	}
	if err := r.load(database, ordersPerDatabase, dataset.OrderDocument); err != nil {
		return err
	}
	indexes := []dataset.Index{{{Field: dataset.Company}}}
	return r.withConn(database, func(c ApplicationConn) error { return c.CreateIndexes(indexes) })
}

func (r *applicationRound) measureIdleUsage() error {
	before, err := usageOf(r.server.PID())
	if err != nil {
		return err
	}
	began := time.Now()
	<-time.After(r.config.idleWindow())
	after, err := usageOf(r.server.PID())
	if err != nil {
		return err
	}
	r.results.add(DatabasesCPU, "%", 100*(after.cpu-before.cpu).Seconds()/time.Since(began).Seconds())
	r.results.add(DatabasesFiles, "files", float64(after.openFiles))
	r.addMemory(DatabasesMemory)
	return nil
}

func (r *applicationRound) addMemory(name string) {
	if bytes, ok := r.server.Memory(); ok {
		r.results.add(name, "MB", float64(bytes)/1e6)
	}
}

func (r *applicationRound) measureManyIndexes() error {
	if err := r.load(0, r.orders, dataset.OrderDocument); err != nil {
		return err
	}
	var pairs []dataset.Index
	for first := range dataset.Product {
		for second := range dataset.Product {
			if first != second {
				pairs = append(pairs, dataset.Index{{Field: first}, {Field: second}})
			}
		}
	}
	build := func(c ApplicationConn) error { return c.CreateIndexes(pairs[:manyIndexes]) }
	if err := r.measureBuild(IndexesBuild, build); err != nil {
		return err
	}
	for _, w := range []struct {
		name    string
		clients int
	}{{IndexesPut1, 1}, {IndexesPut32, 32}} {
		if !r.wants(w.name, IndexesMemory) {
			continue
		}
		if err := r.profile(w.name, func() error { return r.measureIndexedPuts(w.name, w.clients) }); err != nil {
			return err
		}
	}
	if r.wants(IndexesMemory) {
		r.addMemory(IndexesMemory)
	}
	return nil
}

// measureIndexedPuts includes the time that the indexes need after the last put, so that a server
// gains nothing by postponing their work.
func (r *applicationRound) measureIndexedPuts(name string, clients int) error {
	var puts atomic.Int64
	stats, err := r.runSteps(name, clients, func(c applicationClient) error {
		puts.Add(1)
		return c.putOrder(r.model.Insert())
	})
	if err != nil {
		return err
	}
	if err := r.withConn(0, ApplicationConn.WaitForIndexes); err != nil {
		return err
	}
	r.results.add(name, "1/s", float64(puts.Load())/time.Since(stats.began).Seconds())
	r.results.add(name+"/p99", "ms", milliseconds(stats.latencies.percentile(99)))
	return nil
}

func (r *applicationRound) measureBeyondMemory() error {
	if err := r.load(0, r.orders, dataset.OrderDocument); err != nil {
		return err
	}
	if err := r.measureCold(BeyondGet, func(c applicationClient) error { return c.Get(c.rng.IntN(r.orders)) }); err != nil {
		return err
	}
	if !r.wants(BeyondBuild, BeyondQuery, BeyondPut) {
		return nil
	}
	if err := r.restartCold(); err != nil {
		return err
	}
	shape := dataset.NewestOfCompany()
	if err := r.measureBuild(BeyondBuild, func(c ApplicationConn) error { return c.CreateIndexes(shape.Indexes()) }); err != nil {
		return err
	}
	if err := r.checkAnswers(BeyondQuery, &shape); err != nil {
		return err
	}
	// The first queries may make the server build an index.
	query := func(c applicationClient) error { return c.Query(shape.NewQuery(c.rng)) }
	if err := r.measureCold(BeyondQuery+"/first", query); err != nil {
		return err
	}
	if _, err := r.awaitTuning(); err != nil {
		return err
	}
	if err := r.measureCold(BeyondQuery, query); err != nil {
		return err
	}
	return r.measureCold(BeyondPut, func(c applicationClient) error {
		// IDs sort as strings, so these large numbers fall between the IDs of the stored orders.
		return c.putOrder(dataset.NewOrder(r.orders+c.rng.IntN(math.MaxInt32-r.orders), 0))
	})
}

// restartCold restarts the server with none of its files in the page cache.
func (r *applicationRound) restartCold() error {
	if err := r.server.Stop(); err != nil {
		return err
	}
	if err := evictFiles(r.dir); err != nil {
		return err
	}
	if err := r.server.Start(); err != nil {
		return err
	}
	return r.withConn(0, func(c ApplicationConn) error { return c.Get(0) })
}

func (r *applicationRound) measureCold(name string, step func(applicationClient) error) error {
	if !r.wants(name) {
		return nil
	}
	if err := r.restartCold(); err != nil {
		return err
	}
	before, err := usageOf(r.server.PID())
	if err != nil {
		return err
	}
	var requests atomic.Int64
	err = r.measureRate(name, queryClients, func(c applicationClient) error {
		requests.Add(1)
		return step(c)
	})
	if err != nil {
		return err
	}
	after, err := usageOf(r.server.PID())
	if err != nil {
		return err
	}
	r.results.add(name+"/read", "KB", float64(after.readBytes-before.readBytes)/1e3/float64(max(1, requests.Load())))
	return nil
}
