package index

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/storage"
)

// Maps can read the compare-exchange values of the cluster. These reads are tracked like loaded
// documents (references.go): a key is recorded as a reference with exchangePrefix before it, which
// no document ID starts with. If the key had no value, the entry in the referrers tree records that
// in one byte.
//
// There is no feed of changed values. When any value of the database has changed, a batch checks
// each value that maps have read against the Raft index of the last indexed change.

// CompareExchangeSource gives access to the compare-exchange values that the cluster stores for the
// database. Changes are ordered by their Raft log index, which names in this package call the
// "exchange index".
type CompareExchangeSource interface {
	// View runs fn on a snapshot.
	View(fn func(CompareExchangeSnapshot) error) error
	// LastChange returns an upper bound on the Raft index of the last change to any value,
	// including every change in a snapshot.
	LastChange() uint64
}

// CompareExchangeSnapshot is a snapshot of the compare-exchange values.
type CompareExchangeSnapshot interface {
	// Index returns a Raft index up to which the snapshot contains all changes.
	Index() (uint64, error)
	// Get returns the value for a case-insensitive key, and the Raft index of its last change.
	Get(key string) (object jsondoc.Doc, index uint64, found bool, err error)
}

// exchangePrefix distinguishes references to compare-exchange keys from references to documents.
const exchangePrefix = "\x01"

// exchangeKey is the metaTree key for the Raft index of the last indexed compare-exchange change,
// which is stored in 8 bytes.
var exchangeKey = []byte("exchange")

// readsCompareExchange reports whether the code of the maps or of the additional sources mentions a
// function that reads compare-exchange values.
func (d *Definition) readsCompareExchange() bool {
	return d.mentions("cmpxchg", "LoadCompareExchangeValue")
}

// NotifyCompareExchange wakes the indexes that read compare-exchange values, which may have
// changed. It never blocks.
func (s *Set) NotifyCompareExchange() {
	for _, x := range s.list.Load().all {
		if x.program.readsCompareExchange {
			x.wake()
		}
	}
}

// withCompareExchange runs fn with a snapshot of the compare-exchange values in the mapContext, if
// the maps read any.
func (b *batch) withCompareExchange(fn func() error) error {
	x := b.x
	if !x.program.readsCompareExchange {
		return fn()
	}
	started := false
	err := x.set.opts.CompareExchange.View(func(v CompareExchangeSnapshot) error {
		started, x.mapCtx.compareExchange = true, v
		defer func() { x.mapCtx.compareExchange = nil }()
		return fn()
	})
	if err != nil && !started {
		return fault.Errorf(fault.Unavailable, "read compare-exchange values: %w", err)
	}
	return err
}

// findChangedCompareExchange finds the items whose maps read a compare-exchange value that has
// changed, and schedules them to be mapped again. A value has changed if it was created, deleted or
// written since the last indexed change. If the snapshot's Raft index is lower than the stored one,
// the two cannot be compared, and every value counts as changed.
func (b *batch) findChangedCompareExchange(ctx context.Context, _ *storage.ReadTx) error {
	b.storedExchangeIndex = b.x.storedExchangeIndex
	snapshot := b.x.mapCtx.compareExchange
	if snapshot == nil {
		return nil
	}
	current, err := snapshot.Index()
	if err != nil {
		return err
	}
	lastIndexed := b.x.storedExchangeIndex
	b.indexedExchangeIndex = current
	if lastIndexed <= current && b.x.set.opts.CompareExchange.LastChange() <= lastIndexed {
		return nil
	}
	b.storedExchangeIndex = current
	tree, ok := b.indexTx.Tree(referrersTree)
	if !ok {
		return nil
	}
	c := tree.Cursor()
	for ok := c.Seek([]byte(exchangePrefix)); ok && bytes.HasPrefix(c.Key(), []byte(exchangePrefix)); {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		referenced, _, _ := bytes.Cut(bytes.Clone(c.Key()), []byte{0})
		wasMissing := len(c.Value()) > 0
		_, index, found, err := snapshot.Get(string(referenced[len(exchangePrefix):]))
		if err != nil {
			return err
		}
		if found == wasMissing || found && index > lastIndexed || lastIndexed > current {
			b.setRemap(string(referenced), "")
		}
		// Skip the other referrers of this key: their tree keys all continue with a zero byte.
		ok = c.Seek(append(referenced, 1))
	}
	return c.Err()
}

// CompareExchange returns the value for key and records the read as a reference.
func (c *mapContext) CompareExchange(key string) (jsondoc.Value, bool, error) {
	switch {
	case c.compareExchange == nil: // readsCompareExchange found no mention in the code of the definition
		return jsondoc.Value{}, false, errors.New("a definition that reads compare-exchange values must " +
			"mention cmpxchg or LoadCompareExchangeValue by name")
	case key == "":
		return jsondoc.Value{}, false, nil
	case len(key) > exchangeKeyBytesMax || strings.IndexByte(key, 0) >= 0:
		return jsondoc.Value{}, false, fmt.Errorf("%.40q is not a valid compare-exchange key: a key has at most %d bytes and no zero bytes",
			key, exchangeKeyBytesMax)
	}
	object, _, found, err := c.compareExchange.Get(key)
	if err != nil {
		return jsondoc.Value{}, false, c.recordError(err)
	}
	c.addReference(reference{id: exchangePrefix + unicode15.ToLower(key), missing: !found})
	if !found {
		return jsondoc.Value{}, false, nil
	}
	return object.Root(), true, nil
}

// getExchangeIndex returns the Raft index of the last indexed compare-exchange change, or 0 if
// there is none.
func getExchangeIndex(tx storage.Tx) (uint64, error) {
	value, err := getMeta(tx, exchangeKey)
	if err != nil || value == nil {
		return 0, err
	}
	if len(value) != 8 {
		return 0, &CorruptError{What: "compare-exchange change number", Reason: "it is not 8 bytes long"}
	}
	return binary.BigEndian.Uint64(value), nil
}

// putExchangeIndex stores n as the Raft index of the last indexed compare-exchange change.
func putExchangeIndex(tx *storage.WriteTx, n uint64) error {
	return putMeta(tx, exchangeKey, binary.BigEndian.AppendUint64(nil, n))
}
