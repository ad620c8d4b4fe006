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
	batchCount = 100 // orders in a transaction of batch/100 and patch/100
	knownCount = 64  // orders whose newest state a client of get/304 has
)

// databaseRound is one pass over the workloads on one database.
type databaseRound struct {
	config     *Config
	results    *results
	db         Database
	local      Local         // the same, if the benchmark started its server; or nil
	loaded     uint64        // orders 0 to loaded-1 are stored, and read by the workloads
	next       atomic.Uint64 // the next new order
	putsMost   float64       // the highest rate of puts that was seen
	memoryMost int64
}

// on opens a database, runs its workloads, and closes it.
func (r *databaseRound) on(open func() (Database, error), run func(*databaseRound) error) (err error) {
	if r.db, err = open(); err != nil {
		return err
	}
	defer func() {
		if closed := r.db.Close(); err == nil {
			err = closed
		}
	}()
	r.local, _ = r.db.(Local)
	return run(r)
}

// run runs the workloads on some orders.
func (r *databaseRound) run() error {
	for _, step := range []func() error{r.idle, r.bulk, r.requests, r.half, r.memory, r.patchAll, r.indexes} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// add records a figure if its workload was asked for.
func (r *databaseRound) add(name, unit string, value float64) {
	if r.config.wants(name) {
		r.results.add(name, unit, value)
	}
}

// idle measures the server as it is before anybody asked anything.
func (r *databaseRound) idle() error {
	if r.local == nil {
		return nil
	}
	r.add(ServerStart, "ms", milliseconds(r.local.Started()))
	if bytes, ok := r.local.Memory(); ok {
		r.add(MemoryIdle, "MB", float64(bytes)/1e6)
	}
	return nil
}

// bulk fills the database, as every other workload needs it full.
func (r *databaseRound) bulk() error {
	count := uint64(100_000)
	if r.config.Short {
		count = 10_000
	}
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

// load stores count new orders, a part of them by each client, and returns how many a second.
func (r *databaseRound) load(clients int, count uint64) (float64, error) {
	part := count / uint64(clients)
	first := r.next.Load()
	var took time.Duration
	err := r.with(clients, func(conns []Conn) error {
		var all sync.WaitGroup
		failures := make([]error, clients)
		began := time.Now()
		for g, c := range conns {
			all.Go(func() { failures[g] = c.Load(first+uint64(g)*part, part) })
		}
		all.Wait()
		err := cmp.Or(firstError(failures), r.settle())
		took = time.Since(began)
		return err
	})
	r.loaded = first + part*uint64(clients)
	r.next.Store(r.loaded)
	return float64(r.loaded-first) / took.Seconds(), err
}

func (r *databaseRound) disk() error {
	if r.local == nil || !r.config.wants(ServerDisk) {
		return nil
	}
	bytes, err := r.local.Disk()
	if err != nil {
		return err
	}
	r.add(ServerDisk, "MB", float64(bytes)/1e6)
	return nil
}

// requests measures clients that ask again as soon as they have their answer.
func (r *databaseRound) requests() error {
	for _, w := range []struct {
		name    string
		clients int
		ops     int // orders in one request
		newStep func(c Conn, g int) func() error
	}{
		{HTTPGet1, 1, 1, r.newGet},
		{HTTPGet32, 32, 1, r.newGet},
		{HTTPGet304, 32, 1, r.newGetAgain},
		{HTTPPut1, 1, 1, r.newPut},
		{HTTPPut32, 32, 1, r.newPut},
		{HTTPPut128, 128, 1, r.newPut},
		{HTTPBatch100, 1, batchCount, r.newBatch},
		{HTTPPatch100, 1, batchCount, r.newPatch},
	} {
		if !r.config.wants(w.name) {
			continue
		}
		rate, err := r.rate(w.clients, w.ops, w.newStep)
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		r.add(w.name, "1/s", rate)
		if w.name == HTTPPut32 || w.name == HTTPPut128 {
			r.putsMost = max(r.putsMost, rate)
		}
	}
	return nil
}

// rate returns the orders a second of so many clients, each with a connection of its own.
func (r *databaseRound) rate(clients, ops int, newStep func(c Conn, g int) func() error) (rate float64, err error) {
	err = r.with(clients, func(conns []Conn) (err error) {
		rate, err = measure(r.config, clients, func(g int) (func() error, int) { return newStep(conns[g], g), ops }, nil)
		return err
	})
	return rate, err
}

// with calls do with so many connections, looks at the server's memory while they are still open, and closes them.
func (r *databaseRound) with(clients int, do func(conns []Conn) error) error {
	if err := r.settle(); err != nil {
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
	if err := do(conns); err != nil {
		return err
	}
	if r.local != nil && r.config.wants(MemoryMost) {
		bytes, _ := r.local.Memory()
		r.memoryMost = max(r.memoryMost, bytes)
	}
	return nil
}

func (r *databaseRound) settle() error {
	if db, ok := r.db.(Followed); ok {
		return db.Settle()
	}
	return nil
}

// revised measures puts of which each makes a revision, too.
func (r *databaseRound) revised() error {
	db, ok := r.db.(Revising)
	if !ok {
		return nil
	}
	if err := db.KeepRevisions(); err != nil {
		return fmt.Errorf("%s: %w", HTTPPutRevised, err)
	}
	rate, err := r.rate(32, 1, r.newPut)
	if err != nil {
		return fmt.Errorf("%s: %w", HTTPPutRevised, err)
	}
	r.add(HTTPPutRevised, "1/s", rate)
	return nil
}

// newGet returns a step that reads a random stored order.
func (r *databaseRound) newGet(c Conn, g int) func() error {
	chance := rand.New(rand.NewPCG(seed, uint64(g)))
	return func() error { return c.Get(chance.Uint64N(r.loaded)) }
}

// newGetAgain returns a step that asks for one of a few orders; after the first time, the client has each of them.
func (r *databaseRound) newGetAgain(c Conn, g int) func() error {
	chance := rand.New(rand.NewPCG(seed, uint64(g)))
	known := make([]uint64, knownCount)
	for i := range known {
		known[i] = chance.Uint64N(r.loaded)
	}
	return func() error { return c.GetAgain(known[chance.IntN(knownCount)]) }
}

// newPut returns a step that stores one new order.
func (r *databaseRound) newPut(c Conn, _ int) func() error {
	return func() error { return c.Put(r.next.Add(1) - 1) }
}

// newBatch returns a step that stores some new orders together.
func (r *databaseRound) newBatch(c Conn, _ int) func() error {
	return func() error { return c.Batch(r.next.Add(batchCount)-batchCount, batchCount) }
}

// newPatch returns a step that changes some stored orders together.
func (r *databaseRound) newPatch(c Conn, g int) func() error {
	chance := rand.New(rand.NewPCG(seed, uint64(g)))
	orders := make([]uint64, batchCount)
	return func() error {
		from := chance.Uint64N(r.loaded)
		for i := range orders { // far from each other, and none of them twice
			orders[i] = (from + uint64(i)*(r.loaded/batchCount)) % r.loaded
		}
		return c.Patch(orders)
	}
}

// memory measures what the server holds after all that, when its clients have gone and it had time to give back.
func (r *databaseRound) memory() error {
	if r.local == nil || !r.config.wants(MemoryMost, MemoryAfter) {
		return nil
	}
	if r.memoryMost > 0 {
		r.add(MemoryMost, "MB", float64(r.memoryMost)/1e6)
	}
	if r.config.wants(MemoryAfter) {
		<-time.After(r.config.rest())
		if bytes, ok := r.local.Memory(); ok {
			r.add(MemoryAfter, "MB", float64(bytes)/1e6)
		}
	}
	return nil
}

// million runs the workloads on a million orders, and measures what depends on their number.
func (r *databaseRound) million() error {
	count := uint64(1_000_000)
	if r.config.Short {
		count = 50_000
	}
	rate, err := r.load(1, count)
	if err != nil {
		return fmt.Errorf("%s: %w", HTTPBulk1M, err)
	}
	r.add(HTTPBulk1M, "1/s", rate)
	if err := r.disk(); err != nil {
		return err
	}
	if r.config.wants(HTTPGet1M) {
		rate, err := r.rate(32, 1, r.newGet)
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
	return r.millionIndexed()
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func firstError(all []error) error {
	for _, err := range all {
		if err != nil {
			return err
		}
	}
	return nil
}
