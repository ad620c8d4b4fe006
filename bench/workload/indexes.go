package workload

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"time"
)

// groupQueryRuns is the number of times that the group query (Conn.Group, which counts the orders
// of each company) is timed. The fastest run counts, because the others include unrelated delays.
const groupQueryRuns = 9

// ExtractCompany returns the value of the field Company in the JSON of an order, without quotes.
func ExtractCompany(order []byte) []byte {
	_, rest, _ := bytes.Cut(order, []byte(`"Company":"`))
	company, _, _ := bytes.Cut(rest, []byte(`"`))
	return company
}

// measureIndexes measures queries by field, the group query, and puts while indexes are being
// updated.
func (r *databaseRound) measureIndexes() error {
	db, ok := r.db.(IndexedDatabase)
	if !ok || !r.config.wants(HTTPIndex, HTTPFind1, HTTPFind32, HTTPGroup, HTTPPutIndexed, HTTPFresh) {
		return nil
	}
	if err := r.timeAllOrders(HTTPIndex, func() error { return db.CreateIndex("Company") }); err != nil {
		return err
	}
	for _, w := range []struct {
		name    string
		clients int
	}{{HTTPFind1, 1}, {HTTPFind32, 32}} {
		if !r.config.wants(w.name) {
			continue
		}
		rate, err := r.measureRate(w.clients, 1, r.newFindStep)
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		r.add(w.name, "1/s", rate)
	}
	if err := r.measureGroupQuery(HTTPGroup); err != nil {
		return err
	}
	if !r.config.wants(HTTPPutIndexed, HTTPFresh) {
		return nil
	}
	if err := db.DefineIndex("Freight"); err != nil {
		return fmt.Errorf("define an index: %w", err)
	}
	rate, err := r.measureRate(32, 1, r.newPutStep)
	if err != nil {
		return fmt.Errorf("%s: %w", HTTPPutIndexed, err)
	}
	r.add(HTTPPutIndexed, "1/s", rate)
	began := time.Now()
	if err := db.WaitForIndexes(); err != nil {
		return fmt.Errorf("%s: %w", HTTPFresh, err)
	}
	r.add(HTTPFresh, "ms", milliseconds(time.Since(began)))
	return nil
}

// measureRebuild builds and deletes an index until the builds have taken Config.duration. It runs
// before the puts, so that every subject has the same orders.
func (r *databaseRound) measureRebuild() error {
	db, ok := r.db.(RebuildingDatabase)
	if !ok || !r.config.wants(HTTPRebuild) {
		return nil
	}
	var indexed uint64
	var took time.Duration
	for took < r.config.duration() {
		began := time.Now()
		deleteIndex, err := db.BuildIndex("Company")
		if err != nil {
			return fmt.Errorf("%s: %w", HTTPRebuild, err)
		}
		took += time.Since(began)
		indexed += r.loadedCount
		if err := deleteIndex(); err != nil {
			return fmt.Errorf("%s: delete the index: %w", HTTPRebuild, err)
		}
	}
	r.add(HTTPRebuild, "1/s", float64(indexed)/took.Seconds())
	return nil
}

// measurePatchAll measures one statement that patches all orders. It runs before any index exists,
// so that no indexing is measured.
func (r *databaseRound) measurePatchAll() error {
	db, ok := r.db.(IndexedDatabase)
	if !ok || !r.config.wants(HTTPPatchAll) {
		return nil
	}
	return r.timeAllOrders(HTTPPatchAll, db.PatchAll)
}

// timeAllOrders times work, which processes every order, and records its rate.
func (r *databaseRound) timeAllOrders(name string, work func() error) error {
	if err := r.awaitFollowers(); err != nil {
		return err
	}
	began := time.Now()
	if err := cmp.Or(work(), r.awaitFollowers()); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	r.add(name, "1/s", float64(r.nextOrder.Load())/time.Since(began).Seconds())
	return nil
}

// measureScriptedIndexes measures how fast indexes in C# and JavaScript are built over a million
// orders.
func (r *databaseRound) measureScriptedIndexes() error {
	db, ok := r.db.(ScriptedDatabase)
	if !ok {
		return nil
	}
	for _, w := range []struct {
		name     string
		language Language
	}{{HTTPIndexLINQ, LINQ}, {HTTPIndexJS, JavaScript}} {
		if !r.config.wants(w.name) {
			continue
		}
		if err := r.timeAllOrders(w.name, func() error { return db.DefineScriptedIndex(w.language, "Employee") }); err != nil {
			return err
		}
	}
	return nil
}

// newFindStep returns a step that picks a random order, and queries the orders of its company.
func (r *databaseRound) newFindStep(c Conn, g int) func() error {
	rng := rand.New(rand.NewPCG(seed, uint64(g)))
	return func() error { return c.Find(rng.Uint64N(r.loadedCount)) }
}

// measureGroupQuery measures the latency of the group query. The first run is not timed, since it
// may make the server build an index. The query also runs if only put/indexed is selected, because
// that workload needs this map-reduce index.
func (r *databaseRound) measureGroupQuery(name string) error {
	if !r.config.wants(name, HTTPPutIndexed) {
		return nil
	}
	return r.withConns(1, func(conns []Conn) error {
		best := time.Duration(0)
		for i := range groupQueryRuns + 1 {
			began := time.Now()
			if err := conns[0].Group(); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			if took := time.Since(began); i == 1 || i > 1 && took < best {
				best = took
			}
		}
		r.add(name, "ms", milliseconds(best))
		return nil
	})
}

// measureMillionIndexes measures index builds and the group query on a million orders.
func (r *databaseRound) measureMillionIndexes() error {
	db, ok := r.db.(IndexedDatabase)
	if !ok {
		return nil
	}
	if r.config.wants(HTTPIndex1M) {
		if err := r.timeAllOrders(HTTPIndex1M, func() error { return db.CreateIndex("Company") }); err != nil {
			return err
		}
	}
	if err := r.measureScriptedIndexes(); err != nil {
		return err
	}
	if r.config.wants(HTTPGroup1M) {
		return r.measureGroupQuery(HTTPGroup1M)
	}
	return nil
}
