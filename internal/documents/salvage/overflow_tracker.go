package salvage

import (
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// overflowTracker matches the overflow runs that data pages refer to with the runs that the scan
// finds, in order to report lost values.
type overflowTracker struct {
	referenced map[page.No]page.No // maps a run that was not found yet to the data page that refers to it
	// runs that were found, but have no reference yet
	found map[page.No]bool
	ids   map[page.No]string // unverified document IDs in damaged runs
}

func newOverflowTracker() *overflowTracker {
	return &overflowTracker{referenced: map[page.No]page.No{}, found: map[page.No]bool{}, ids: map[page.No]string{}}
}

// addReference records that dataPage refers to a run.
func (t *overflowTracker) addReference(run, dataPage page.No) {
	if t.found[run] {
		delete(t.found, run) // the run is matched, and needs no more memory
		return
	}
	t.referenced[run] = dataPage
}

// addRun records a valid run that holds a row.
func (t *overflowTracker) addRun(run page.No) {
	if _, isReferenced := t.referenced[run]; isReferenced {
		delete(t.referenced, run)
		return
	}
	t.found[run] = true
}

// addDamaged records the unverified ID in a damaged run.
func (t *overflowTracker) addDamaged(run page.No, id string) { t.ids[run] = id }

// reportMissing reports each value whose run is damaged or missing.
func (t *overflowTracker) reportMissing(r *Report) {
	for _, run := range slices.Sorted(maps.Keys(t.referenced)) {
		r.addDamagedValue(ValueDamage{ID: t.ids[run], Page: run, Reason: "the pages of the value are damaged"})
		delete(t.ids, run)
	}
	for _, run := range slices.Sorted(maps.Keys(t.ids)) {
		r.addDamagedValue(ValueDamage{ID: t.ids[run], Page: run, Reason: "the pages of the value are damaged, and no row refers to it"})
	}
}
