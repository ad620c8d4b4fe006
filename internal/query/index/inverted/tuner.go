package inverted

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/storage"
)

// A Tuner chooses the compounds of one index from its searches. It creates a compound once the
// searches that lacked it have cost about as much as a scan of the index. It drops a compound once
// half of the rows have changed without any search using it, because maintaining it has then cost
// more than building it again would. It chooses columns in the same way (column_cache.go).
//
// Readers report to a Tuner concurrently. Its exported methods belong to the goroutine that
// writes the index.
type Tuner struct {
	notify  func()
	eager   bool         // for tests: create every compound at the first search
	changes atomic.Int64 // rows changed so far

	declared [][]string // see Declare

	columnMemory   *memory.Account
	columns        atomic.Pointer[columnSet] // nil if there are none
	changedColumns *columnSet                // the columns of the open transaction, if it has changed a bucket

	// mu guards the fields below. A search skips its report rather than wait for mu.
	mu            sync.Mutex
	searches      int64 // searches reported so far
	lastUse       map[compoundID]tunerTime
	demands       map[compoundID]*demand
	columnDemands map[uint16]*demand // by field number
}

// tunerTime is a logical time: the values of the Tuner's counters.
type tunerTime struct{ searches, changes int64 }

// A demand sums up the searches that a missing compound or column would have served.
type demand struct {
	since    tunerTime
	searches int
	cost     int64 // in scanned terms
	isDue    bool  // it should be created
}

// NewTuner returns a Tuner that calls notify when a search has given it work. notify must not block.
// The caller must call DropColumns at the end, to return their memory to columnMemory.
func NewTuner(notify func(), columnMemory *memory.Account) *Tuner {
	return &Tuner{
		notify: notify, columnMemory: columnMemory,
		lastUse: map[compoundID]tunerTime{}, demands: map[compoundID]*demand{}, columnDemands: map[uint16]*demand{},
	}
}

// UseTuner makes r search with compounds and columns, and report to t.
func (r *Reader) UseTuner(t *Tuner) {
	if t.eager || r.RowCount() >= compoundRowsMin {
		r.tuner, r.columns = t, t.columnsAt(r.tx.SnapshotNo())
	}
}

// UseTuner makes w report the rows that it changes to t.
func (w *Writer) UseTuner(t *Tuner) {
	if w.tuner = t; t != nil {
		t.dropUncommittedColumns() // A new Writer follows a failed transaction.
	}
}

func (t *Tuner) tickLocked() tunerTime {
	t.searches++
	return tunerTime{t.searches, t.changes.Load()}
}

// isExpired reports whether half of the rows have changed since the given time.
func (t *Tuner) isExpired(since tunerTime, rows int) bool {
	return t.changes.Load()-since.changes > int64(rows/2)
}

func (t *Tuner) recordUse(id compoundID) {
	if t.mu.TryLock() {
		t.lastUse[id] = t.tickLocked()
		t.mu.Unlock()
	}
}

// recordDemand records what a search of an index with the given number of rows would have saved
// with a compound.
func (t *Tuner) recordDemand(id compoundID, cost, rows int) { addDemand(t, t.demands, id, cost, rows) }

// recordColumnDemand is like recordDemand, for the column of f.
func (t *Tuner) recordColumnDemand(f *Field, cost, rows int) {
	addDemand(t, t.columnDemands, f.number, cost, rows)
}

func addDemand[ID comparable](t *Tuner, demands map[ID]*demand, id ID, cost, rows int) {
	if cost < demandCostMin && !t.eager || !t.mu.TryLock() {
		return
	}
	d := demands[id]
	if d == nil || t.isExpired(d.since, rows) {
		if len(demands) >= demandsMax {
			clear(demands)
		}
		d = &demand{since: t.tickLocked()}
		demands[id] = d
	}
	d.searches++
	d.cost += int64(cost)
	isDue := t.eager || d.searches >= demandSearchesMin && d.cost >= int64(rows)
	d.isDue = isDue
	t.mu.Unlock()
	if isDue {
		t.notify()
	}
}

// CompoundLimits returns how many compounds Declare uses, and how many fields of each.
func CompoundLimits() (compounds, fields int) { return compoundsMax, compoundFieldsMax }

// Declare makes t keep a compound for each list of field names, whose last is the sort field. It does so once the
// index is large enough, and has all of these fields.
func (t *Tuner) Declare(compounds [][]string) { t.declared = compounds }

// declaredIDs returns the declared compounds that the index in tx can have.
func (t *Tuner) declaredIDs(tx storage.Tx) (ids []compoundID, err error) {
	if len(t.declared) == 0 {
		return nil, nil
	}
	r, err := NewReader(tx)
	if err != nil || r.RowCount() < compoundRowsMin {
		return nil, err
	}
	p := planner{searcher: &searcher{Reader: r}}
	for _, names := range t.declared[:min(len(t.declared), compoundsMax)] {
		last := len(names) - 1
		var fields []*Field
		for _, name := range names[:min(last, compoundFieldsMax-1)] {
			fields = append(fields, p.plainField(name))
		}
		sortField := p.plainField(names[last])
		if sortField == nil || slices.Contains(fields, nil) {
			continue
		}
		slices.SortFunc(fields, func(a, b *Field) int { return cmp.Compare(a.number, b.number) })
		var id compoundID
		for _, f := range slices.Compact(fields) {
			id = id.with(f)
		}
		ids = append(ids, id.with(sortField))
	}
	return ids, nil
}

// HasWork reports whether Step would change the index in tx.
func (t *Tuner) HasWork(tx storage.Tx) (bool, error) {
	drop, build, err := t.nextStep(tx)
	return drop != nil || build != nil, err
}

// Step adds up to rowsMax rows to a new compound, or deletes as many keys of a dropped one. It reads
// the rows from source, which must have the same rows as tx. A read transaction is the fastest.
func (t *Tuner) Step(tx *storage.WriteTx, source storage.Tx, rowsMax int) error {
	drop, build, err := t.nextStep(tx)
	switch {
	case drop != nil:
		return drop.id.deleteKeys(tx, rowsMax)
	case build != nil:
		t.mu.Lock()
		t.lastUse[build.id] = t.tickLocked()
		t.mu.Unlock()
		return build.backfill(tx, source, rowsMax)
	}
	return err
}

// nextStep returns a compound to drop, or one to build, or neither.
func (t *Tuner) nextStep(tx storage.Tx) (drop, build *compound, err error) {
	compounds, err := loadCompounds(tx)
	if err != nil {
		return nil, nil, err
	}
	declared, err := t.declaredIDs(tx)
	if err != nil {
		return nil, nil, err
	}
	rows, _ := tx.Tree(rowsName)
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.tickLocked()
	for _, id := range declared { // They are always in demand, and the most recently used.
		t.lastUse[id], t.demands[id] = now, &demand{since: now, isDue: true}
	}
	for i, c := range compounds {
		delete(t.demands, c.id)
		switch {
		case c.isDropped(), t.isExpired(t.lastUse[c.id], int(rows.Entries())):
			delete(t.lastUse, c.id)
			return &compounds[i], nil, nil
		case !c.isComplete():
			return nil, &compounds[i], nil
		}
	}
	var due []compoundID
	for id, d := range t.demands {
		if d.isDue {
			due = append(due, id)
		}
	}
	slices.Sort(due)
	for _, id := range due {
		if len(compounds) < compoundsMax {
			return nil, &compound{id: id, resumeAt: make([]byte, rowNumberBytes+1)}, nil
		}
		oldest := slices.MinFunc(compounds, func(a, b compound) int {
			return cmp.Compare(t.lastUse[a.id].searches, t.lastUse[b.id].searches)
		})
		if t.lastUse[oldest.id].searches < t.demands[id].since.searches {
			delete(t.lastUse, oldest.id)
			return &oldest, nil, nil
		}
		delete(t.demands, id) // All compounds were used while this demand grew.
	}
	return nil, nil, nil
}
