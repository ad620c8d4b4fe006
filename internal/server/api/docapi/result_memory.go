package docapi

import (
	"bytes"
	"iter"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// reserveResults reserves memory for the results of a write: those of operations on counters, and the
// response if that cannot be streamed. If oncePerCounter is true, the response has one result for each
// counter of a command, and not one for each operation.
func reserveResults(r *web.Request, commands []database.Command, oncePerCounter bool) (err error) {
	var operations, resultBytes, listed, missing int64
	var changes []*database.ChangeCounters
	hasLists := false
	for _, cmd := range commands {
		if c, ok := cmd.(*database.ChangeCounters); ok {
			changes = append(changes, c)
			operations += int64(len(c.Ops))
			for i := range c.Ops {
				hasLists = hasLists || c.Ops[i].Kind == counter.GetAll
				resultBytes += counterOpBytesMin(&c.Ops[i])
			}
		}
	}
	if isLarge := operations > keptDocumentsMax; hasLists || isLarge {
		err = r.View(func(tx *storage.ReadTx) error {
			if hasLists {
				listed = estimateListedCounters(tx, r.DB, changes)
			}
			if isLarge {
				for op := range missingCounterOps(tx, r.DB, changes, operations) {
					missing++
					resultBytes -= counterOpBytesMin(op) - missingCounterBytes
				}
			}
			return nil
		})
	}
	distinct := min(estimateDistinctCounters(changes), operations-missing)
	if err == nil && (r.AwaitsMajority || r.Header[web.WriteIDHeader] != nil) {
		held := operations - missing
		if oncePerCounter {
			held = distinct
		}
		err = r.Reserve((held + listed + int64(len(commands))) * heldResultBytes)
	}
	if err != nil {
		return err
	}
	minBytes := resultBytes + listed*(counterResultBytesMin+counterPartsBytesMin) + distinct*distinctCounterBytesMin
	return r.ReserveEstimate(minBytes, (operations+listed)*counterResultBytes)
}

// counterOpBytesMin returns the least memory of the result of op, if its counter exists.
func counterOpBytesMin(op *counter.Op) int64 {
	n := int64(counterResultBytesMin)
	if op.Kind == counter.Get {
		n = counterReadBytesMin
	}
	if !op.OmitsParts {
		n += counterPartsBytesMin
	}
	return n
}

// nameFilter is a Bloom filter with one hash function. With a byte for each name, up to 12% of the
// names that it lacks appear to be in it.
type nameFilter []byte

func (f nameFilter) locate(name string) (cell *byte, mask byte) {
	bit := xxh3.HashString(unicode15.ToLower(name)) % (8 * uint64(len(f)))
	return &f[bit/8], 1 << (bit % 8)
}

func (f nameFilter) mayContain(name string) bool {
	cell, mask := f.locate(name)
	return *cell&mask != 0
}

// add reports whether name is certainly new.
func (f nameFilter) add(name string) bool {
	cell, mask := f.locate(name)
	isNew := *cell&mask == 0
	*cell |= mask
	return isNew
}

// estimateDistinctCounters returns about how many different counters each of changes names, in total.
// It is up to 6% too low.
func estimateDistinctCounters(changes []*database.ChangeCounters) (distinct int64) {
	var seen nameFilter
	for _, c := range changes {
		seen = append(seen[:0], make(nameFilter, len(c.Ops))...)
		for i := range c.Ops {
			if seen.add(c.Ops[i].Name) {
				distinct++
			}
		}
	}
	return distinct
}

// missingCounterOps yields the operations of changes that read or delete a counter that is neither
// stored nor created by an earlier operation. It may overlook some.
func missingCounterOps(tx *storage.ReadTx, db *database.DB, changes []*database.ChangeCounters, operations int64) iter.Seq[*counter.Op] {
	return func(yield func(*counter.Op) bool) {
		mayExist := make(nameFilter, operations)
		for _, c := range changes {
			for i := range c.Ops {
				op := &c.Ops[i]
				if op.Kind == counter.GetAll || mayExist.mayContain(op.Name) {
					continue
				}
				exists := op.Kind != counter.Get && op.Kind != counter.Delete
				if !exists {
					_, exists, _ = db.Store().Counter(tx, c.ID, op.Name) // The write reports any error.
					tx.ReleasePages()
				}
				if exists {
					mayExist.add(op.Name)
				} else if !yield(op) {
					return
				}
			}
		}
	}
}

// estimateListedCounters returns about how many counters the GetAll operations of changes return.
func estimateListedCounters(tx *storage.ReadTx, db *database.DB, changes []*database.ChangeCounters) (listed int64) {
	countByID := map[string]int64{}
	for _, c := range changes {
		id := unicode15.ToLower(c.ID)
		count, ok := countByID[id]
		if !ok {
			doc, _, _ := db.Store().GetWithoutBody(tx, c.ID) // The write reports any error.
			count = int64(bytes.Count(doc.Extensions.Counters, []byte(`","`)))
			tx.ReleasePages()
		}
		for i := range c.Ops {
			if c.Ops[i].Kind == counter.GetAll {
				listed += count
			} else {
				count++
			}
		}
		countByID[id] = count
	}
	return listed
}
