package feed

import (
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
)

// Lag measures the rows that a task has not handled yet, including rows that it will filter out.
type Lag struct {
	// Documents is the number of pending rows. It includes deletes, revisions and extension rows if
	// the source reads them.
	Documents int64
	AtLeast   bool      // counting stopped early, so Documents is a lower bound
	Oldest    time.Time // modification time of the next pending document; zero if there is none
}

// MeasureLag returns the lag of the position in text. It works on any replica and takes at most a
// few milliseconds: it examines only the first lagRowsMax pending rows, and then counts all later
// documents and deletes without checking whether they are handled. It returns the same errors as
// Open.
//
// The result is a lower bound (Lag.AtLeast) if there are too many handled rows to skip, if the
// count of later rows reaches its limit, or if a long backlog may include extension rows, which
// that count omits.
func MeasureLag(db *database.DB, source Source, text string) (lag Lag, err error) {
	p, err := decode(text)
	if err != nil {
		return lag, err
	}
	err = db.View(func(tx *storage.ReadTx) error {
		tx.SkipLargeRowChecks()
		store := db.Store()
		bookmark, closedEtag, err := p.resumeEtags(tx, store, source)
		if err != nil {
			return err
		}
		var vectorParser parser
		skipped := 0
		pins := storage.NewScanPins(tx)
		for step, err := range source.steps(tx, store, max(bookmark, closedEtag)) {
			pending := false
			if err == nil {
				_, pending, err = p.isPending(source, step, &vectorParser)
			}
			if err != nil {
				return err
			}
			if !pending {
				if skipped++; skipped == 4*scanRowsMax || pins.Full() {
					lag.AtLeast = true
					return nil
				}
				continue
			}
			if lag.Documents++; lag.Oldest.IsZero() && step.extension == nil {
				lag.Oldest = step.doc.Time()
			}
			if lag.Documents == lagRowsMax || pins.Full() {
				rest, err := source.count(tx, store, step.etag)
				lag.Documents, lag.AtLeast = lag.Documents+rest, !source.isAll() && rest >= lagDocumentsMax || source.hasExtensions()
				return err
			}
		}
		return nil
	})
	return lag, err
}
