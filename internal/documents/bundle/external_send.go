package bundle

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// A change travels between database groups with its version and the groups that are known to hold
// it (changevector.HolderTag). This file prepares outgoing changes; external_receive.go stores
// incoming ones.

// ExternalKinds is the set of kinds that are replicated to other groups.
const ExternalKinds = ReplicatedKinds &^ (1 << Receipts)

// rowDocumentID returns the ID of the document that a row belongs to. Counter and time series rows
// have the ID only in lower case; other rows have it in its stored casing.
func rowDocumentID(kind Kind, r *row.Row) string {
	switch kind {
	case Counters:
		return string(bytes.TrimSuffix(r.Field(countrow.FieldDocument), []byte{0}))
	case TimeSeries, DeletedRanges:
		id, _, _ := seriesrow.SplitSeriesKey(r.Field(seriesrow.FieldSeriesKey))
		return id
	default:
		return string(r.Field(docrow.FieldID))
	}
}

// Ticks returns the time of the change, in units of 100 ns since 1970. ok is false for counters and
// time series, whose rows store no time.
func (c *Change) Ticks() (ticks int64, ok bool) {
	if c.Kind.isExtensionRow() {
		return 0, false
	}
	return int64(binary.BigEndian.Uint64(c.Row.Field(docrow.FieldTime))), true
}

// IsDelete reports whether the change is a delete: a deletion marker, or a revision or conflicting
// version that records the delete of its document.
func (c *Change) IsDelete() bool {
	switch c.Kind {
	case Revisions:
		return docrow.HasAnyFlag(c.Row.Field(docrow.FieldFlags), docrow.DeleteRevision)
	case Conflicts:
		return len(c.Row.Field(docrow.FieldData)) == 0
	default:
		return c.Kind == Tombstones || c.Kind == DeletedRanges || c.Kind == RemovedRevisions
	}
}

// StaysInCluster reports whether the change must not be sent to other groups, because it is the
// output of an index, comes from a retention policy, or belongs to a collection in which this
// cluster's tasks keep their state (see docpolicy.IsBookkeeping).
func (c *Change) StaysInCluster() bool {
	if c.Kind.isExtensionRow() {
		return c.IsExpiredRange()
	}
	return docpolicy.IsBookkeeping(string(c.Row.Field(docrow.FieldCollection))) ||
		docrow.HasAnyFlag(c.Row.Field(docrow.FieldFlags), docrow.FromIndex) || c.isRetentionRecord()
}

func (c *Change) isRetentionRecord() bool {
	return c.Kind == RemovedRevisions && revision.IsRetentionRecord(&c.Row)
}

// ContentHashes returns the hashes of the contents attached to a document.
func (s *Store) ContentHashes(tx storage.Tx, id string) (map[blob.Hash]bool, error) {
	hashes := map[blob.Hash]bool{}
	for a, err := range s.attachments.All(tx, foldID(id)) {
		if err != nil {
			return nil, err
		}
		hashes[a.Hash] = true
	}
	return hashes, nil
}

// isExtensionRow reports whether k is a kind of counter or time series row. Such rows are
// replicated in their stored form and merged on arrival.
func (k Kind) isExtensionRow() bool { return k == Counters || k == TimeSeries || k == DeletedRanges }

// versionFingerprint returns the value that identifies a version in a holder entry; see
// changevector.Fingerprint. r is used only for counter and time series rows, whose version alone
// does not determine their content.
func versionFingerprint(version changevector.Vector, kind Kind, r *row.Row) int64 {
	switch kind {
	case Counters:
		return changevector.Fingerprint(version, r.Field(countrow.FieldCounters))
	case TimeSeries:
		return changevector.Fingerprint(version, r.Field(seriesrow.FieldKey), r.Field(seriesrow.FieldData))
	case DeletedRanges:
		return changevector.Fingerprint(version, r.Field(seriesrow.FieldFrom), r.Field(seriesrow.FieldTo))
	default:
		return changevector.Fingerprint(version)
	}
}

// matchingHolders returns up to holdersMax holder entries of v that have the given fingerprint. A
// holder entry stores the fingerprint in place of an etag.
func matchingHolders(v changevector.Vector, fingerprint int64) changevector.Vector {
	holders := slices.DeleteFunc(slices.Clone(v), func(e changevector.Entry) bool { return e.Tag != changevector.HolderTag || e.Etag != fingerprint })
	return holders[:min(len(holders), holdersMax)]
}

// replaceRowVector returns a copy of a counter or time series row with its change vector replaced.
func replaceRowVector(kind Kind, r *row.Row, vector string) []byte {
	fields := make([][]byte, r.Fields())
	for i := range fields {
		fields[i] = r.Field(i)
	}
	switch kind {
	case Counters:
		fields[countrow.FieldVector] = []byte(vector)
	case TimeSeries:
		fields[seriesrow.FieldVector] = []byte(vector)
	default:
		fields[seriesrow.FieldDeletedVector] = []byte(vector)
	}
	return row.Append(nil, r.Kind(), fields...)
}

// MakeExternalItem is like MakeItem for a database outside the group. The two ID arguments identify
// the sending and the receiving group in holder entries. The item's change vector consists of the
// change's version and its holders, including the sending group.
//
// ok is false if the other group already has the change, or if the change must stay in this
// cluster: see StaysInCluster. Of a HiLo document, only the document itself is sent, and not its
// tombstone, revisions or other rows.
func (s *Store) MakeExternalItem(tx storage.Tx, c Change, from, to string) (item Item, ok bool, err error) {
	stored, err := changevector.Parse(string(c.VectorText()))
	if err != nil || c.IsExpiredRange() {
		return item, false, err
	}
	writes := stored.Version()
	fingerprint := versionFingerprint(writes, c.Kind, &c.Row)
	holders := matchingHolders(stored, fingerprint)
	if c.Kind == Revisions && c.IsLate() || mutation.Is(mutation.EchoToSourceGroup) {
		holders = nil // a group that holds a version may not have kept a revision of it
	}
	receiverHasIt := slices.ContainsFunc(holders, func(e changevector.Entry) bool { return e.DatabaseID == to })
	if receiverHasIt || c.isRetentionRecord() || len(writes) == 0 || version.IsHiLo(c.DocumentID()) && c.Kind != Documents {
		return item, false, nil
	}
	if item, ok, err = s.MakeItem(tx, c); err != nil || !ok || !c.Kind.isExtensionRow() && docpolicy.IsBookkeeping(item.Collection) {
		return item, false, err
	}
	item.ChangeVector = changevector.Merge(writes, holders).With(changevector.HolderTag, fingerprint, from).String()
	if c.Kind.isExtensionRow() {
		item.Row = replaceRowVector(c.Kind, &c.Row, item.ChangeVector)
	} else if c.Kind == RemovedRevisions {
		item.Row, err = revision.ExternalScope(item.Row)
	}
	// Other groups reject an origin with writes that the version lacks, as a cluster-wide write can have.
	origin, _ := changevector.Parse(item.Origin.Vector)
	item.Origin.Vector = slices.DeleteFunc(origin.Version(), func(e changevector.Entry) bool { return !writes.Includes(e) }).String()
	if err == nil {
		err = s.markCleanup(tx, &c, &item)
	}
	for i := range item.Attachments {
		item.Attachments[i].ChangeVector = versionText(item.Attachments[i].ChangeVector)
	}
	return item, err == nil, err
}

// versionText returns the version part of a change vector, as text. It returns "" for an invalid
// vector.
func versionText(text string) string {
	v, _ := changevector.Parse(text)
	return v.Version().String()
}
