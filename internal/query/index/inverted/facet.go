package inverted

import (
	"bytes"
	"context"
	"encoding/binary"
	"iter"
	"math"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/spool"
)

// Bucket summarizes the matching rows that have one value in common.
type Bucket struct {
	Text string // the value as the index compares it
	Null bool   // the value is null or missing; Text is unused
	// Rows is the number of rows in the bucket.
	Rows       int
	Aggregates []Aggregate // one for each requested field, in order
}

// Aggregate holds statistics over the numbers of a field: how many there are, their sum (Total),
// and the extremes. Min and Max are undefined if Count is 0.
type Aggregate struct {
	Count        int
	Total        float64
	Min, Max     float64
	compensation float64 // accumulated rounding error of Total (Neumaier, 1974)
}

// Mean returns the average, or 0 if Count is 0.
func (a *Aggregate) Mean() float64 { return a.Total / float64(max(1, a.Count)) }

func (a *Aggregate) add(x float64) { a.merge(Aggregate{Count: 1, Total: x, Min: x, Max: x}) }

func (a *Aggregate) merge(b Aggregate) {
	if b.Count == 0 {
		return
	}
	if a.Count == 0 {
		a.Min, a.Max = b.Min, b.Max
	}
	a.Min, a.Max = min(a.Min, b.Min), max(a.Max, b.Max)
	a.Count += b.Count
	total := a.Total + b.Total
	if math.Abs(a.Total) >= math.Abs(b.Total) {
		a.compensation += (a.Total - total) + b.Total
	} else {
		a.compensation += (b.Total - total) + a.Total
	}
	a.compensation += b.compensation
	a.Total = total
}

// merge adds the rows of another part of the same bucket.
func (b *Bucket) merge(part *Bucket) {
	b.Text = min(b.Text, part.Text)
	b.Rows += part.Rows
	for i := range b.Aggregates {
		b.Aggregates[i].merge(part.Aggregates[i])
	}
}

// finish applies the compensation to the totals.
func (b *Bucket) finish() {
	for i := range b.Aggregates {
		a := &b.Aggregates[i]
		a.Total, a.compensation = a.Total+a.compensation, 0
	}
}

// appendBucket encodes b for a spool.Sorter.
func appendBucket(dst []byte, b *Bucket) []byte {
	header := uint64(b.Rows) << 1
	if b.Null {
		header |= 1
	}
	dst = binary.AppendUvarint(dst, header)
	for _, a := range b.Aggregates {
		for _, x := range [...]float64{float64(a.Count), a.Total, a.Min, a.Max, a.compensation} {
			dst = binary.BigEndian.AppendUint64(dst, math.Float64bits(x))
		}
	}
	return append(dst, b.Text...)
}

// decode reverses appendBucket. b.Aggregates must already have the right length.
func (b *Bucket) decode(src []byte) {
	header, n := binary.Uvarint(src)
	b.Rows, b.Null = int(header>>1), header&1 != 0
	next := func() float64 {
		n += 8
		return math.Float64frombits(binary.BigEndian.Uint64(src[n-8:]))
	}
	for i := range b.Aggregates {
		b.Aggregates[i] = Aggregate{Count: int(next()), Total: next(), Min: next(), Max: next(), compensation: next()}
	}
	b.Text = string(src[n:])
}

// BucketKeyFunc appends a key for b that sorts bytewise in the desired order.
type BucketKeyFunc func(dst []byte, b *Bucket) []byte

// bucketSorter sorts the complete buckets of a facet.
type bucketSorter struct {
	spool.Sorter
	appendKey  BucketKeyFunc
	key, value []byte
}

func (s *bucketSorter) add(ctx context.Context, b *Bucket) error {
	b.finish()
	s.key = s.appendKey(s.key[:0], b)
	s.value = appendBucket(s.value[:0], b)
	return s.Add(ctx, s.key, s.value)
}

// Buckets yields one bucket for each distinct value of field among the matching rows, sorted by key.
// The spellings of a date or a time span share a bucket, which has the least of their texts. All rows
// with null or no value share a bucket too, which precedes others with the same key. A row with several
// values is in several buckets. Each bucket has one Aggregate for each name in aggregateFields, and is
// valid until the next one is requested.
func (r *Result) Buckets(field string, key BucketKeyFunc, aggregateFields ...string) iter.Seq2[*Bucket, error] {
	return func(yield func(*Bucket, error) bool) {
		sorter := bucketSorter{appendKey: key}
		defer sorter.Close()
		if err := r.collectBuckets(&sorter, field, aggregateFields); err != nil {
			yield(nil, err)
			return
		}
		b := &Bucket{Aggregates: make([]Aggregate, len(aggregateFields))}
		for record, err := range sorter.Sorted(r.search.ctx) {
			if err == nil {
				b.decode(record.Value)
			}
			if !yield(b, err) {
				return
			}
		}
	}
}

func (r *Result) collectBuckets(out *bucketSorter, field string, aggregateFields []string) error {
	f, err := r.search.field(field)
	if err != nil {
		return err
	}
	found, err := r.matchSet()
	if err != nil {
		return err
	}
	if f != nil && len(aggregateFields) == 0 && r.search.prefersTermScan(found.count) {
		if ok, err := r.search.countByTerms(out, f, found); ok || err != nil {
			return err
		}
		out.Close()
	}
	c, err := r.search.newFacetCollector(aggregateFields)
	if err != nil {
		return err
	}
	defer c.close()
	if err := c.addRows(found, f); err != nil {
		return err
	}
	return c.finish(out)
}

// Bucket returns one bucket, without a text, for the matching rows that also match q.
func (r *Result) Bucket(q Query, aggregateFields ...string) (Bucket, error) {
	c, err := r.search.newFacetCollector(aggregateFields)
	if err != nil {
		return Bucket{}, err
	}
	found, err := r.matchSet()
	if err != nil {
		return Bucket{}, err
	}
	if q, err = r.search.resolveDates(q); err != nil {
		return Bucket{}, err
	}
	rows, err := r.search.filterRows(found, q)
	if err != nil || len(aggregateFields) == 0 {
		return Bucket{Rows: rows.count}, err
	}
	err = c.addRows(rows, nil)
	c.null.finish()
	return Bucket{Rows: c.null.Rows, Aggregates: c.null.Aggregates}, err
}

// countByTerms adds the buckets of f for the given rows to out, without aggregates. It scans the terms
// of the field, which is cheaper than reading records if many rows match. It returns false if the
// buckets are invalid, because two terms are spellings of the same value.
func (s *searcher) countByTerms(out *bucketSorter, f *Field, rows rowSet) (ok bool, err error) {
	scan := orderedScan{searcher: s, rows: rows, order: ordering{{By: ByText, field: f}}}
	multiValued, err := s.rowsWithMeta(markMultiValued, f.number)
	if err != nil {
		return false, err
	}
	scan.multiValued = multiValued.and(rows)
	missing, err := scan.rowsWithoutValue()
	if err != nil {
		return false, err
	}
	// A row that has null in addition to other values also belongs in the null bucket, but
	// rowsWithoutValue omits it.
	nulls, err := s.rowsWithTerm(f.number, []byte{markNull})
	if err != nil {
		return false, err
	}
	builder := newRowSetBuilder(s.rowLimit)
	builder.addSet(missing)
	builder.addSet(nulls.and(rows))
	b := &Bucket{Null: true, Rows: builder.build().count}
	if b.Rows > 0 {
		if err := out.add(s.ctx, b); err != nil {
			return false, err
		}
	}
	texts, err := s.iterateTexts(f, nil, false)
	if err != nil {
		return false, err
	}
	var temporal spool.Sorter
	defer temporal.Close()
	var buf [64]byte
	for texts.next() {
		n := scan.matchingRows(texts.blocks).count
		if n == 0 {
			continue
		}
		*b = Bucket{Text: string(texts.text), Rows: n}
		err := out.add(s.ctx, b)
		if key, isTemporal := scalar.AppendCanonical(buf[:0], texts.text); isTemporal && err == nil {
			err = temporal.Add(s.ctx, key, nil)
		}
		if err != nil {
			return false, err
		}
	}
	previous := buf[:0]
	for record, err := range temporal.Sorted(s.ctx) {
		if err != nil || bytes.Equal(record.Key, previous) {
			return false, err
		}
		previous = append(previous[:0], record.Key...)
	}
	return true, texts.err()
}

// facetCollector assigns rows to buckets by reading the record of each row. Whenever its memory is
// full, it moves the buckets to a sorter, which later brings the parts of each bucket together.
type facetCollector struct {
	*searcher
	aggregated []*Field               // the fields to aggregate; an element is nil if no row has that field
	buckets    map[string]*openBucket // by canonical text
	null       openBucket
	rowBuckets []*Bucket // buffer for the buckets of the current row
	rowCount   int

	bucketMemory memory.Reservation
	bytesMax     int64         // of bucketMemory, between two rows
	parts        *spool.Sorter // nil while all buckets are in memory
}

type openBucket struct {
	Bucket
	lastRow int // the value of facetCollector.rowCount when a row was last added
}

const (
	// The memory of an openBucket apart from its text, and of each of its aggregates.
	openBucketBytes = 128
	aggregateBytes  = 40
	// A facetCollector takes up to 1/facetMemoryShare of the limit of its account. If it cannot have
	// that, it keeps facetBytesMin.
	facetMemoryShare = 16
	facetBytesMin    = 256 << 10
)

func (s *searcher) newFacetCollector(aggregateFields []string) (*facetCollector, error) {
	account := memory.FromContext(s.ctx)
	c := &facetCollector{
		searcher: s, buckets: map[string]*openBucket{},
		bucketMemory: account.NewReservation(), bytesMax: account.BytesMax() / facetMemoryShare,
	}
	c.null.Bucket = Bucket{Null: true, Aggregates: make([]Aggregate, len(aggregateFields))}
	for _, name := range aggregateFields {
		f, err := s.field(name)
		if err != nil {
			return nil, err
		}
		c.aggregated = append(c.aggregated, f)
	}
	return c, nil
}

// addRows adds each row to the buckets for its values in field. If field is nil, all rows go into
// one bucket.
func (c *facetCollector) addRows(rows rowSet, field *Field) error {
	return c.loadRecords(rows, func(_ uint32, r *record) error {
		if c.bucketMemory.Bytes() > c.bytesMax {
			if err := c.spill(); err != nil {
				return err
			}
		}
		c.rowCount++
		buckets, err := c.findBuckets(r, field)
		if err != nil {
			return err
		}
		return c.addRow(r, buckets)
	})
}

// findBuckets returns the buckets that a row belongs to, without duplicates.
func (c *facetCollector) findBuckets(r *record, field *Field) (buckets []*Bucket, err error) {
	buckets = c.rowBuckets[:0]
	var terms []byte
	if field != nil {
		data, _, err := r.field(field.number)
		if err != nil {
			return nil, err
		}
		terms = data.terms
	}
	var buf [64]byte
	for len(terms) > 0 {
		var term []byte
		if term, terms, err = cutTerm(terms); err != nil {
			return nil, err
		}
		b, err := c.ensureBucket(termText(buf[:0], term))
		if err != nil {
			return nil, err
		}
		if b.lastRow != c.rowCount {
			b.lastRow = c.rowCount
			buckets = append(buckets, &b.Bucket)
		}
	}
	if len(buckets) == 0 {
		buckets = append(buckets, &c.null.Bucket)
	}
	c.rowBuckets = buckets
	return buckets, nil
}

// ensureBucket returns the bucket for text, or the null bucket if hasValue is false. It creates the
// bucket if necessary.
func (c *facetCollector) ensureBucket(text []byte, hasValue bool) (*openBucket, error) {
	if !hasValue {
		return &c.null, nil
	}
	var buf [64]byte
	key, isTemporal := scalar.AppendCanonical(buf[:0], text)
	if !isTemporal {
		key = text
	}
	b := c.buckets[string(key)]
	if b == nil {
		if err := c.reserveBucket(int64(openBucketBytes + 2*len(text) + aggregateBytes*len(c.aggregated))); err != nil {
			return nil, err
		}
		b = &openBucket{Text: string(text), Aggregates: make([]Aggregate, len(c.aggregated))}
		c.buckets[string(key)] = b
	} else if isTemporal && string(text) < b.Text {
		b.Text = string(text)
	}
	return b, nil
}

// reserveBucket reserves n bytes. The buckets cannot be moved in the middle of a row, so without free
// memory it lowers c.bytesMax for the next row, and waits only if this row has very many values.
func (c *facetCollector) reserveBucket(n int64) error {
	if c.bucketMemory.TryGrow(n) == nil {
		return nil
	}
	held := c.bucketMemory.Bytes()
	c.bytesMax = min(c.bytesMax, max(held, facetBytesMin))
	if held+n > c.bytesMax+facetBytesMin {
		return c.bucketMemory.Grow(c.ctx, n)
	}
	c.bucketMemory.ForceGrow(n)
	return nil
}

// addRow adds a row and its numbers to the given buckets.
func (c *facetCollector) addRow(r *record, buckets []*Bucket) error {
	for _, b := range buckets {
		b.Rows++
	}
	for i, f := range c.aggregated {
		if f == nil {
			continue
		}
		data, _, err := r.field(f.number)
		if err != nil {
			return err
		}
		for rest := data.terms; len(rest) > 0; {
			var term []byte
			if term, rest, err = cutTerm(rest); err != nil {
				return err
			}
			if n, ok := termNumberOrTicks(term); ok {
				for _, b := range buckets {
					b.Aggregates[i].add(n.approx)
				}
			}
		}
	}
	return nil
}

// spill moves the buckets, except that for null, to c.parts.
func (c *facetCollector) spill() error {
	if c.parts == nil {
		c.parts = &spool.Sorter{}
	}
	var value []byte
	return c.drain(func(key string, b *Bucket) error {
		value = appendBucket(value[:0], b)
		return c.parts.Add(c.ctx, []byte(key), value)
	})
}

// drain removes the buckets from memory, and passes them to add.
func (c *facetCollector) drain(add func(key string, b *Bucket) error) error {
	defer c.bucketMemory.Release()
	for key, b := range c.buckets {
		if err := add(key, &b.Bucket); err != nil {
			return err
		}
	}
	c.buckets = map[string]*openBucket{}
	return nil
}

// finish adds the complete buckets to out.
func (c *facetCollector) finish(out *bucketSorter) error {
	if c.null.Rows > 0 {
		if err := out.add(c.ctx, &c.null.Bucket); err != nil {
			return err
		}
	}
	if c.parts == nil {
		return c.drain(func(_ string, b *Bucket) error { return out.add(c.ctx, b) })
	}
	if err := c.spill(); err != nil {
		return err
	}
	var key []byte
	whole := &Bucket{Aggregates: make([]Aggregate, len(c.aggregated))}
	part := &Bucket{Aggregates: make([]Aggregate, len(c.aggregated))}
	for record, err := range c.parts.Sorted(c.ctx) {
		if err != nil {
			return err
		}
		part.decode(record.Value)
		if whole.Rows > 0 && bytes.Equal(record.Key, key) {
			whole.merge(part)
			continue
		}
		if whole.Rows > 0 {
			if err := out.add(c.ctx, whole); err != nil {
				return err
			}
		}
		whole, part = part, whole
		key = append(key[:0], record.Key...)
	}
	return out.add(c.ctx, whole)
}

func (c *facetCollector) close() {
	c.bucketMemory.Release()
	if c.parts != nil {
		c.parts.Close()
	}
}
