package counter

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// entry is a decoded counter of a group.
type entry struct {
	name       string
	foldedName []byte // the name in lower case
	parts      Parts
}

// Apply merges a group row from another replica. The caller must have validated the row with
// countrow.Problem. The two replicas may divide a document's counters into groups differently, so
// each counter is merged into the local group that covers its name. Apply returns the outcomes of
// the counters that changed, and whether it wrote anything.
//
// Each group that Apply writes gets a new etag and the merge of both change vectors. The vector
// gets no entry for this replica, so that all replicas converge. Apply uses only the etag from
// stamp.
func (s *Store) Apply(tx *storage.WriteTx, r *table.Row, stamp Stamp) (outcomes []Outcome, written bool, err error) {
	document, vector := bytes.Clone(r.Field(countrow.FieldDocument)), bytes.Clone(r.Field(countrow.FieldVector))
	list, err := s.decodeEntries(r)
	for err == nil && len(list) > 0 {
		m := groupMerge{store: s, tx: tx, stamp: stamp}
		var n int
		if n, err = m.load(document, list); err != nil {
			break
		}
		var wrote bool
		wrote, err = m.merge(list[:n], vector)
		outcomes, written, list = append(outcomes, m.outcomes...), written || wrote, list[n:]
	}
	return outcomes, written, err
}

func (s *Store) decodeEntries(r *table.Row) (list []entry, err error) {
	for c, err := range func(yield func(Counter, error) bool) { s.yieldCounters(r, yield) } {
		if err != nil {
			return nil, err
		}
		list = append(list, entry{name: c.Name, foldedName: fold(nil, c.Name), parts: c.Parts})
	}
	return list, nil
}

// groupMerge merges counters into one existing group, or into a document's first group.
type groupMerge struct {
	store *Store
	tx    *storage.WriteTx
	stamp Stamp
	write groupWrite
	// old holds the counters of the group before the merge.
	old      []entry
	outcomes []Outcome
}

// load loads the group that covers the first counter in list, and returns how many counters at the
// start of list that group covers. If the document has no group yet, that is all of them. document
// is the lower-case ID followed by a zero byte, and list is sorted by lower-case name.
func (m *groupMerge) load(document []byte, list []entry) (int, error) {
	w := &m.write
	w.document = document
	row, ok, err := m.store.findGroup(m.tx, document, list[0].foldedName)
	if err != nil || !ok {
		return len(list), err
	}
	if m.old, err = m.store.decodeEntries(&row); err != nil {
		return 0, err
	}
	w.firstName = bytes.Clone(row.Field(countrow.FieldFirst))
	w.old = version{etag: rowEtag(&row), vector: bytes.Clone(row.Field(countrow.FieldVector))}
	next := append(slices.Concat(document, w.firstName), 0) // the smallest row key after this group's
	for row, err := range m.store.groups.Ascend(m.tx, "", next) {
		if err != nil {
			return 0, err
		}
		if !bytes.Equal(row.Field(countrow.FieldDocument), document) {
			break
		}
		n, _ := slices.BinarySearchFunc(list, row.Field(countrow.FieldFirst), func(e entry, first []byte) int { return bytes.Compare(e.foldedName, first) })
		return n, nil
	}
	return len(list), nil
}

// merge merges the counters in list, and vector, the change vector of their row, into the group. It
// writes the group if it changed.
func (m *groupMerge) merge(list []entry, vector []byte) (written bool, err error) {
	w := &m.write
	if w.version.vector, err = changevector.AppendMerged(nil, w.old.vector, vector); err != nil {
		return false, err
	}
	merged, changed := m.mergeEntries(list)
	// A row from another database group gets a new changevector.ReceivedTag entry each time it
	// arrives. Writing the counter group only to store that entry would make the row bounce back
	// and forth between the two databases.
	if !changed && (bytes.Equal(w.version.vector, w.old.vector) || changevector.IsReceived(vector)) {
		return false, nil
	}
	for _, e := range merged {
		w.group.Entries = w.group.AppendEntry(w.group.Entries, e.name, e.parts)
	}
	if err = m.put(w.firstName, w.group.Entries); err != nil {
		return false, err
	}
	for i := range m.outcomes {
		m.outcomes[i].Etag, m.outcomes[i].ChangeVector = w.version.etag, string(w.version.vector)
	}
	return true, nil
}

// mergeEntries merges list with the counters of the group, in name order, and reports whether any
// counter changed.
func (m *groupMerge) mergeEntries(list []entry) (merged []entry, changed bool) {
	old := m.old
	merged = make([]entry, 0, len(old)+len(list))
	for _, e := range list {
		for len(old) > 0 && bytes.Compare(old[0].foldedName, e.foldedName) < 0 {
			merged, old = append(merged, old[0]), old[1:]
		}
		var before entry
		if len(old) > 0 && bytes.Equal(old[0].foldedName, e.foldedName) {
			before, old = old[0], old[1:]
			e.name, e.parts = mergeCounters(before.name, before.parts, e.name, e.parts)
		}
		merged = append(merged, e)
		if e.name != before.name || !slices.Equal(e.parts, before.parts) {
			changed = true
			m.addOutcome(before, e)
		}
	}
	return append(merged, old...), changed
}

// addOutcome records the change of one counter, unless the counter is deleted both before and after
// it.
func (m *groupMerge) addOutcome(before, after entry) {
	total, _ := after.parts.Total()
	out := Outcome{
		Name: after.name, Total: total, Parts: after.parts, Existed: before.parts.Live(),
		Exists: after.parts.Live(), Changed: true,
	}
	out.Renamed = before.name != after.name
	if out.Existed || out.Exists {
		m.outcomes = append(m.outcomes, out)
	}
}

// put stores encodedCounters as one group, or as several if they are too large for one. firstName
// is the lowest name that they cover. Each group gets its own etag.
func (m *groupMerge) put(firstName, encodedCounters []byte) error {
	g := countrow.Group{Entries: encodedCounters}
	if len(encodedCounters) > groupBytesMax {
		if middle := g.Middle(); middle > 0 {
			if err := m.put(firstName, encodedCounters[:middle]); err != nil {
				return err
			}
			e, _, _ := countrow.NextEntry(encodedCounters[middle:])
			return m.put(fold(nil, e.Name), encodedCounters[middle:])
		}
	}
	etag, ownVector, err := m.stamp()
	if err != nil {
		return err
	}
	w := &m.write
	w.version.etag = etag
	if mutation.Is(mutation.AddVectorEntryOnMerge) {
		if w.version.vector, err = changevector.AppendMerged(nil, w.version.vector, ownVector); err != nil {
			return err
		}
	}
	return w.putGroup(m.store, m.tx, firstName, w.version, encodedCounters)
}

// mergeCounters merges two versions of a counter, and returns its name and parts. If one version is
// strictly newer, that is, it has all additions and deletes of the other and more, the casing of
// its name wins, because the counter may have been recreated. Otherwise the name that sorts first
// wins, so that all replicas agree.
func mergeCounters(nameA string, a Parts, nameB string, b Parts) (string, Parts) {
	merged := a.Merge(b)
	aIncludesB, bIncludesA := slices.Equal(merged, a), slices.Equal(merged, b)
	switch {
	case len(a) == 0 || bIncludesA && !aIncludesB:
		return nameB, merged
	case aIncludesB && !bIncludesA:
		return nameA, merged
	}
	return min(nameA, nameB), merged
}

// DeleteAll deletes all locally known counters of the document with the given lower-case ID. The
// deleted counters remain stored until PurgeDeleted, so that other replicas learn of the delete.
func (s *Store) DeleteAll(tx *storage.WriteTx, document []byte, stamp Stamp) error {
	w := groupWrite{document: append(bytes.Clone(document), 0)}
	for from := w.document; ; from = append(slices.Concat(w.document, w.firstName), 0) {
		list, err := s.loadNextGroup(tx, &w, from)
		if err != nil || list == nil {
			return err
		}
		if !slices.ContainsFunc(list, func(e entry) bool { return e.parts.Live() }) {
			continue
		}
		if err := w.assignVersion(stamp); err != nil {
			return err
		}
		w.group = countrow.Group{}
		for _, e := range list {
			e.parts.Remove()
			w.group.Entries = w.group.AppendEntry(w.group.Entries, e.name, e.parts)
		}
		if err := w.putGroup(s, tx, w.firstName, w.version, w.group.Entries); err != nil {
			return err
		}
	}
}

// loadNextGroup reads the first group of w.document at or after the given row key, and sets
// w.firstName and w.old from it. It returns the group's counters, or nil if there is no such group.
func (s *Store) loadNextGroup(tx storage.Tx, w *groupWrite, from []byte) ([]entry, error) {
	for row, err := range s.groups.Ascend(tx, "", from) {
		if err != nil || !bytes.Equal(row.Field(countrow.FieldDocument), w.document) {
			return nil, err
		}
		w.firstName = bytes.Clone(row.Field(countrow.FieldFirst))
		w.old = version{etag: rowEtag(&row), vector: bytes.Clone(row.Field(countrow.FieldVector))}
		return s.decodeEntries(&row)
	}
	return nil, nil
}

// Has reports whether the document with the given lower-case ID has any counters, including deleted
// ones. It costs at most one search.
func (s *Store) Has(tx storage.Tx, document []byte) (bool, error) {
	if s.groups.Count(tx) == 0 {
		return false, nil
	}
	var key []byte // A document's first group starts at the empty name, so its key is just the ID and a zero byte.
	if _, isWriter := tx.(*storage.WriteTx); isWriter {
		s.scratch.document = append(append(s.scratch.document[:0], document...), 0)
		key = s.scratch.document
	} else { // readers run concurrently with the writer, and must not use its buffer
		key = slices.Concat(document, []byte{0})
	}
	_, ok, err := s.groups.Get(tx, key)
	return ok, err
}

// PurgeDeleted removes the deleted counters of a deleted document, given its lower-case ID. It does
// nothing if any counter is live, which happens only if the delete of the document had not seen
// that counter.
func (s *Store) PurgeDeleted(tx *storage.WriteTx, document []byte) error {
	if has, err := s.Has(tx, document); err != nil || !has {
		return err
	}
	for _, err := range s.All(tx, document) {
		return err
	}
	return s.Drop(tx, document)
}
