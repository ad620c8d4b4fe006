package compression

import (
	"errors"
	"fmt"
	"io"
	"iter"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// Check yields every inconsistency in the registry. It cannot verify the reference counts, because
// only the caller knows where the compressed values are stored; see CheckCounts.
func Check(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		c := checker{tx: tx, yield: yield, names: map[uint32]string{}}
		c.checkDictionaries()
		c.checkCurrent()
		c.checkUsages()
	}
}

// CheckCounts compares the registry's reference counts with counted, which maps each dictionary ID
// to the number of values that the caller found for it.
func CheckCounts(tx storage.Tx, counted map[uint32]uint64) iter.Seq[error] {
	return func(yield func(error) bool) {
		c := checker{tx: tx, yield: yield}
		for id, n := range counted {
			u, found, err := loadUsage(tx, id)
			switch {
			case err != nil:
				c.report(err)
			case id != 0 && !found:
				c.report(&zdict.UnknownDictionaryError{ID: id})
			}
			if err == nil && found && u.refCount != n {
				c.report(&CorruptError{Dictionary: id, Reason: fmt.Sprintf("%d values use it, but its reference count is %d", n, u.refCount)})
			}
		}
		for d, err := range registeredDictionaries(tx) {
			u, _, usageErr := loadUsage(tx, d.ID)
			if _, known := counted[d.ID]; err == nil && usageErr == nil && !known && u.refCount != 0 {
				c.report(&CorruptError{Dictionary: d.ID, Reason: fmt.Sprintf("no value uses it, but its reference count is %d", u.refCount)})
			}
		}
	}
}

// checker holds the state of one check.
type checker struct {
	tx      storage.Tx
	yield   func(error) bool
	stopped bool
	names   map[uint32]string // names of the dictionaries that were decoded successfully
}

func (c *checker) report(err error) {
	if err != nil && !c.stopped {
		c.stopped = !c.yield(err)
	}
}

// checkDictionaries checks that each dictionary is stored under its own ID, has a reference count,
// has an ID below the next unused one, and is accepted by zstd. It fills c.names, so it must run
// before checkCurrent and checkUsages.
func (c *checker) checkDictionaries() {
	next, err := loadNextID(c.tx)
	c.report(err)
	for d, err := range registeredDictionaries(c.tx) {
		if err != nil {
			c.report(err)
			continue
		}
		c.names[d.ID] = d.Name
		if _, found, err := loadDictionary(c.tx, d.ID); err != nil || !found {
			c.report(errors.Join(&CorruptError{Dictionary: d.ID, Reason: "it is stored under another ID"}, err))
		}
		if _, found, err := loadUsage(c.tx, d.ID); err != nil || !found {
			c.report(errors.Join(&CorruptError{Dictionary: d.ID, Reason: "it has no reference count"}, err))
		}
		if d.ID >= next {
			c.report(&CorruptError{Dictionary: d.ID, Reason: "its ID could be assigned again"})
		}
		if _, err := zdict.NewDecoder(&d, zdict.DecoderOptions{}); err != nil {
			c.report(err)
		}
	}
}

// checkCurrent checks that the current dictionary of each name exists and belongs to that name.
func (c *checker) checkCurrent() {
	tree, found := c.tx.Tree(registryTree)
	if !found {
		return
	}
	cursor := tree.Cursor()
	for ok := cursor.Seek([]byte{nameKey}); ok && cursor.Key()[0] == nameKey; ok = cursor.Next() {
		name := string(cursor.Key()[1:])
		id, err := decodeID(cursor.Value())
		c.report(err)
		if dictName, registered := c.names[id]; err == nil && (!registered || dictName != name) {
			c.report(&CorruptError{Dictionary: id, Reason: fmt.Sprintf("it is the current dictionary of %q, but does not exist for that name", name)})
		}
	}
	c.report(cursor.Err())
}

// checkUsages looks for reference counts of missing dictionaries.
func (c *checker) checkUsages() {
	tree, found := c.tx.FixedTree(usageTree)
	if !found {
		return
	}
	cursor := tree.Cursor()
	for ok := cursor.First(); ok; ok = cursor.Next() {
		if _, exists := c.names[uint32(cursor.Key())]; !exists || cursor.Key()>>32 != 0 {
			c.report(&CorruptError{Reason: fmt.Sprintf("there is a count for dictionary %d, which is missing", cursor.Key())})
		}
	}
	c.report(cursor.Err())
}

// Dump writes the registry to w as text, in ID order.
func Dump(w io.Writer, tx storage.Tx) error {
	for d, err := range registeredDictionaries(tx) {
		if err != nil {
			return err
		}
		u, _, err := loadUsage(tx, d.ID)
		if err != nil {
			return err
		}
		current, err := loadCurrentID(tx, d.Name)
		if err != nil {
			return err
		}
		purpose := "old values only"
		if current == d.ID {
			purpose = "new values"
		}
		if _, err := fmt.Fprintf(w,
			"dictionary %d of %q, for %s: %d bytes, trained %s on %d samples, ratio %.3f, registered by %d, needed by %d\n",
			d.ID, d.Name, purpose, len(d.Bytes), d.Trained.Format("2006-01-02T15:04:05.000Z"), d.Samples, d.Ratio,
			u.registeredTx, u.refCount); err != nil {
			return err
		}
	}
	return nil
}
