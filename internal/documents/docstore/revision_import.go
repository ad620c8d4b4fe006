package docstore

import (
	"bytes"
	"encoding/binary"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
)

// This file contains the steps of RestoreRevision and RestoreDelete that merge an imported history
// with a stored one.

// hasEqualRevision reports whether the imported revision is stored under another change vector. That
// is the case if it was the current version during an earlier import.
func (w *write) hasEqualRevision(in *RestoredRevision) bool {
	ticks := timeToTicks(in.At)
	scanned, older := 0, 0
	for row, err := range w.store.lastStoredRevisions(w.tx, w.id, math.MaxInt64) {
		if err != nil {
			w.err = err
			return false
		}
		scanned++
		if revisionTicks(&row) < ticks {
			older++
		}
		if scanned > duplicateScanMax || older > olderDuplicateScanMax {
			return false
		}
		if revisionTicks(&row) != ticks {
			continue
		}
		d, err := w.store.decodeDocument(w.tx, &row, "")
		if err != nil {
			w.err = err
			return false
		}
		isSameKind := d.Flags&DeleteRevision == in.Flags&DeleteRevision
		if isSameKind && bytes.Equal(d.Data, w.input.data) && haveSameLists(&d.Extensions, &in.Extensions) {
			return true
		}
	}
	return false
}

// replaceRemovedVector returns a new change vector for an imported revision that a removal record
// covers, because other replicas would reject that revision. The current version's vector gets a
// new write. That would make a past version a descendant of the versions that replaced it, so a
// past version gets the first alias that no record covers, unless there is none within aliasesMax.
func (w *write) replaceRemovedVector(text []byte, ticks int64) []byte {
	vector, err := changevector.Parse(string(text))
	isCurrent := bytes.Equal(text, w.oldVector)
	for i := 0; i < aliasesMax && !isCurrent && err == nil; i++ {
		vector = vector.Alias()
		alias := vector.AppendText(nil)
		var isRemoved bool
		if isRemoved, err = w.store.isRemoved(w.tx, w.key, alias, ticks); !isRemoved && err == nil {
			return alias
		}
	}
	if w.err = err; err == nil {
		text, w.err = w.store.appendVector(nil, text, w.state.etag+1)
	}
	return text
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
func (w *write) applyRetentionByTime(p *docpolicy.Revisions, at time.Time, isPast bool) (shouldStore bool) {
	if w.store.hasPeers() || p == nil || p.Keep == nil || !w.wouldExceedPolicy(p, timeToTicks(at)) {
		return w.err == nil
	}
	earliest, _, err := w.scanRevisionTimes()
	switch w.err = err; {
	case err != nil:
	case revisionTicks(&earliest) <= timeToTicks(at):
		w.removeRevision(&earliest)
	case isPast:
		return false
	}
	return w.err == nil
}

// wouldExceedPolicy reports whether the document has revisions, and p would not keep all of them
// together with one more from the given time.
func (w *write) wouldExceedPolicy(p *docpolicy.Revisions, ticks int64) bool {
	if w.err != nil || p.Keep == nil && p.KeepAge <= 0 {
		return false
	}
	count, err := w.store.RevisionCount(w.tx, w.id)
	if w.err = err; err != nil || count == 0 || p.Keep != nil && count < *p.Keep {
		return false
	}
	if p.KeepAge <= 0 {
		return true
	}
	oldest, found, err := firstRow(w.purgeCandidates(p))
	if w.err = err; !found {
		return false
	}
	return min(ticks, revisionTicks(&oldest)) < timeToTicks(w.store.now().Add(-p.KeepAge))
}

// hasImportedDeleteRevision reports whether the history of the stored document ends with a delete
// revision that is later than the document, and was stored after it. An import stores such a
// revision before it applies the tombstone.
func (w *write) hasImportedDeleteRevision() bool {
	if w.err != nil || !w.exists {
		return false
	}
	for newest, err := range w.store.Revisions(w.tx, w.id) {
		w.err = err
		isLater := newest.Etag > w.oldEtag && timeToTicks(newest.LastModified) > w.storedTicks()
		return err == nil && newest.Flags&DeleteRevision != 0 && isLater
	}
	return false
}

// lacksRevision reports whether the stored document has no revision, although the policy would keep
// one. It is false if later revisions have displaced that revision.
func (w *write) lacksRevision() bool {
	p := w.collectionPolicy()
	if !p.KeepsAny() || w.isSavedOrRemoved(w.oldVector, currentVersionTicks, putRevisions) {
		return false
	}
	if !w.wouldExceedPolicy(p, w.storedTicks()) {
		return true
	}
	earliest, _, err := w.scanRevisionTimes()
	w.err = err
	return err == nil && revisionTicks(&earliest) <= w.storedTicks()
}

// storedTicks returns the last-modified time of the stored document.
func (w *write) storedTicks() int64 { return int64(binary.BigEndian.Uint64(w.oldTicks[:])) }
