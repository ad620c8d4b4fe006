package bundle

import (
	"errors"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// DueSeries yields the time series, of all documents, that are due for a rollup or trimming under
// the policies in config. It resumes after the given series, or starts at the beginning if that is
// nil. The sequence ends at the first error.
func (s *Store) DueSeries(
	tx storage.Tx, config *timeseries.Configuration, now timeseries.Instant, last *seriesstore.Record,
) iter.Seq2[seriesstore.Record, error] {
	return func(yield func(seriesstore.Record, error) bool) {
		for r, err := range s.series.AllRecords(tx, last) {
			if err != nil || r.IsDue(config.Collection(r.Collection), now) {
				if !yield(r, err) || err != nil {
					return
				}
			}
		}
	}
}

// ApplySeriesPolicies rolls up a time series, that is, aggregates its entries into a coarser rollup
// series. It does the same for that rollup series, and so on, and removes the entries that are past
// their retention. It does at most one transaction's worth of work, and reports whether more
// remains. A series that no longer exists needs no work. The series of a document in conflict are
// skipped until the conflict is resolved.
func (s *Store) ApplySeriesPolicies(
	tx *storage.WriteTx, id, name string, config *timeseries.Configuration, now timeseries.Instant,
) (more bool, err error) {
	doc, ok, err := s.Get(tx, id)
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	// The document was deleted, which removed its series. But a series that was deleted earlier
	// keeps a seriesstore.Record with no entries until its rollups are updated, so drop those
	// records now. Series that still have entries are hidden, and are left unchanged.
	if !ok {
		return false, s.series.DropEmptyRecords(tx, foldID(id))
	}
	update, err := s.prepareUpdate(tx, version.Extension, &doc)
	policies := config.Collection(doc.Collection)
	var edits []listEdit
	for name != "" && !more && err == nil {
		var result seriesstore.PolicyResult
		seriesID := seriesstore.SeriesID{Document: foldID(doc.ID), Name: name}
		result, err = s.series.ApplyPolicy(tx, seriesID, seriesstore.Policy{
			Config: policies, Now: now,
			RecordsRemovals: s.Config().ReplicatesRetention, HasOtherReplicas: s.Config().HasOtherReplicas,
		})
		if result.Rollup.Changed || result.Retention.Changed {
			s.MarkCollectionTouched(doc.Collection)
		}
		if result.Rollup.Created || result.Rollup.Removed {
			edits = append(edits, listEdit{name: result.Rollup.Name, existed: !result.Rollup.Created})
		}
		if result.Retention.Removed {
			edits = append(edits, listEdit{name: name, existed: true})
		}
		if result.Rollup.Changed {
			s.RecordChange(changes.TimeSeries{
				Type: changes.Put, Name: result.Rollup.Name, DocumentID: doc.ID, Collection: doc.Collection, ChangeVector: result.Rollup.Vector,
			})
		}
		rule, _ := policies.Rule(name)
		name, more = rule.Target, result.HasMoreWork
	}
	for i := 0; i < len(edits) && err == nil; i++ {
		edits[i], err = s.seriesEdit(tx, doc.ID, edits[i].name, edits[i].existed)
	}
	if err == nil && len(edits) > 0 {
		_, err = s.updateList(tx, doc.ID, update, seriesList, edits...)
	}
	return more, err
}
