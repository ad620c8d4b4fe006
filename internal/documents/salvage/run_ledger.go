package salvage

import (
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// overflowTracker matches the overflow runs that data pages refer to with the runs that the scan
// finds, in order to report lost values.
type runLedger struct {
	wants map[page.No]page.No // maps a run that was not found yet to the data page that refers to it
	// runs that were found, but have no reference yet
	there map[page.No]bool
	ids   map[page.No]string // unverified document IDs in damaged runs
}

func newRunLedger() *runLedger {
	return &runLedger{wants: map[page.No]page.No{}, there: map[page.No]bool{}, ids: map[page.No]string{}}
}

// addReference records that data page from refers to a run.
func (l *runLedger) wanted(run, from page.No) {
	if l.there[run] {
		delete(l.there, run) // the run is matched, and needs no more memory
		return
	}
	l.wants[run] = from
}

// addRun records a valid run that holds a row.
func (l *runLedger) has(run page.No) {
	if _, wanted := l.wants[run]; wanted {
		delete(l.wants, run)
		return
	}
	l.there[run] = true
}

// addDamaged records the unverified ID in a damaged run.
func (l *runLedger) lost(run page.No, id string) { l.ids[run] = id }

// reportMissing reports each value whose run is damaged or missing.
func (l *runLedger) settle(r *Report) {
	for _, run := range slices.Sorted(maps.Keys(l.wants)) {
		r.damagedValue(ValueDamage{ID: l.ids[run], Page: run, Reason: "the pages of the value are damaged"})
		delete(l.ids, run)
	}
	for _, run := range slices.Sorted(maps.Keys(l.ids)) {
		r.damagedValue(ValueDamage{ID: l.ids[run], Page: run, Reason: "the pages of the value are damaged, and no row leads to it"})
	}
}
