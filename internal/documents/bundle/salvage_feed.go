package bundle

import (
	"iter"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
)

// SalvageFeed is like Feed, but skips the rows that damage has made unreadable. It is much slower.
func (s *Store) SalvageFeed(tx *storage.ReadTx, after int64, kinds Kinds) iter.Seq2[Change, error] {
	tx.SalvageRows()
	return func(yield func(Change, error) bool) {
		last, err := s.LastEtag(tx)
		for etag := after; err == nil; {
			var kind Kind
			if kind, etag, err = s.nextListedChange(tx, kinds, etag, last); err != nil || etag > last {
				break
			}
			change, found, readErr := s.changeAt(tx, NewKinds(kind), etag)
			if found && !yield(change, nil) {
				return
			}
			err = unlessCorrupt(readErr)
		}
		if err != nil {
			yield(Change{}, err)
		}
	}
}

// changeAt returns the row with an etag.
func (s *Store) changeAt(tx storage.Tx, kinds Kinds, etag int64) (_ Change, found bool, _ error) {
	for c, err := range s.Feed(tx, etag-1, kinds) {
		return c, err == nil && c.Etag == etag, err
	}
	return Change{}, false, nil
}

// nextListedChange returns the lowest etag after the given one that an intact part of an index lists, or
// last+1 if there is none.
func (s *Store) nextListedChange(tx storage.Tx, kinds Kinds, after, last int64) (kind Kind, etag int64, err error) {
	etag = last + 1
	for k, readRows := range rowsByKind {
		if kinds&(1<<k) == 0 {
			continue
		}
		start := firstReadable(after, last, func(from int64) bool {
			_, err := readRows(s, tx, from)
			return fault.Of(err) != fault.Corrupt
		})
		rows, err := readRows(s, tx, start)
		if unlessCorrupt(err) != nil {
			return 0, 0, err
		}
		if next, ok := rows.Peek(); err == nil && ok && int64(next) < etag {
			kind, etag = Kind(k), int64(next)
		}
	}
	return kind, etag, nil
}

// firstReadable returns the end of the unreadable range that starts at from, but at most last. It uses an
// exponential search, because epochs leave large gaps between etags.
func firstReadable(from, last int64, isReadable func(int64) bool) int64 {
	low, high := from, from
	for step := int64(1); high < last && !isReadable(high); step *= 2 {
		low, high = high+1, min(high+step, last)
	}
	for low < high {
		if middle := low + (high-low)/2; isReadable(middle) {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return high
}

func unlessCorrupt(err error) error {
	if fault.Of(err) == fault.Corrupt {
		return nil
	}
	return err
}
