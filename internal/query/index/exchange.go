package index

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/storage"
)

// Maps can read the compare-exchange values of the cluster. These reads are tracked like loaded
// documents (references.go): a key is recorded as a reference with exchangePrefix before it, which
// no document ID starts with. If the key had no value, the entry in the referrers tree records that
// in one byte.
//
// There is no feed of changed values. When any value of the database has changed, a batch checks
// each value that maps have read against the number of the last change that was indexed.

// CompareExchangeSource gives access to the compare-exchange values that the cluster stores for the
// database. Changes have increasing numbers.
type Values interface {
	// View runs fn on a snapshot.
	View(fn func(Exchange) error) error
	// LastChange returns a number that is at least the number of the last change to any value. It
	// is never lower than the number of any change in a snapshot.
	Changed() uint64
}

// CompareExchangeSnapshot is a snapshot of the compare-exchange values.
type Exchange interface {
	// Index returns a change number such that the snapshot contains all changes up to it.
	Index() (uint64, error)
	// Get returns the value for a case-insensitive key, and the number of its last change.
	Get(key string) (object jsondoc.Doc, index uint64, found bool, err error)
}

const exchangeMark = "\x01"

// key in metaTree: the number of the last indexed compare-exchange change, 8 bytes
var exchangeKey = []byte("exchange")

// readsCompareExchange reports whether the source of the definition mentions compare-exchange
// values.
func (d *Definition) readsValues() bool {
	speaks := func(text string) bool {
		return strings.Contains(text, "cmpxchg") || strings.Contains(text, "LoadCompareExchangeValue")
	}
	return slices.ContainsFunc(d.Maps, speaks) || slices.ContainsFunc(slices.Collect(maps.Values(d.AdditionalSources)), speaks)
}

// NotifyCompareExchange wakes the indexes that read compare-exchange values, which may have
// changed. It never blocks.
func (s *Set) RingValues() {
	for _, x := range s.list.Load().all {
		if x.program.values {
			x.ring()
		}
	}
}

// withCompareExchange runs fn with a snapshot of the compare-exchange values in the mapContext, if
// the maps read any.
func (b *batch) withValues(fn func() error) error {
	x := b.x
	if !x.program.values {
		return fn()
	}
	begun := false
	err := x.set.o.Values.View(func(v Exchange) error {
		begun, x.world.values = true, v
		defer func() { x.world.values = nil }()
		return fn()
	})
	if err != nil && !begun {
		return fault.Errorf(fault.Unavailable, "read compare-exchange values: %w", err)
	}
	return err
}

// findChangedValues schedules for remapping the items whose maps read a compare-exchange value that
// has changed.
func (b *batch) noteValues(ctx context.Context, _ *storage.ReadTx) error {
	b.exchanged = b.x.exchanged
	v := b.x.world.values
	if v == nil {
		return nil
	}
	now, err := v.Index()
	if err != nil {
		return err
	}
	seen := b.x.exchanged
	b.valuesUpto = now
	if seen <= now && b.x.set.o.Values.Changed() <= seen {
		return nil
	}
	b.exchanged = now
	tree, ok := b.own.Tree(referrersTree)
	if !ok {
		return nil
	}
	c := tree.Cursor()
	for ok := c.Seek([]byte(exchangeMark)); ok && bytes.HasPrefix(c.Key(), []byte(exchangeMark)); {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		referred, _, _ := bytes.Cut(bytes.Clone(c.Key()), []byte{0})
		missed := len(c.Value()) > 0
		_, index, found, err := v.Get(string(referred[len(exchangeMark):]))
		if err != nil {
			return err
		}
		if found == missed || found && index > seen || seen > now {
			b.setRemap(string(referred), "")
		}
		ok = c.Seek(append(referred, 1)) // skip the other referrers of this key
	}
	return c.Err()
}

// CompareExchange returns the value for key and records the read as a reference.
func (w *world) CompareExchange(key string) (jsondoc.Value, bool, error) {
	switch {
	case w.values == nil: // readsCompareExchange found no mention in the source
		return jsondoc.Value{}, false, errors.New("a definition that looks at compare-exchange values has to name cmpxchg, or LoadCompareExchangeValue, in its text")
	case key == "":
		return jsondoc.Value{}, false, nil
	case len(key) > valueKeyBytesMax || strings.IndexByte(key, 0) >= 0:
		return jsondoc.Value{}, false, fmt.Errorf("%.40q is no key of a compare-exchange value: these have %d bytes at most, and none is zero", key, valueKeyBytesMax)
	}
	object, _, found, err := w.values.Get(key)
	if err != nil {
		return jsondoc.Value{}, false, w.keep(err)
	}
	w.note(reference{id: exchangeMark + strings.ToLower(key), missed: !found})
	if !found {
		return jsondoc.Value{}, false, nil
	}
	return object.Root(), true, nil
}

func getExchanged(tx storage.Tx) (uint64, error) {
	value, err := getOwn(tx, exchangeKey)
	if err != nil || value == nil {
		return 0, err
	}
	if len(value) != 8 {
		return 0, &CorruptError{What: "number of a change of values", Why: "it has not 8 bytes"}
	}
	return binary.BigEndian.Uint64(value), nil
}

func putExchanged(tx *storage.WriteTx, n uint64) error {
	return putOwn(tx, exchangeKey, binary.BigEndian.AppendUint64(nil, n))
}
