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

// Maps can look at compare-exchange values of the cluster. These are followed as documents are that maps looked at (references.go): their keys stand among what was looked at, behind
// exchangeMark, with which no id begins. A referrer that found nothing under the key says so, by one byte.
//
// There is no list of what has changed: when any value of the database has, those that maps looked at are compared with the number of the last change that was taken in.

// Values are the compare-exchange values that the cluster has for the database. Changes have numbers that grow.
type Values interface {
	// View runs fn on a snapshot.
	View(fn func(Exchange) error) error
	// Changed returns the number of the last change of any of them, or a later one. It is not before what any snapshot has.
	Changed() uint64
}

// Exchange is a snapshot of them.
type Exchange interface {
	// Index returns the number of a change up to which all are in the snapshot.
	Index() (uint64, error)
	// Get returns what is stored under a key, in any case, and the number of its last change.
	Get(key string) (object jsondoc.Doc, index uint64, found bool, err error)
}

const exchangeMark = "\x01"

var exchangeKey = []byte("exchange") // of the tree "index": number of the last change of values that was taken in; 8 bytes

// readsValues says whether the texts of a definition speak of compare-exchange values.
func (d *Definition) readsValues() bool {
	speaks := func(text string) bool {
		return strings.Contains(text, "cmpxchg") || strings.Contains(text, "LoadCompareExchangeValue")
	}
	return slices.ContainsFunc(d.Maps, speaks) || slices.ContainsFunc(slices.Collect(maps.Values(d.AdditionalSources)), speaks)
}

// RingValues tells that compare-exchange values may have changed. It never waits.
func (s *Set) RingValues() {
	for _, x := range s.list.Load().all {
		if x.program.values {
			x.ring()
		}
	}
}

// withValues runs fn while the world has the values, if maps want them.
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

// noteValues has the items mapped again whose maps looked at a value that has changed.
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
		ok = c.Seek(append(referred, 1)) // behind all that looked at this one
	}
	return c.Err()
}

// CompareExchange implements entry.World.
func (w *world) CompareExchange(key string) (jsondoc.Value, bool, error) {
	switch {
	case w.values == nil: // readsValues has not found the name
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
