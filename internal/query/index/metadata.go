package index

import (
	"encoding/binary"
	"encoding/json"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
)

// Besides its entries, an index stores its identity and progress in metaTree, and its indexing
// errors in failuresTree. See docs/internals/format/index.md.
const (
	metaTree     = "index"
	failuresTree = "failures" // maps an increasing 8-byte number to a Failure in JSON
)

// Keys of metaTree.
var (
	specKey          = []byte("definition")     // the output of spec.json
	databaseKey      = []byte("database")       // ID of the database whose documents are indexed
	createdAtKey     = []byte("begun")          // Unix nanoseconds, 8 bytes
	compoundsKey     = []byte("compounds")      // the progress that the compounds reflect
	progressKey      = []byte("progress")       // see progress.go
	limitFailuresKey = []byte("limit failures") // progress.limitFailures as a varint; absent if 0
	// outputCleanedKey is present once removeLeftoverOutput has deleted all obsolete output
	// documents of previous indexes.
	outputCleanedKey = []byte("tidy")
)

// Failure is an indexing error: what could not be indexed, and the reason. Document is empty if the
// error concerns a group or the whole index.
type Failure struct {
	Timestamp time.Time
	Document  string
	Action    string // Map, Reduce, or Open for an index that could not be opened
	Error     string
}

// Values of Failure.Action.
const (
	actionMap    = "Map"
	actionReduce = "Reduce"
)

// putMeta writes a value to metaTree.
func putMeta(tx *storage.WriteTx, key, value []byte) error {
	tree, err := tx.WriteTree(metaTree)
	if err != nil {
		return err
	}
	return tree.Put(key, value)
}

// getMeta reads a value from metaTree. It returns nil if the key does not exist.
func getMeta(tx storage.Tx, key []byte) ([]byte, error) {
	tree, ok := tx.Tree(metaTree)
	if !ok {
		return nil, nil
	}
	value, _, err := tree.Get(key)
	return value, err
}

func putProgress(tx *storage.WriteTx, p *progress) error {
	if p.limitFailures > 0 {
		if err := putMeta(tx, limitFailuresKey, binary.AppendVarint(nil, p.limitFailures)); err != nil {
			return err
		}
	}
	return putMeta(tx, progressKey, appendProgress(nil, p))
}

func getProgress(tx storage.Tx) (*progress, error) {
	value, err := getMeta(tx, progressKey)
	if err != nil || value == nil {
		return &progress{}, err
	}
	return decodeProgress(value)
}

// putFailures appends failures to the stored ones, and deletes the oldest beyond storedFailuresMax.
func putFailures(tx *storage.WriteTx, failures []Failure) error {
	if len(failures) == 0 {
		return nil
	}
	tree, err := tx.WriteTree(failuresTree)
	if err != nil {
		return err
	}
	next := uint64(1)
	c := tree.View().Cursor()
	if c.Last() {
		next = binary.BigEndian.Uint64(c.Key()) + 1
	}
	if err := c.Err(); err != nil {
		return err
	}
	for i, f := range failures {
		text, err := json.Marshal(f)
		if err == nil {
			err = tree.Put(binary.BigEndian.AppendUint64(nil, next+uint64(i)), text)
		}
		if err != nil {
			return err
		}
	}
	for tree.State().Entries > storedFailuresMax {
		c := tree.View().Cursor()
		if !c.First() {
			return c.Err()
		}
		if _, err := tree.Delete(append([]byte(nil), c.Key()...)); err != nil {
			return err
		}
	}
	return nil
}

// Failures returns the most recent indexing errors, oldest first. If the index could not be opened,
// it returns the reason as the only Failure.
func (x *Index) Failures() (list []Failure, err error) {
	if x.env == nil {
		status, _ := x.currentStatus()
		return []Failure{{Timestamp: time.Unix(0, x.openedAt).UTC(), Action: "Open", Error: status.err.Error()}}, nil
	}
	err = x.env.View(func(tx *storage.ReadTx) error {
		tree, ok := tx.Tree(failuresTree)
		if !ok {
			return nil
		}
		c := tree.Cursor()
		for ok := c.First(); ok; ok = c.Next() {
			var f Failure
			if err := json.Unmarshal(c.Value(), &f); err != nil {
				return &CorruptError{What: "failure", Reason: err.Error()}
			}
			list = append(list, f)
		}
		return c.Err()
	})
	return list, err
}

// ClearFailures deletes the stored indexing errors. It does not take the index out of the Error
// state.
func (x *Index) ClearFailures() error {
	if x.env == nil {
		return nil
	}
	return x.env.Update(func(tx *storage.WriteTx) error { return tx.Drop(failuresTree) })
}
