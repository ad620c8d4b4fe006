package inverted

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/query/index/runs"
	"github.com/rookerydb/rookery/internal/storage"
)

// A bulk build starts when the caller calls runs.Create on an index without rows. Flush then adds
// the changes to the blocks of terms to sorted runs, and MergeRuns finally writes each block once,
// in key order. Meta terms bypass the runs: they are few, and sort before all other terms. The
// index cannot be searched until MergeRuns has finished.
//
// The key of a record is the key of its block. The value is a list of changes, so that concatenated
// values have the effect of applying them in order. A change to postings is an offset with
// removalFlag if the row is removed. A change to counts is an entry whose count may be zero.
const (
	postingBytes = 2
	removalFlag  = 1 << 15
)

// EmptyReader returns a Reader that finds nothing, for searches during a bulk build.
func EmptyReader(tx storage.Tx) *Reader { return &Reader{tx: tx} }

// addToRun adds f.netPostings and f.netCounts to the run, for the term with the given key prefix.
func (f *flushState) addToRun(run *runs.Writer, prefix []byte) {
	for changes := f.netPostings; len(changes) > 0; {
		block := changes[0].block()
		for f.value = f.value[:0]; len(changes) > 0 && changes[0].block() == block; changes = changes[1:] {
			change := changes[0].offset()
			if !changes[0].isAdd() {
				change |= removalFlag
			}
			f.value = binary.LittleEndian.AppendUint16(f.value, change)
		}
		f.addRunRecord(run, prefix, block)
	}
	for changes := f.netCounts; len(changes) > 0; {
		block := changes[0].block()
		for f.value = f.value[:0]; len(changes) > 0 && changes[0].block() == block; changes = changes[1:] {
			f.value = appendCount(f.value, changes[0])
		}
		f.addRunRecord(run, prefix, block|countsFlag)
	}
}

func (f *flushState) addRunRecord(run *runs.Writer, prefix []byte, block uint32) {
	if f.err == nil {
		f.key = appendBlockNumber(append(f.key[:0], prefix...), block)
		f.err = run.Add(f.key, f.value)
	}
}

// MergeRuns performs one step of merging the runs of a bulk build into the terms tree, and reports
// whether the index is complete. Flush must not be called between the first step and the last.
func MergeRuns(tx *storage.WriteTx, limits runs.Limits) (done bool, err error) {
	terms, err := tx.WriteTree(termsName)
	if err != nil {
		return false, err
	}
	terms.SetLeafReserve(leafReserveBytes)
	defer terms.SetLeafReserve(0)
	var block []byte
	return runs.Merge(tx, limits, func(key, changes []byte) (err error) {
		if block, err = appendMergedBlock(block[:0], key, changes); err != nil || len(block) == 0 {
			return err
		}
		return terms.Put(key, block)
	})
}

// checkRuns verifies the encoding of the runs of a bulk build.
func checkRuns(tx storage.Tx) error {
	return runs.Check(tx, func(key, changes []byte) error {
		_, err := appendMergedBlock(nil, key, changes)
		return err
	})
}

// appendMergedBlock appends the block that results from applying changes to an empty one.
func appendMergedBlock(dst, key, changes []byte) ([]byte, error) {
	if len(key) > fieldNumberBytes+blockNumberBytes {
		isCounts := blockNumber(key[len(key)-blockNumberBytes:]) >= countsFlag
		if isCounts && len(changes)%countBytes == 0 {
			return appendMergedCounts(dst, changes), nil
		}
		if !isCounts && len(changes)%postingBytes == 0 {
			return appendMergedPostings(dst, changes), nil
		}
	}
	return nil, &FormatError{What: "record of a run", Reason: "invalid length"}
}

func appendMergedPostings(dst, changes []byte) []byte {
	if !isBitmapBlock(changes) && checkBlock(changes) == "" { // a few additions in row order
		return append(dst, changes...)
	}
	var rows bitmap
	for ; len(changes) > 0; changes = changes[postingBytes:] {
		change := binary.LittleEndian.Uint16(changes)
		word, bit := change%blockRows/64, uint64(1)<<(change%64)
		if change&removalFlag == 0 {
			rows[word] |= bit
		} else {
			rows[word] &^= bit
		}
	}
	return rows.appendTo(dst)
}

func appendMergedCounts(dst, changes []byte) []byte {
	var counts [1 << countBlockBits]uint16
	low, high := uint32(len(counts)), uint32(0)
	for c := range decodeCounts(0, changes) {
		counts[c.row] = uint16(c.n)
		low, high = min(low, c.row), max(high, c.row)
	}
	for row := low; row <= high; row++ {
		if counts[row] > 0 {
			dst = appendCount(dst, countEntry{row, int(counts[row])})
		}
	}
	return dst
}
