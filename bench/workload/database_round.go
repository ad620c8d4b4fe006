package workload

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

const (
	ordersPerBatch = 100 // orders per transaction in batch/100 and patch/100
	cachedCount    = 64  // orders that each client of get/304 has cached
)

// databaseRound is one pass over the workloads on one database.
type databaseRound struct {
	config          *Config
	results         *results
	db              Database
	local           LocalDatabase // db if the benchmark started its server, otherwise nil
	loadedCount     uint64        // the workloads read the stored orders 0 to loadedCount-1
	nextOrder       atomic.Uint64 // number of the next new order
	peakPutRate     float64       // highest rate of puts measured so far
	peakMemoryBytes int64
}

// withDatabase opens a database, calls run, and closes the database.
func (r *databaseRound) withDatabase(open func() (Database, error), run func(*databaseRound) error) (err error) {
	if r.db, err = open(); err != nil {
		return err
	}
	defer func() {
		if closeErr := r.db.Close(); err == nil {
			err = closeErr
		}
	}()
	r.local, _ = r.db.(LocalDatabase)
	return run(r)
}

// run runs the workloads of the round's first database, which need neither revisions nor a million
// orders.
func (r *databaseRound) run() error {
	for _, measurement := range []func() error{
		r.measureIdle, r.measureBulk, r.measureRebuild, r.measureRequests, r.measureLatencyAtHalfLoad,
		r.measureMemory, r.measurePatchAll, r.measureIndexes,
	} {
		if err := measurement(); err != nil {
			return err
		}
	}
	return nil
}

// add records a result if its workload is selected.
func (r *databaseRound) add(name, unit string, value float64) {
	if r.config.wants(name) {
		r.results.add(name, unit, value)
	}
}

// measureIdle measures the startup time and the memory of the server before any workload has run.
func (r *databaseRound) measureIdle() error {
	if r.local == nil {
		return nil
	}
	r.add(ServerStart, "ms", milliseconds(r.local.StartupTime()))
	if bytes, ok := r.local.Memory(); ok {
		r.add(MemoryIdle, "MB", float64(bytes)/1e6)
	}
	return nil
}

// measureBulk loads the database. It always runs, because the other workloads need the orders.
func (r *databaseRound) measureBulk() error {
	count := r.ordersPerLoad()
	rate, err := r.load(1, count)
	if err != nil {
		return fmt.Errorf("%s: %w", HTTPBulk1, err)
	}
	r.add(HTTPBulk1, "1/s", rate)
	if r.config.wants(HTTPBulk4) {
		if rate, err = r.load(4, count); err != nil {
			return fmt.Errorf("%s: %w", HTTPBulk4, err)
		}
		r.add(HTTPBulk4, "1/s", rate)
	}
	return nil
}

func (r *databaseRound) ordersPerLoad() uint64 {
	if r.config.Short {
		return 10_000
	}
	return 100_000
}

// measureLoads repeats a bulk load until the loads have taken Config.duration. A single load can
// end within a second, before the server has had to flush anything.
func (r *databaseRound) measureLoads(name string, clients int) error {
	count := r.ordersPerLoad()
	var seconds float64
	for seconds < r.config.duration().Seconds() {
		rate, err := r.load(clients, count)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		seconds += float64(count) / rate
	}
	r.add(name, "1/s", float64(r.loadedCount)/seconds)
	return nil
}

// load stores count new orders, split evenly among the clients, and returns the rate in orders per
// second.
func (r *databaseRound) load(clients int, count uint64) (float64, error) {
	perClient := count / uint64(clients)
	first := r.nextOrder.Load()
	var took time.Duration
	err := r.withConns(clients, func(conns []Conn) error {
		var wg sync.WaitGroup
		errs := make([]error, clients)
		began := time.Now()
		for g, c := range conns {
			wg.Go(func() { errs[g] = c.Load(first+uint64(g)*perClient, perClient) })
		}
		wg.Wait()
		err := cmp.Or(firstError(errs), r.awaitFollowers())
		took = time.Since(began)
		return err
	})
	r.loadedCount = first + perClient*uint64(clients)
	r.nextOrder.Store(r.loadedCount)
	return float64(r.loadedCount-first) / took.Seconds(), err
}

func (r *databaseRound) measureDisk() error {
	if r.local == nil || !r.config.wants(ServerDisk) {
		return nil
	}
	bytes, err := r.local.DiskUsage()
	if err != nil {
		return err
	}
	r.add(ServerDisk, "MB", float64(bytes)/1e6)
	return nil
}

// measureRequests runs the closed-loop workloads, in which each client sends its next request as
// soon as it has a response.
func (r *databaseRound) measureRequests() error {
	for _, w := range []struct {
		name    string
		clients int
		ops     int // orders per request
		newStep func(c Conn, g int) func() error
	}{
		{HTTPGet1, 1, 1, r.newGetStep},
		{HTTPGet32, 32, 1, r.newGetStep},
		{HTTPGet304, 32, 1, r.newGetIfChangedStep},
		{HTTPPut1, 1, 1, r.newPutStep},
		{HTTPPut32, 32, 1, r.newPutStep},
		{HTTPPut128, 128, 1, r.newPutStep},
		{HTTPBatch100, 1, ordersPerBatch, r.newBatchStep},
		{HTTPPatch100, 1, ordersPerBatch, r.newPatchStep},
	} {
		if !r.config.wants(w.name) {
			continue
		}
		rate, err := r.measureRate(w.clients, w.ops, w.newStep)
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		r.add(w.name, "1/s", rate)
		if w.name == HTTPPut32 || w.name == HTTPPut128 {
			r.peakPutRate = max(r.peakPutRate, rate)
		}
	}
	return nil
}

// measureRate returns the throughput in orders per second of the given number of clients, each with
// its own connection. newStep returns the step of client g: a function that sends one request,
// which handles ordersPerStep orders.
func (r *databaseRound) measureRate(clients, ordersPerStep int, newStep func(c Conn, g int) func() error) (rate float64, err error) {
	err = r.withConns(clients, func(conns []Conn) (err error) {
		rate, err = measure(r.config, clients, func(g int) (func() error, int) { return newStep(conns[g], g), ordersPerStep }, nil)
		return err
	})
	return rate, err
}

// withConns opens one connection per client, calls fn, and closes the connections. It samples the
// server's memory while they are still open.
func (r *databaseRound) withConns(clients int, fn func(conns []Conn) error) error {
	if err := r.awaitFollowers(); err != nil {
		return err
	}
	conns := make([]Conn, clients)
	for i := range conns {
		c, err := r.db.Connect()
		if err != nil {
			return err
		}
		defer c.Close()
		conns[i] = c
	}
	if err := fn(conns); err != nil {
		return err
	}
	if r.local != nil && r.config.wants(MemoryPeak) {
		bytes, _ := r.local.Memory()
		r.peakMemoryBytes = max(r.peakMemoryBytes, bytes)
	}
	return nil
}

// awaitFollowers waits until the followers of a ReplicatedDatabase have all orders. For other
// databases, it does nothing.
func (r *databaseRound) awaitFollowers() error {
	if db, ok := r.db.(ReplicatedDatabase); ok {
		return db.Settle()
	}
	return nil
}

// measurePutsWithRevisions measures puts that also create a revision.
func (r *databaseRound) measurePutsWithRevisions() error {
	db, ok := r.db.(VersionedDatabase)
	if !ok {
		return nil
	}
	if err := db.EnableRevisions(); err != nil {
		return fmt.Errorf("%s: %w", HTTPPutRevisions, err)
	}
	rate, err := r.measureRate(32, 1, r.newPutStep)
	if err != nil {
		return fmt.Errorf("%s: %w", HTTPPutRevisions, err)
	}
	r.add(HTTPPutRevisions, "1/s", rate)
	return nil
}

// newGetStep returns a step that reads a random stored order.
func (r *databaseRound) newGetStep(c Conn, g int) func() error {
	rng := rand.New(rand.NewPCG(seed, uint64(g)))
	return func() error { return c.Get(rng.Uint64N(r.loadedCount)) }
}

// newGetIfChangedStep returns a step that reads one of a small set of orders. After the first read
// of an order, the client has it cached.
func (r *databaseRound) newGetIfChangedStep(c Conn, g int) func() error {
	rng := rand.New(rand.NewPCG(seed, uint64(g)))
	cached := make([]uint64, cachedCount)
	for i := range cached {
		cached[i] = rng.Uint64N(r.loadedCount)
	}
	return func() error { return c.GetIfChanged(cached[rng.IntN(cachedCount)]) }
}

// newPutStep returns a step that stores one new order.
func (r *databaseRound) newPutStep(c Conn, _ int) func() error {
	return func() error { return c.Put(r.nextOrder.Add(1) - 1) }
}

// newBatchStep returns a step that stores ordersPerBatch new orders in one transaction.
func (r *databaseRound) newBatchStep(c Conn, _ int) func() error {
	return func() error { return c.Batch(r.nextOrder.Add(ordersPerBatch)-ordersPerBatch, ordersPerBatch) }
}

// newPatchStep returns a step that patches ordersPerBatch stored orders in one transaction.
func (r *databaseRound) newPatchStep(c Conn, g int) func() error {
	rng := rand.New(rand.NewPCG(seed, uint64(g)))
	orders := make([]uint64, ordersPerBatch)
	return func() error {
		from := rng.Uint64N(r.loadedCount)
		for i := range orders { // evenly spaced, without duplicates
			orders[i] = (from + uint64(i)*(r.loadedCount/ordersPerBatch)) % r.loadedCount
		}
		return c.Patch(orders)
	}
}

// measureMemory records the peak memory of the server, and its memory once the clients have
// disconnected and the server has had time to release unused memory.
func (r *databaseRound) measureMemory() error {
	if r.local == nil || !r.config.wants(MemoryPeak, MemoryAfter) {
		return nil
	}
	if r.peakMemoryBytes > 0 {
		r.add(MemoryPeak, "MB", float64(r.peakMemoryBytes)/1e6)
	}
	if r.config.wants(MemoryAfter) {
		<-time.After(r.config.idleTime())
		if bytes, ok := r.local.Memory(); ok {
			r.add(MemoryAfter, "MB", float64(bytes)/1e6)
		}
	}
	return nil
}

// measureMillion loads a million orders, and runs the workloads that depend on the size of the
// database.
func (r *databaseRound) measureMillion() error {
	count := uint64(1_000_000)
	if r.config.Short {
		count = 50_000
	}
	rate, err := r.load(1, count)
	if err != nil {
		return fmt.Errorf("%s: %w", HTTPBulk1M, err)
	}
	r.add(HTTPBulk1M, "1/s", rate)
	if err := r.measureDisk(); err != nil {
		return err
	}
	if r.config.wants(HTTPGet1M) {
		rate, err := r.measureRate(32, 1, r.newGetStep)
		if err != nil {
			return fmt.Errorf("%s: %w", HTTPGet1M, err)
		}
		r.add(HTTPGet1M, "1/s", rate)
	}
	if r.local != nil && r.config.wants(Restart) {
		took, err := r.local.Restart()
		if err != nil {
			return fmt.Errorf("%s: %w", Restart, err)
		}
		r.add(Restart, "ms", milliseconds(took))
	}
	return r.measureMillionIndexes()
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func firstError(errs []error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}
