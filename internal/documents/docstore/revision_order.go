package docstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"iter"
	"math"
	"math/bits"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Without peers, the order of a document's history is the order in which its revisions were stored.
// With peers, a revision can arrive after a newer one: there are several writers, and late
// revisions (see docrow.Late) are sent with a delay. Readers then correct the stored order in three
// steps: sortHistory, moveDescendantsForward and moveWinnerToFront.
//
// Last-modified times alone cannot define the order. An imported version keeps its old time
// although it replaces a later one, and a cluster-wide transaction wins against a later concurrent
// write.

// historyRows yields the revisions of a document, newest first. With peers, it reads the header of
// every revision before it yields the first. The sequence ends at the first error.
func (s *Store) historyRows(tx storage.Tx, id string) iter.Seq2[table.Row, error] {
	if !s.hasPeers() {
		return s.lastStoredRevisions(tx, id, math.MaxInt64)
	}
	return func(yield func(table.Row, error) bool) {
		history, err := s.loadHistory(tx, id)
		if err == nil {
			sortHistory(history, make([]historyEntry, len(history)/2))
			history = moveDescendantsForward(history)
			err = s.moveWinnerToFront(tx, id, history)
		}
		if err != nil {
			yield(table.Row{}, err)
			return
		}
		prefix := rowKeyPrefix(id)
		for _, entry := range history {
			row, ok, err := s.revisions.Get(tx, etagKey(prefix, entry.etag))
			if (ok || err != nil) && (!yield(row, err) || err != nil) {
				return
			}
		}
	}
}

// historyEntry holds the properties of a revision that determine its position in the history.
type historyEntry struct {
	etag, ticks   int64
	vector        changevector.Vector
	isDelete      bool
	isConflicted  bool
	hasExtensions bool
	isForeign     bool // the change vector is from the dump of another database, or is an alias
	// mayBeBackdated indicates that the version may have been imported as the current one, so that
	// it is newer than its time suggests.
	mayBeBackdated bool
}

// isAncestorOf reports whether other includes all writes of e, and more. The delete revision of a
// pair also counts as an ancestor of its put revision; see revision_lookup.go.
func (e *historyEntry) isAncestorOf(other *historyEntry) bool {
	order := changevector.CompareVersions(e.vector, other.vector)
	return order == changevector.Before || order == changevector.Equal && e.isDelete && !other.isDelete
}

// loadHistory returns the entries of a document's revisions, in descending order of etags.
func (s *Store) loadHistory(tx storage.Tx, id string) ([]historyEntry, error) {
	known, err := s.KnownVector(tx)
	if err != nil {
		return nil, err
	}
	isOfGroup := func(e changevector.Entry) bool {
		return slices.ContainsFunc(known, func(k changevector.Entry) bool {
			return changevector.SameReplica(k.DatabaseID, e.DatabaseID)
		})
	}
	var history []historyEntry
	for row, err := range s.lastStoredRevisions(tx, id, math.MaxInt64) {
		if err != nil {
			return nil, err
		}
		entry := historyEntry{etag: docrow.Etag(&row), ticks: revisionTicks(&row)}
		if entry.vector, err = changevector.Parse(string(row.Field(fieldVector))); err != nil {
			return nil, err
		}
		flags := docrow.AllFlags(row.Field(fieldFlags))
		entry.isDelete = flags&DeleteRevision != 0
		entry.isConflicted = flags&Conflicted != 0
		entry.hasExtensions = flags&HasExtensions != 0
		entry.isForeign = !slices.ContainsFunc(entry.vector, isOfGroup)
		// The revision of an imported current version has a change vector of this group. It is late
		// if it comes from the dump. Otherwise only a first revision can lack its predecessor's
		// vector.
		entry.mayBeBackdated = !entry.isForeign && !entry.isConflicted && flags&(docrow.Late|docrow.FirstRevision) != 0
		history = append(history, entry)
	}
	return history, nil
}

// mustPrecede reports whether e is older than other, although e was stored later. Change vectors
// decide if one version descends from the other. Of two concurrent versions, the loser of a
// conflict is the older one, or else the one with the earlier time. Vectors are also concurrent if
// a document was created again after its tombstone had been purged.
func (e *historyEntry) mustPrecede(other *historyEntry) bool {
	order := changevector.CompareVersions(e.vector, other.vector)
	if order == changevector.Equal {
		return e.isAncestorOf(other)
	}
	if order != changevector.Conflict {
		return order == changevector.Before
	}
	if e.isConflicted != other.isConflicted && e.isForeign == other.isForeign {
		return e.isConflicted
	}
	if e.isDelete && other.hasExtensions && !e.isForeign {
		return false // other may have changed only an extension, which loses even to an earlier delete
	}
	return e.ticks < other.ticks && !e.mayBeBackdated
}

// sortHistory reorders entries from descending order of etags to newest first. scratch must hold
// half of them. It is a merge sort, because mustPrecede is not the strict weak order that
// slices.SortFunc requires, and must always be called on the entry that was stored later.
//
// The result depends on how the entries are split. The earlier part is always a power of two long,
// so that a new revision does not change how the existing ones are split, and thus their order.
func sortHistory(entries, scratch []historyEntry) {
	if len(entries) < 2 {
		return
	}
	middle := len(entries) - 1<<(bits.Len(uint(len(entries)-1))-1)
	sortHistory(entries[:middle], scratch)
	sortHistory(entries[middle:], scratch)
	storedLater := scratch[:copy(scratch, entries[:middle])]
	storedEarlier := entries[middle:]
	for i := 0; len(storedLater) > 0; i++ {
		if len(storedEarlier) > 0 && storedLater[0].mustPrecede(&storedEarlier[0]) {
			entries[i], storedEarlier = storedEarlier[0], storedEarlier[1:]
		} else {
			entries[i], storedLater = storedLater[0], storedLater[1:]
		}
	}
}

// moveDescendantsForward returns history in topological order: an entry that comes after one of
// its ancestors moves in front of it. sortHistory does not ensure that, because it may never
// compare the two if a concurrent entry separates them.
//
// The descendants of an entry are a prefix of each chain, so finding them takes only a comparison
// with the first remaining entry of each chain.
func moveDescendantsForward(history []historyEntry) []historyEntry {
	chains := splitIntoChains(history)
	if len(chains) == 1 {
		return history
	}
	sorted := make([]historyEntry, 0, len(history))
	// takeDescendants appends the remaining descendants of ancestor to sorted, or all remaining
	// entries if ancestor is nil.
	var takeDescendants func(ancestor *historyEntry)
	takeDescendants = func(ancestor *historyEntry) {
		for {
			next := -1
			for i, chain := range chains {
				if len(chain) == 0 || next >= 0 && chains[next][0] < chain[0] {
					continue
				}
				if ancestor == nil || ancestor.isAncestorOf(&history[chain[0]]) {
					next = i
				}
			}
			if next < 0 {
				return
			}
			entry := &history[chains[next][0]]
			chains[next] = chains[next][1:]
			takeDescendants(entry)
			sorted = append(sorted, *entry)
		}
	}
	takeDescendants(nil)
	return sorted
}

// splitIntoChains partitions the indexes of history into ascending lists, in which each entry is an
// ancestor of the previous one. A history that is nearly in order has about one chain for each
// concurrent writer.
func splitIntoChains(history []historyEntry) (chains [][]int) {
	for i := range history {
		found := slices.IndexFunc(chains, func(chain []int) bool {
			return history[i].isAncestorOf(&history[chain[len(chain)-1]])
		})
		if found < 0 {
			chains = append(chains, []int{i})
		} else {
			chains[found] = append(chains[found], i)
		}
	}
	return chains
}

// moveWinnerToFront makes the winner of the last conflict the newest entry of a sorted history.
// mustPrecede cannot always identify it, because a loser may lack the flag Conflicted and have the
// later time. The winner is the revision that no other one descends from, and that matches the
// document.
func (s *Store) moveWinnerToFront(tx storage.Tx, id string, history []historyEntry) error {
	if len(history) < 2 {
		return nil
	}
	doc, exists, err := s.Get(tx, id)
	if _, inConflict := errors.AsType[*InConflictError](err); inConflict {
		return nil
	}
	if err != nil {
		return err
	}
	for i, entry := range history[:min(len(history), concurrentRevisionsMax)] {
		isSuperseded := slices.ContainsFunc(history[:i], func(newer historyEntry) bool { return entry.isAncestorOf(&newer) })
		if isSuperseded || entry.isDelete == exists {
			continue
		}
		isWinner := entry.isDelete
		if exists {
			if isWinner, err = s.isRevisionOf(tx, &entry, &doc); err != nil {
				return err
			}
		}
		if isWinner {
			copy(history[1:], history[:i])
			history[0] = entry
			return nil
		}
	}
	return nil
}

// isRevisionOf reports whether the revision has the body of doc, and doc includes its writes.
func (s *Store) isRevisionOf(tx storage.Tx, entry *historyEntry, doc *Document) (bool, error) {
	vector, err := changevector.Parse(doc.ChangeVector)
	if err != nil {
		return false, err
	}
	if order := changevector.CompareVersions(entry.vector, vector); order != changevector.Before {
		return order == changevector.Equal, nil
	}
	row, ok, err := s.revisions.Get(tx, etagKey(rowKeyPrefix(doc.ID), entry.etag))
	if err != nil || !ok {
		return false, err
	}
	revision, err := s.decodeDocument(tx, &row, "")
	return err == nil && bytes.Equal(revision.Data, doc.Data), err
}

// lastStoredRevisions yields the revisions of a document with etags up to etag, in descending order
// of etags. The sequence ends at the first error.
func (s *Store) lastStoredRevisions(tx storage.Tx, id string, etag int64) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		key := rowKeyPrefix(id)
		for row, err := range s.revisions.Descend(tx, "", etagKey(bytes.Clone(key), etag)) {
			if err == nil && !bytes.Equal(row.Field(fieldKey), key) {
				return
			}
			if err == nil {
				err = checkLengths(revisionsTable, &row)
			}
			if !yield(row, err) || err != nil {
				return
			}
		}
	}
}

func revisionTicks(row *table.Row) int64 { return int64(binary.BigEndian.Uint64(row.Field(fieldTime))) }
