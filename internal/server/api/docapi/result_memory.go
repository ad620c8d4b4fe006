package docapi

import (
	"bytes"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// reserveResults reserves memory for the results of a write: those of operations on counters, and the
// response if that cannot be streamed.
func reserveResults(r *web.Request, commands []database.Command) (err error) {
	var results int64
	var changes []*database.ChangeCounters
	hasLists := false
	for _, cmd := range commands {
		if c, ok := cmd.(*database.ChangeCounters); ok {
			changes = append(changes, c)
			results += int64(len(c.Ops))
			for i := range c.Ops {
				hasLists = hasLists || c.Ops[i].Kind == counter.GetAll
			}
		}
	}
	if hasLists {
		err = r.View(func(tx *storage.ReadTx) error {
			results += estimateListedCounters(tx, r.DB, changes)
			return nil
		})
	}
	if err == nil && (r.AwaitsMajority || r.Header[web.WriteIDHeader] != nil) {
		err = r.Reserve((results + int64(len(commands))) * heldResultBytes)
	}
	if err != nil {
		return err
	}
	minBytes := results*counterResultBytesMin + estimateDistinctCounters(changes)*distinctCounterBytesMin
	return r.ReserveEstimate(minBytes, results*counterResultBytes)
}

// estimateDistinctCounters returns about how many different counters each of changes names, in total.
// It counts their hashes in a bitmap with a byte for each operation, and is up to 6% too low.
func estimateDistinctCounters(changes []*database.ChangeCounters) (distinct int64) {
	var bitmap []byte
	for _, c := range changes {
		bitmap = append(bitmap[:0], make([]byte, len(c.Ops))...)
		for i := range c.Ops {
			bit := xxh3.HashString(c.Ops[i].Name) % (8 * uint64(len(bitmap)))
			if mask := byte(1) << (bit % 8); bitmap[bit/8]&mask == 0 {
				bitmap[bit/8] |= mask
				distinct++
			}
		}
	}
	return distinct
}

// estimateListedCounters returns about how many counters the GetAll operations of changes return.
func estimateListedCounters(tx *storage.ReadTx, db *database.DB, changes []*database.ChangeCounters) (listed int64) {
	countByID := map[string]int64{}
	for _, c := range changes {
		id := strings.ToLower(c.ID)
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
