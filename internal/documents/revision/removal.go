package revision

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// If the database has peers, removing a revision leaves a record (docs/internals/adr/0058). The
// record makes the other replicas remove the revision too, and keeps any replica from accepting it
// again from one that has not removed it yet. Like a tombstone, it is purged once it is settled.
//
// An explicit removal has a record for each version, which also reaches other groups. It covers both
// revisions of a pair (see lookup.go). A retention record covers the oldest part of a history, and
// stays in the group, because other groups have their own policies.

// Removal is a removal record.
type Removal struct {
	ID, Collection string
	ChangeVector   string // the change vector of the removal itself
	At             time.Time
	Scope          []byte // the encoded scope, as the row stores it
}

// scope describes the revisions that a record removes.
type scope struct {
	vector []byte // the change vector of the explicitly removed revision; empty for retention
	// Revisions whose writes are in known are covered up to the key upTo by a retention record, and
	// before the time beforeTicks by an explicit one. The latter is for clusters without retention
	// records. A replica there that never received the removed revision has kept an older one, which
	// the removing replica had dropped to make space.
	known       changevector.Vector
	upTo        Key
	beforeTicks int64
}

func (s *scope) isRetention() bool { return len(s.vector) == 0 }

// covers reports whether the record removes a revision, of which it reads only the change vector, the
// time, the key and the flags.
//
// A late revision can have another key on each replica, until all have received the highest one. Only
// its whole key counts, so a replica whose copy stays can restore it on all others.
func (s *scope) covers(r *Revision) bool {
	if !s.isRetention() {
		return changevector.HaveSameWrites(r.Vector, s.vector) || r.Ticks < s.beforeTicks && s.knows(r)
	}
	if r.Key.Compare(s.upTo) <= 0 {
		return s.knows(r)
	}
	return r.Flags&docrow.Late == 0 && s.mayCoverElsewhere(r)
}

// mayCoverElsewhere reports whether the writer of a retention record may have removed r under another
// key. During an upgrade, some replicas assign a revision its key, and others derive one later. The two
// can differ in their first parts; see rebuild.go.
func (s *scope) mayCoverElsewhere(r *Revision) bool {
	return s.isRetention() && r.Key.Ticks <= s.upTo.Ticks && s.knows(r)
}

// knows reports whether all writes of r are in s.known.
func (s *scope) knows(r *Revision) bool {
	return changevector.IncludesWrites(s.known, parseVector(r.Vector))
}

// includes reports whether a retention scope covers every revision that another one does.
func (s *scope) includes(other *scope) bool {
	return other.upTo.Compare(s.upTo) <= 0 && other.upTo.Ticks <= s.upTo.Ticks && changevector.IncludesWrites(s.known, other.known)
}

// IsRetentionRecord reports whether the row of a removal record comes from a retention policy.
func IsRetentionRecord(row *table.Row) bool {
	return bytes.HasPrefix(row.Field(docrow.FieldData), []byte{0})
}

// ExternalScope converts Removal.Scope into the form that is sent to other groups, which covers only
// the explicitly removed revision.
func ExternalScope(encoded []byte) ([]byte, error) {
	s, err := decodeScope(encoded)
	if err != nil {
		return nil, err
	}
	vector, err := changevector.Parse(string(s.vector))
	return appendScope(nil, &scope{vector: vector.Version().AppendText(nil)}), err
}

// DecodeRemoval decodes a row from Store.RemovalRows.
func DecodeRemoval(row *table.Row) (Removal, error) {
	if err := docrow.CheckLengths(removalsTable, row); err != nil {
		return Removal{}, err
	}
	d := docrow.Decode(row)
	return Removal{ID: d.ID, Collection: d.Collection, ChangeVector: d.ChangeVector, At: d.LastModified, Scope: bytes.Clone(d.Data)}, nil
}

// storedRecord identifies the row of a removal record.
type storedRecord struct {
	key    []byte
	vector changevector.Vector // the change vector of the removal itself
}

// findRecords returns the records whose keys start with prefix and whose scopes match.
func (s *Store) findRecords(tx storage.Tx, prefix []byte, match func(*scope) bool) (found []storedRecord, err error) {
	for row, err := range s.removals.AscendPrefix(tx, "", prefix) {
		if err != nil {
			return nil, err
		}
		covered, err := decodeScope(row.Field(docrow.FieldData))
		if err != nil {
			return nil, err
		}
		if match(&covered) {
			found = append(found, storedRecord{key: bytes.Clone(row.Field(docrow.FieldKey)), vector: vectorOf(&row)})
		}
	}
	return found, nil
}

func (h *History) deleteRecords(records []storedRecord) error {
	for _, r := range records {
		if _, err := h.store.removals.Delete(h.tx, r.key); err != nil {
			return err
		}
	}
	return nil
}

// coveringRecords returns the records that cover r.
func (s *Store) coveringRecords(tx storage.Tx, prefix []byte, r *Revision) ([]storedRecord, error) {
	if s.removals.Count(tx) == 0 { // the common case
		return nil, nil
	}
	covers := func(covered *scope) bool { return covered.covers(r) }
	explicitPrefix := prefix
	if cfg := s.documents.Config(); cfg.ReplicatesRetention && isCanonical(cfg, r.Vector) {
		explicitPrefix = removalKey(prefix, &scope{vector: r.Vector})
	}
	explicit, err := s.findRecords(tx, explicitPrefix, covers)
	if err != nil {
		return nil, err
	}
	retention, err := s.findRecords(tx, retentionPrefix(prefix), covers)
	return append(explicit, retention...), err
}

// isCanonical reports whether a version cannot be stored under another change vector.
func isCanonical(cfg *docpolicy.Config, vector []byte) bool {
	return !cfg.HasExternalPeers && !parseVector(vector).HasExternalTag()
}

// isStillRemoved reports whether a record rejects a revision from another replica. A record in the
// sender's settled vector does not: the sender had applied it, so it has purged the record and then
// restored the revision. Such records are purged here too. This replica's own settled vector proves
// nothing, because a third replica can advance it while an older batch is still on its way.
func (h *History) isStillRemoved(r *Revision, settled changevector.Vector) (bool, error) {
	records, err := h.store.coveringRecords(h.tx, h.prefix, r)
	isUnsettled := func(r storedRecord) bool { return !changevector.ContainsLocalWrites(settled, r.vector) }
	if err != nil || slices.ContainsFunc(records, isUnsettled) {
		return true, err
	}
	return false, h.deleteRecords(records)
}

// RestorableVector returns the change vector under which r can be stored on purpose. If r was removed,
// other replicas would reject it, and a vector with a new write would descend from the later versions.
// The result is therefore the first alias that no record covers, or nil if aliasesMax has none.
func (s *Store) RestorableVector(tx storage.Tx, r Revision) ([]byte, error) {
	prefix := docrow.KeyPrefix(r.ID)
	for r.Vector = range withAliases(r.Vector) {
		if records, err := s.coveringRecords(tx, prefix, &r); len(records) == 0 || err != nil {
			return r.Vector, err
		}
	}
	return nil, nil
}

// avoidRemovals gives r its RestorableVector, or else one with a new write.
func (h *History) avoidRemovals(r *Revision) error {
	vector, err := h.store.RestorableVector(h.tx, *r)
	if err == nil && vector == nil {
		vector, err = h.writer.NextVector(r.Vector)
	}
	r.Vector = vector
	return err
}

// removeAndRecord removes revisions on request, and leaves a record for each.
func (h *History) removeAndRecord(etags []int64) (err error) {
	var covered scope
	if !h.cfg.ReplicatesRetention && len(etags) > 0 {
		if covered, err = h.droppedBeforeHistory(); err != nil {
			return err
		}
	}
	for _, etag := range etags {
		row, err := h.store.indexedRow(h.tx, h.prefix, etag)
		if err != nil {
			return err
		}
		covered.vector = bytes.Clone(row.Field(docrow.FieldVector))
		if err := h.record(etag, &covered); err != nil {
			return err
		}
		if err := h.remove(etag); err != nil {
			return err
		}
	}
	return nil
}

// droppedBeforeHistory returns a scope with the time of the earliest revision, and all versions that
// this replica has.
func (h *History) droppedBeforeHistory() (scope, error) {
	dropped := scope{beforeTicks: math.MaxInt64}
	for row, err := range h.store.storedRows(h.tx, h.prefix) {
		if err != nil {
			return dropped, err
		}
		dropped.beforeTicks = min(dropped.beforeTicks, docrow.Ticks(&row))
		dropped.known = changevector.Merge(dropped.known, vectorOf(&row))
	}
	head, found, err := h.store.documents.HeadRow(h.tx, lowerID(h.prefix))
	if found {
		dropped.known = changevector.Merge(dropped.known, vectorOf(&head))
	}
	return dropped, err
}

// record writes the record of a local removal, with the names from the revision with the given etag.
func (h *History) record(etag int64, covered *scope) error {
	row, err := h.store.indexedRow(h.tx, h.prefix, etag)
	if err != nil {
		return err
	}
	vector, err := h.writer.NextVector(nil)
	if err != nil {
		return err
	}
	return h.putRecord(covered, &Removal{
		ID:           string(row.Field(docrow.FieldID)),
		Collection:   string(row.Field(docrow.FieldCollection)),
		ChangeVector: string(vector),
		At:           h.store.now(),
		Scope:        appendScope(nil, covered),
	})
}

// putRecord stores a record under the next etag. A retention record replaces those that it covers.
func (h *History) putRecord(covered *scope, r *Removal) error {
	if covered.isRetention() {
		replaced, err := h.store.findRecords(h.tx, retentionPrefix(h.prefix), covered.includes)
		if err == nil {
			err = h.deleteRecords(replaced)
		}
		if err != nil {
			return err
		}
	}
	etag, begins := h.writer.NextEtag()
	return h.store.removals.Put(h.tx, [][]byte{
		docrow.FieldKey:           removalKey(h.prefix, covered),
		docrow.FieldID:            []byte(r.ID),
		docrow.FieldEtag:          appendEtag(nil, etag),
		docrow.FieldVector:        []byte(r.ChangeVector),
		docrow.FieldTime:          binary.BigEndian.AppendUint64(nil, uint64(docrow.TimeToTicks(r.At))),
		docrow.FieldFlags:         docrow.AppendFlags(nil, begins, docrow.Extensions{}),
		docrow.FieldCollectionKey: docrow.KeyPrefix(r.Collection),
		docrow.FieldCollection:    []byte(r.Collection),
		docrow.FieldData:          r.Scope,
	})
}

// ApplyRemoval applies a removal from another replica, and stores its record. It is idempotent.
func (s *Store) ApplyRemoval(tx *storage.WriteTx, r Removal) error {
	covered, err := decodeScope(r.Scope)
	if err != nil {
		return err
	}
	vector, err := changevector.Parse(r.ChangeVector)
	if err != nil {
		return err
	}
	return s.documents.UpdateHistory(tx, r.ID, func(h *History) error {
		stored, isStored, err := s.removals.Get(tx, removalKey(h.prefix, &covered))
		if err != nil {
			return err
		}
		if isStored {
			if changevector.IncludesWrites(vectorOf(&stored), vector) || !h.cfg.ReplicatesRetention {
				return nil
			}
			// The record now stands for both removals, and must stay until both are settled.
			r.ChangeVector = changevector.Merge(vectorOf(&stored), vector).WithoutHolders().String()
		}
		etags, disputed, err := h.coveredRevisions(&covered)
		if err == nil {
			err = h.remove(etags...)
		}
		for _, e := range disputed {
			if err == nil {
				err = h.changeKey(e.etag, e.key) // This sends the revision again.
			}
		}
		if err != nil {
			return err
		}
		return h.putRecord(&covered, &r)
	})
}

// coveredRevisions returns the etags of the stored revisions in a scope. It also returns the revisions
// that stay here, but that the scope may cover on other replicas.
func (h *History) coveredRevisions(covered *scope) (etags []int64, disputed []entry, err error) {
	if isExact, err := h.coversOnlyItsVector(covered); err != nil {
		return nil, nil, err
	} else if isExact {
		etags, err = h.revisionsWithVector(covered.vector)
		return etags, nil, err
	}
	// The scan ends after upTo once it has found all versions that the record's writer removed. A
	// missing one may have a higher key here: only its importer knows when a version was imported.
	var found changevector.Vector
	for row, err := range h.store.ordered(h.tx, h.prefix, oldestFirst) {
		if err != nil {
			return nil, nil, err
		}
		r := Revision{Vector: row.Field(docrow.FieldVector), Ticks: docrow.Ticks(&row.Row), Key: row.key, Flags: flagsOf(&row.Row)}
		switch {
		case covered.covers(&r):
			etags = append(etags, docrow.Etag(&row.Row))
			found = changevector.Merge(found, vectorOf(&row.Row).Version())
		case covered.mayCoverElsewhere(&r):
			disputed = append(disputed, entry{key: row.key, etag: docrow.Etag(&row.Row)})
		case covered.isRetention() && row.key.Compare(covered.upTo) > 0 && changevector.IncludesWrites(found, covered.known):
			return etags, disputed, nil
		}
	}
	return etags, disputed, nil
}

func (h *History) revisionsWithVector(vector []byte) (etags []int64, err error) {
	for row, err := range h.store.rowsWithVector(h.tx, h.prefix, vector) {
		if err != nil {
			return nil, err
		}
		etags = append(etags, docrow.Etag(&row))
	}
	return etags, nil
}

// coversOnlyItsVector reports whether the only revisions that a scope adds to the stored records are
// those with exactly its change vector. One removal of many revisions writes such records in a row,
// and scanning the history for each of them would take quadratic time.
func (h *History) coversOnlyItsVector(covered *scope) (bool, error) {
	if covered.isRetention() || !isCanonical(h.cfg, covered.vector) {
		return false, nil
	}
	if len(covered.known) == 0 {
		return true, nil
	}
	row, found, err := first(h.store.removals.Descend(h.tx, etagIndex, appendEtag(nil, math.MaxInt64)))
	if !found || !bytes.HasPrefix(row.Field(docrow.FieldKey), h.prefix) {
		return false, err
	}
	last, err := decodeScope(row.Field(docrow.FieldData))
	return last.beforeTicks == covered.beforeTicks && slices.Equal(last.known, covered.known), err
}

// CountRemovals counts the removal records after the given etag, without reading them.
func (s *Store) CountRemovals(tx storage.Tx, after int64) (int64, error) {
	return s.removals.CountFrom(tx, etagIndex, uint64(after)+1)
}

// HasPurgeableRemovals reports whether PurgeRemovals would remove anything.
func (s *Store) HasPurgeableRemovals(tx storage.Tx, upto int64, canPurge func(vector []byte) (bool, error)) (bool, error) {
	keys, err := s.purgeableRemovals(tx, upto, 1, canPurge)
	return len(keys) > 0, err
}

// PurgeRemovals deletes up to limit removal records at or below the given etag, if canPurge accepts
// them. It returns their number.
func (s *Store) PurgeRemovals(tx *storage.WriteTx, upto int64, limit int, canPurge func(vector []byte) (bool, error)) (int, error) {
	keys, err := s.purgeableRemovals(tx, upto, limit, canPurge)
	for _, key := range keys {
		if err == nil {
			_, err = s.removals.Delete(tx, key)
		}
	}
	return len(keys), err
}

func (s *Store) purgeableRemovals(
	tx storage.Tx, upto int64, limit int, canPurge func(vector []byte) (bool, error),
) (keys [][]byte, err error) {
	if s.removals.Count(tx) == 0 {
		return nil, nil
	}
	for row, err := range s.removals.Ascend(tx, etagIndex, appendEtag(nil, 0)) {
		if err != nil {
			return nil, err
		}
		if docrow.Etag(&row) > upto || len(keys) == limit {
			break
		}
		ok, err := canPurge(row.Field(docrow.FieldVector))
		if err == nil && ok {
			ok, err = s.isVersionReplaced(tx, &row)
		}
		if err != nil {
			return nil, err
		}
		if ok {
			keys = append(keys, bytes.Clone(row.Field(docrow.FieldKey)))
		}
	}
	return keys, nil
}

// isVersionReplaced reports whether a document has moved past the version whose revision was removed.
// Until then the record must be kept, or a conflict would create that revision again.
func (s *Store) isVersionReplaced(tx storage.Tx, record *table.Row) (bool, error) {
	id := docrow.AppendFolded(nil, record.Field(docrow.FieldID))
	if isInConflict, err := s.documents.IsInConflict(tx, id); isInConflict || err != nil {
		return false, err
	}
	covered, err := decodeScope(record.Field(docrow.FieldData))
	if err != nil {
		return false, err
	}
	head, found, err := s.documents.HeadRow(tx, id)
	isCurrent := found && head.Kind() == docrow.DocumentKind && changevector.HaveSameWrites(head.Field(docrow.FieldVector), covered.vector)
	return !isCurrent, err
}
