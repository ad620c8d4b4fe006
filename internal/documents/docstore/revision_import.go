package docstore

import (
	"bytes"
	"encoding/binary"
	"time"

	"github.com/rookerydb/rookery/internal/storage/table"
)

// This file contains the steps of RestoreRevision that merge an imported history with a stored one.

// hasEqualRevision reports whether the imported revision is stored under another change vector. That
// is the case if it was the current version during an earlier import.
func (w *write) hasEqualRevision(in *RestoredRevision) bool {
	scanned := 0
	for d, err := range w.store.Revisions(w.tx, w.id) {
		if err != nil {
			w.err = err
			return false
		}
		if scanned++; d.LastModified.Before(in.At) || scanned > duplicateScanMax {
			return false
		}
		isSameVersion := d.LastModified.Equal(in.At) && d.Flags&DeleteRevision == in.Flags&DeleteRevision
		if isSameVersion && bytes.Equal(d.Data, w.input.data) && haveSameLists(&d.Extensions, &in.Extensions) {
			return true
		}
	}
	return false
}

func haveSameLists(a, b *Extensions) bool {
	return bytes.Equal(a.Attachments, b.Attachments) && bytes.Equal(a.Counters, b.Counters) &&
		bytes.Equal(a.TimeSeries, b.TimeSeries)
}

// applyRetentionByTime prepares a full history for an imported revision from the given time, and
// reports whether to store that revision. isPast is false for the revision of the current version,
// which is always stored.
//
// Without peers, purgeRevisions removes the revisions that were stored first, so an old dump would
// displace newer ones. This step removes the earliest revision instead, which may be the imported one.
func (w *write) applyRetentionByTime(at time.Time, isPast bool) (shouldStore bool) {
	if w.err != nil || !w.wouldPurgeNewerRevision(at) {
		return w.err == nil
	}
	earliest, _, err := w.earliestRevision()
	switch w.err = err; {
	case err != nil:
	case revisionTicks(&earliest) <= timeToTicks(at):
		w.removeRevision(&earliest)
	case isPast:
		return false
	}
	return w.err == nil
}

// wouldPurgeNewerRevision reports whether a revision from the given time exceeds the limits of the
// policy, and the next revision to be purged is newer.
func (w *write) wouldPurgeNewerRevision(at time.Time) bool {
	p := w.store.revisionPolicy(w.collectionKey)
	if w.store.hasPeers() || p == nil || p.Keep == nil || p.KeepAge > 0 && at.After(w.store.now().Add(-p.KeepAge)) {
		return false
	}
	count, err := w.store.RevisionCount(w.tx, w.id)
	if w.err = err; err != nil || count < *p.Keep {
		return false
	}
	first, found, err := w.oldestRevision()
	w.err = err
	return found && timeToTicks(at) < revisionTicks(&first)
}

func revisionTicks(row *table.Row) int64 { return int64(binary.BigEndian.Uint64(row.Field(fieldTime))) }
