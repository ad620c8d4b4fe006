package database

import (
	"encoding/binary"
	"math"

	"github.com/rookerydb/rookery/internal/database/recording"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// ChangeSeries changes one time series of a document.
type ChangeSeries struct {
	In  bundle.SeriesChange
	Out bundle.SeriesResult
}

// Run implements Command.
func (c *ChangeSeries) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.Out, err = store.ChangeSeries(tx, c.In)
	return err
}

// SizeBytes implements Command.
func (c *ChangeSeries) SizeBytes() int {
	const entryBytes = 24 // the size of an entry with one value, which is the common case
	return len(c.In.ID) + len(c.In.Name) + entryBytes*(len(c.In.Appends)+len(c.In.Increments))
}

// Traits implements Command.
func (c *ChangeSeries) Traits() Traits {
	if len(c.In.Appends) == 0 && len(c.In.Increments) == 0 {
		return FreesSpace
	}
	return Ordinary
}

// CopySeries merges entries of one time series into another.
type CopySeries struct {
	In  bundle.SeriesCopy
	Out bundle.SeriesResult
}

// Run implements Command.
func (c *CopySeries) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.Out, err = store.CopySeries(tx, c.In)
	return err
}

// SizeBytes implements Command.
func (c *CopySeries) SizeBytes() int { return len(c.In.ID) + len(c.In.TargetID) }

// Traits implements Command.
func (c *CopySeries) Traits() Traits { return Ordinary }

// ApplySeriesPolicies rolls up a time series and enforces its retention. It does at most one
// transaction's worth of work.
type ApplySeriesPolicies struct {
	ID, Name string
	Policies *timeseries.Configuration
	Now      timeseries.Instant
	HasMore  bool // the result: more work remains
}

// Run implements Command.
func (c *ApplySeriesPolicies) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.HasMore, err = store.ApplySeriesPolicies(tx, c.ID, c.Name, c.Policies, c.Now)
	return err
}

// SizeBytes implements Command.
func (c *ApplySeriesPolicies) SizeBytes() int { return len(c.ID) }

// Traits implements Command.
func (c *ApplySeriesPolicies) Traits() Traits { return Ordinary }

// encodeChangeSeries encodes a ChangeSeries for a recording; see recording.Kind.
func encodeChangeSeries(in *bundle.SeriesChange) [][]byte {
	var deletes []byte
	for _, r := range in.Deletes {
		deletes = append(append(deletes, encodeNumberField(int64(r.From))...), encodeNumberField(int64(r.To))...)
	}
	return [][]byte{[]byte(in.ID), []byte(in.Name), deletes, appendEntries(nil, in.Appends), appendEntries(nil, in.Increments)}
}

// appendEntries appends each entry as its timestamp (8 bytes), the number of values (1 byte), the
// values (8 bytes each), the length of the tag (1 byte) and the tag. Numbers are big endian.
func appendEntries(dst []byte, entries []timeseries.Entry) []byte {
	for _, e := range entries {
		dst = binary.BigEndian.AppendUint64(dst, uint64(e.At))
		dst = append(dst, byte(len(e.Values)))
		for _, v := range e.Values {
			dst = binary.BigEndian.AppendUint64(dst, math.Float64bits(v))
		}
		dst = append(append(dst, byte(len(e.Tag))), e.Tag...)
	}
	return dst
}

// decodeEntries reverses appendEntries. The header of an entry is its timestamp and, in byte 8, the
// number of its values.
func decodeEntries(src []byte) (entries []timeseries.Entry, err error) {
	for len(src) > 0 {
		var e timeseries.Entry
		const headerBytes = 9
		if len(src) < headerBytes || len(src) < headerBytes+8*int(src[8])+1 {
			return nil, &recording.DecodeError{Reason: "a time series entry is truncated"}
		}
		e.At, e.Values = timeseries.Instant(binary.BigEndian.Uint64(src)), make([]float64, src[8])
		src = src[headerBytes:]
		for i := range e.Values {
			e.Values[i] = math.Float64frombits(binary.BigEndian.Uint64(src[8*i:]))
		}
		src = src[8*len(e.Values):]
		n := int(src[0])
		if len(src) < 1+n {
			return nil, &recording.DecodeError{Reason: "a time series tag is truncated"}
		}
		e.Tag, src = string(src[1:1+n]), src[1+n:]
		entries = append(entries, e)
	}
	return entries, nil
}

// decodeChangeSeries decodes a recorded ChangeSeries.
func decodeChangeSeries(f *fieldReader) (Command, error) {
	c := &ChangeSeries{In: bundle.SeriesChange{ID: string(f.next()), Name: string(f.next())}}
	const rangeBytes = 16
	deletes := f.next()
	for ; len(deletes) >= rangeBytes; deletes = deletes[rangeBytes:] {
		c.In.Deletes = append(c.In.Deletes, decodeSeriesRange(deletes))
	}
	var err error
	if c.In.Appends, err = decodeEntries(f.next()); err == nil {
		c.In.Increments, err = decodeEntries(f.next())
	}
	return c, err
}

func decodeSeriesRange(src []byte) bundle.SeriesRange {
	return bundle.SeriesRange{
		From: timeseries.Instant(binary.BigEndian.Uint64(src)), To: timeseries.Instant(binary.BigEndian.Uint64(src[8:])),
	}
}

// decodeCopySeries decodes a recorded CopySeries.
func decodeCopySeries(f *fieldReader) Command {
	return &CopySeries{In: bundle.SeriesCopy{
		ID: string(f.next()), Name: string(f.next()), TargetID: string(f.next()), TargetName: string(f.next()),
		Range: bundle.SeriesRange{From: timeseries.Instant(f.number()), To: timeseries.Instant(f.number())},
	}}
}
