package seriesstore

import (
	"bytes"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// note holds the state of a series that must be stored even while the series has no entries, and
// therefore no Record.
type note struct {
	round uint32 // round for new entries, higher than the round of any deleted range
	// name is the series name, cased as in its document. It is set only between the arrival of a
	// replicated document and the arrival of the series' first segment, because segments hold only
	// the lowercase name.
	name string
}

// The notes tree maps a series key to this value:
//
//	off  bytes  content
//	  0      4  round for new entries
//	  4      …  name of the series as its document lists it; empty unless its segments are pending
//
// The key consisting of a single zero byte holds the initial round for series without a note. It is
// higher than the round of every range that was purged here, because other replicas may still have
// such a range.
const (
	notesTree       = "timeseries-notes"
	noteHeaderBytes = 4
)

// allSeriesKey is the key of the note that holds the initial round for all series.
var allSeriesKey = []byte{0}

// loadNote returns the note of a series, with its round raised to the initial round for all series.
// It is nearly free in a database in which nothing was ever deleted.
func loadNote(tx storage.Tx, seriesKey []byte) (note, error) {
	if _, ok := tx.Tree(notesTree); !ok {
		return note{}, nil
	}
	shared, err := readStoredNote(tx, allSeriesKey)
	if err != nil {
		return note{}, err
	}
	n, err := readStoredNote(tx, seriesKey)
	n.round = max(n.round, shared.round)
	return n, err
}

// readStoredNote returns the note under key as it is stored, or the zero note if there is none.
func readStoredNote(tx storage.Tx, key []byte) (note, error) {
	tree, ok := tx.Tree(notesTree)
	if !ok {
		return note{}, nil
	}
	value, ok, err := tree.Get(key)
	if err != nil || !ok {
		return note{}, err
	}
	if len(value) < noteHeaderBytes {
		return note{}, &CorruptError{Where: notesTree, SeriesKey: string(key), Reason: "it is too short"}
	}
	return note{round: binary.BigEndian.Uint32(value), name: string(value[noteHeaderBytes:])}, nil
}

// updateNote applies change to a note, and deletes the note if it becomes empty.
func updateNote(tx *storage.WriteTx, key []byte, change func(*note)) error {
	old, err := readStoredNote(tx, key)
	if err != nil {
		return err
	}
	n := old
	if change(&n); n == old {
		return nil
	}
	tree, err := tx.WriteTree(notesTree)
	if err != nil {
		return err
	}
	if n == (note{}) {
		_, err = tree.Delete(key)
		return err
	}
	return tree.Put(key, append(binary.BigEndian.AppendUint32(nil, n.round), n.name...))
}

// purgeRound moves the round of a series whose deleted ranges are all purged into the note for all
// series, so that series without a note start at that round or later.
func purgeRound(tx *storage.WriteTx, seriesKey []byte) error {
	var round uint32
	if err := updateNote(tx, seriesKey, func(n *note) { round, n.round = n.round, 0 }); err != nil {
		return err
	}
	return updateNote(tx, allSeriesKey, func(n *note) { n.round = max(n.round, round) })
}

// DropPendingNames removes the names that were recorded for a deleted document's series whose
// segments never arrived.
func (s *Store) DropPendingNames(tx *storage.WriteTx, document []byte) error {
	tree, ok := tx.Tree(notesTree)
	if !ok {
		return nil
	}
	var seriesKeys [][]byte // collected first, because the tree must not change during iteration
	prefix := seriesrow.AppendDocumentPrefix(nil, document)
	c := tree.Cursor()
	for ok := c.Seek(prefix); ok && bytes.HasPrefix(c.Key(), prefix); ok = c.Next() {
		if len(c.Value()) > noteHeaderBytes {
			seriesKeys = append(seriesKeys, bytes.Clone(c.Key()))
		}
	}
	if err := c.Err(); err != nil {
		return err
	}
	for _, seriesKey := range seriesKeys {
		if err := updateNote(tx, seriesKey, func(n *note) { n.name = "" }); err != nil {
			return err
		}
	}
	return nil
}
