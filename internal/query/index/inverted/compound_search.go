package inverted

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/query/index/rankedset"
)

// tiedRowsMax returns the number of rows with the same sort key above which a search of their own is cheaper than
// sorting them. The number is small in test builds, to exercise that switch.
func tiedRowsMax() int {
	if invariant.Enabled {
		return 3
	}
	return shortPageGroupRowsMax
}

// scanSources offers the rows of the compounds, in exactly the order that sortRows gives. It narrows the sources
// as it advances.
func (w *pageWalk) scanSources() error {
	scan := &orderedScan{searcher: w.searcher, order: w.order}
	return w.withScan(scan, func() error {
		for {
			term, err := w.scanGroups(scan)
			if term == nil || err != nil {
				return err
			}
			if !w.searchesGroups() || term[0] == markNull { // The null term also represents missing values.
				return errSortCheaper
			}
			if err := w.emitGroup(term); err != nil {
				return err
			}
			for _, plan := range w.sources {
				if w.order[0].Descending {
					plan.to = minKey(plan.to, term)
				} else {
					plan.from = maxKey(plan.from, prefixEnd(term))
				}
			}
		}
	})
}

// scanGroups passes each group of rows that are equal under the first Order to scan, which sorts it by the
// remaining Orders. It stops before a large group, and returns its term.
func (w *pageWalk) scanGroups(scan *orderedScan) (largeGroup []byte, err error) {
	var group []uint32
	var key, groupKey []byte
	size := 0 // includes the rows that do not match
	endGroup := func() (err error) {
		if slices.Sort(group); len(group) > 0 {
			err = scan.emit(newListSet(group))
		}
		group, size = group[:0], 0
		return err
	}
	err = w.mergeRanges(w.sources, w.order[0].Descending, func(term []byte, row uint32) (more bool, err error) {
		if key, _, err = w.order[0].appendTermKey(key[:0], term); err != nil {
			return false, err
		}
		if !bytes.Equal(key, groupKey) {
			err = endGroup()
			key, groupKey = groupKey, key
		}
		if w.mayMatch(row) {
			group = append(group, row)
		}
		if size++; size > groupRowsMax || size == tiedRowsMax()+1 && (invariant.Enabled || w.searchesGroups()) {
			largeGroup = term
		}
		return !scan.stopped && largeGroup == nil, err
	})
	if err != nil || scan.stopped || largeGroup != nil {
		return largeGroup, err
	}
	return nil, endGroup()
}

// mergeRanges calls visit with the sort term and the row of each key of the plans, in the
// order of the terms, until visit returns false or an error.
func (s *searcher) mergeRanges(plans []*compoundPlan, reverse bool, visit func(term []byte, row uint32) (bool, error)) error {
	type keyRange struct {
		keys        *rankedset.Iterator
		prefixBytes int
		head        []byte // the current key, without the prefix
	}
	var ranges []*keyRange // sorted by head, with the next one last
	advance := func(r *keyRange) error {
		key, err := r.keys.Next()
		if key == nil {
			return err
		}
		if len(key) <= r.prefixBytes+rowNumberBytes {
			return errMalformedTerm
		}
		r.head = key[r.prefixBytes:]
		i, _ := slices.BinarySearchFunc(ranges, r, func(a, b *keyRange) int {
			if reverse {
				return bytes.Compare(a.head, b.head)
			}
			return bytes.Compare(b.head, a.head)
		})
		ranges = slices.Insert(ranges, i, r)
		return s.chargeBudget(1)
	}
	for _, plan := range plans {
		for _, prefix := range plan.prefixes {
			keys := plan.keys.Iterate(slices.Concat(prefix, plan.from), slices.Concat(prefix, plan.to), reverse)
			if err := advance(&keyRange{keys: keys, prefixBytes: len(prefix)}); err != nil {
				return err
			}
		}
	}
	for len(ranges) > 0 {
		r := ranges[len(ranges)-1]
		ranges = ranges[:len(ranges)-1]
		end := len(r.head) - rowNumberBytes
		// A row that matches several plans is visited in the last of its ranges.
		if len(ranges) == 0 || !bytes.Equal(r.head, ranges[len(ranges)-1].head) {
			if more, err := visit(r.head[:end], binary.BigEndian.Uint32(r.head[end:])); !more || err != nil {
				return err
			}
		}
		if err := advance(r); err != nil {
			return err
		}
	}
	return nil
}
