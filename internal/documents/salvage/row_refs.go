package salvage

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/documents/blob/blobrow"
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/dump/item"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// rowRef records where a row is stored, and where it belongs in the output. References sort by
// object, kind, part and rank, so the rows of one object are adjacent. Rows that agree in the first
// three fields are versions of the same part. Among them, the best comes first: a version in use,
// and then the newest.
//
// The meaning of the three fields depends on the row:
//
//	row            object               kind                 part
//	document       hash of the ID       documentRef          ordinal of the row in the scan
//	counter group  hash of document ID  countersRef          hash of the first counter's name
//	deleted range  hash of document ID  deletedRangeRef      etag
//	segment        hash of document ID  hash of series key   start time
//	revision       etag                 hash of the key      0
//	chunk          content's number     0                    position among the content's chunks
//
// A segment holds entries of a time series, and a chunk holds a piece of an attachment's content.
type rowRef struct {
	object xxh3.Uint128 // the document, revision or attachment content that the row belongs to
	// groups the rows of one object; this is not the kind in the row's header
	kind uint64
	// distinguishes the rows of one object and kind
	part     uint64
	rank     uint64  // orders the versions of one part; see versionRank
	page     page.No // position in the data file of the page or run that holds the row
	checksum uint64  // checksum of the row, by which rowFinder finds it within the page
}

// rowRefBytes is the encoded size of a rowRef: seven 64-bit numbers.
const rowRefBytes = 56

// The references of a document sort in this order: the document row, if it lists counters or time
// series; the counter groups; the deleted ranges; and the segments, series by series.
const (
	documentRef = iota
	countersRef
	deletedRangeRef
	// the lowest kind of a segment, whose kind is the hash of its series key, raised to at least
	// this value
	seriesRef
)

// versionRank returns a sort key that is lower for rows in use, and among rows of equal usage is
// lower for newer rows. etag is the row's etag or, for revisions and chunks, the transaction of its
// page. The top bit of the key is unusedRank, and the other bits are the complement of etag.
func versionRank(etag uint64, u pageUsage) uint64 {
	rank := ^etag &^ unusedRank
	if u == unused {
		rank |= unusedRank
	}
	return rank
}

const unusedRank = 1 << 63

// unused reports whether the row was found in unused space.
func (r *rowRef) unused() bool { return r.rank&unusedRank != 0 }

// etag returns the etag that was passed to versionRank.
func (r *rowRef) etag() int64 { return int64(^r.rank &^ unusedRank) }

// samePart reports whether r and o refer to versions of the same part.
func (r *rowRef) samePart(o *rowRef) bool {
	return r.object == o.object && r.kind == o.kind && r.part == o.part
}

func compareRefs(a, b rowRef) int {
	return cmp.Or(
		cmp.Compare(a.object.Hi, b.object.Hi), cmp.Compare(a.object.Lo, b.object.Lo), cmp.Compare(a.kind, b.kind),
		cmp.Compare(a.part, b.part),
		cmp.Compare(a.rank, b.rank), cmp.Compare(a.page, b.page), cmp.Compare(a.checksum, b.checksum),
	)
}

func (r *rowRef) append(dst []byte) []byte {
	for _, n := range [...]uint64{r.object.Hi, r.object.Lo, r.kind, r.part, r.rank, uint64(r.page), r.checksum} {
		dst = binary.LittleEndian.AppendUint64(dst, n)
	}
	return dst
}

func decodeRowRef(src []byte) rowRef {
	n := func(i int) uint64 { return binary.LittleEndian.Uint64(src[8*i:]) }
	return rowRef{object: xxh3.Uint128{Hi: n(0), Lo: n(1)}, kind: n(2), part: n(3), rank: n(4), page: page.No(n(5)), checksum: n(6)}
}

// rowRefs holds the references to all extension rows, grouped by the step that writes them.
type rowRefs struct {
	documents sorter // document rows, counters and time series
	revisions sorter
	chunks    sorter

	chunkBytes int64 // total size of the data in all chunk rows
}

// add records an extension row that was found at the given page, which transaction tx has written.
// If the row is malformed, add returns the reason instead. It ignores rows of kinds that salvage
// does not write.
func (rr *rowRefs) add(r *row.Row, pageNo page.No, tx uint64, usage pageUsage) (reason string, err error) {
	ref := rowRef{page: pageNo, checksum: r.Checksum()}
	switch r.Kind() {
	case docrow.RevisionKind:
		// sort revisions in the order of their creation
		ref.object.Lo, ref.rank = uint64(docrow.Etag(r)), versionRank(tx, usage)
		ref.kind = xxh3.Hash(r.Field(docrow.FieldKey))
		return "", rr.revisions.add(ref)
	case blobrow.ChunkKind:
		c, ok := blobrow.DecodeChunk(r)
		if !ok {
			return "it is not a valid attachment chunk", nil
		}
		ref.object.Lo, ref.part, ref.rank = c.Number, uint64(c.Index), versionRank(tx, usage)
		rr.chunkBytes += int64(len(c.Data))
		return "", rr.chunks.add(ref)
	case countrow.Kind:
		document, ok := countersOwner(r)
		if !ok {
			return "it is not a valid counter group", nil
		}
		ref.object, ref.kind = xxh3.Hash128(document), countersRef
		ref.part = xxh3.Hash(r.Field(countrow.FieldFirst))
		ref.rank = versionRank(binary.BigEndian.Uint64(r.Field(countrow.FieldEtag)), usage)
	case seriesrow.SegmentKind:
		document, key, ok := segmentOwner(r)
		if !ok {
			return "it is not a valid time series segment", nil
		}
		ref.object, ref.kind = xxh3.HashString128(document), max(seriesRef, xxh3.Hash(r.Field(seriesrow.FieldSeriesKey)))
		ref.part = uint64(key.At - timeseries.InstantMin)
		ref.rank = versionRank(binary.BigEndian.Uint64(r.Field(seriesrow.FieldEtag)), usage)
	case seriesrow.DeletedRangeKind:
		document, _, ok := decodeDeletedRange(r)
		if !ok {
			return "it is not a valid deleted range of a time series", nil
		}
		ref.object, ref.kind = xxh3.HashString128(document), deletedRangeRef
		ref.part = binary.BigEndian.Uint64(r.Field(seriesrow.FieldDeletedEtag))
		ref.rank = versionRank(ref.part, usage)
	default:
		return "", nil
	}
	return "", rr.documents.add(ref)
}

func (rr *rowRefs) close() error {
	return errors.Join(rr.documents.close(), rr.revisions.close(), rr.chunks.close())
}

// addDocument records a document row if it lists counters or time series.
func (rr *rowRefs) addDocument(f foundRow) error {
	flags, _, _ := docrow.DecodeFlags(f.row.Field(docrow.FieldFlags))
	if f.row.Kind() == docrow.TombstoneKind || flags&(docrow.HasCounters|docrow.HasTimeSeries) == 0 {
		return nil
	}
	return rr.documents.add(rowRef{object: idHash(f.row), kind: documentRef, part: uint64(f.ordinal), page: f.position, checksum: f.row.Checksum()})
}

// countersOwner returns the lowercase ID of the document that a counter group belongs to. The row
// stores that ID with a terminating zero byte.
func countersOwner(r *row.Row) (document []byte, ok bool) {
	if r.Fields() != countrow.Fields || len(r.Field(countrow.FieldEtag)) != 8 {
		return nil, false
	}
	id := r.Field(countrow.FieldDocument)
	if len(id) < 2 || id[len(id)-1] != 0 {
		return nil, false
	}
	return id[:len(id)-1], true
}

// segmentOwner returns the lowercase ID of the document that a segment belongs to, and the
// segment's key.
func segmentOwner(r *row.Row) (document string, key timeseries.Key, ok bool) {
	if r.Fields() != seriesrow.FieldCount || len(r.Field(seriesrow.FieldEtag)) != 8 {
		return "", key, false
	}
	document, _, ok = seriesrow.SplitSeriesKey(r.Field(seriesrow.FieldSeriesKey))
	key, err := timeseries.DecodeKey(r.Field(seriesrow.FieldKey))
	return document, key, ok && err == nil
}

// decodeDeletedRange returns the deleted range in a row, and the lowercase ID of its document.
func decodeDeletedRange(r *row.Row) (document string, deleted item.DeletedRange, ok bool) {
	if r.Fields() != seriesrow.FieldCount || len(r.Field(seriesrow.FieldDeletedEtag)) != 8 {
		return "", deleted, false
	}
	document, deleted.Name, ok = seriesrow.SplitSeriesKey(r.Field(seriesrow.FieldSeriesKey))
	var err error
	deleted.From, deleted.To, err = seriesrow.DecodeRange(r.Field(seriesrow.FieldFrom), r.Field(seriesrow.FieldTo))
	return document, deleted, ok && err == nil
}

// sorter is an external merge sort for row references. References that do not fit into memory are
// spilled to a temporary file in sorted runs, which are merged when they are read. A sorted run is
// a sequence of references, and has nothing to do with an overflow run of pages.
type sorter struct {
	refs        []rowRef
	inMemoryMax int // maximum number of references in memory
	temp        tempFile
	runLengths  []int // number of references in each sorted run of the file
}

func (s *sorter) add(ref rowRef) error {
	s.refs = append(s.refs, ref)
	if len(s.refs) < s.inMemoryMax {
		return nil
	}
	return s.spill()
}

// spill writes the references in memory to the temporary file, as a sorted run.
func (s *sorter) spill() error {
	slices.SortFunc(s.refs, compareRefs)
	block := make([]byte, 0, len(s.refs)*rowRefBytes)
	for i := range s.refs {
		block = s.refs[i].append(block)
	}
	s.runLengths, s.refs = append(s.runLengths, len(s.refs)), s.refs[:0]
	return s.temp.write(block, s.temp.reserve(len(block)))
}

// forEach calls fn for all references in sorted order. It may be called repeatedly, but add must
// not be called afterwards.
func (s *sorter) forEach(fn func(ref *rowRef) error) error {
	if len(s.runLengths) > 0 {
		return s.merge(fn)
	}
	slices.SortFunc(s.refs, compareRefs)
	for i := range s.refs {
		if err := fn(&s.refs[i]); err != nil {
			return err
		}
	}
	return nil
}

// merge implements forEach for a sorter that has spilled.
func (s *sorter) merge(fn func(ref *rowRef) error) error {
	if len(s.refs) > 0 {
		if err := s.spill(); err != nil {
			return err
		}
	}
	heads := make([]*sortedRun, 0, len(s.runLengths))
	off := int64(0)
	for _, n := range s.runLengths {
		r := &sortedRun{file: &s.temp, off: off, remaining: n}
		if err := r.next(); err != nil {
			return err
		}
		heads = append(heads, r)
		off += int64(n) * rowRefBytes
	}
	slices.SortFunc(heads, func(a, b *sortedRun) int { return compareRefs(a.head, b.head) })
	for len(heads) > 0 {
		first := heads[0]
		ref := first.head
		if err := fn(&ref); err != nil {
			return err
		}
		if err := first.next(); err != nil {
			return err
		}
		if first.done {
			heads = heads[1:]
			continue
		}
		i, _ := slices.BinarySearchFunc(heads[1:], first.head, func(r *sortedRun, ref rowRef) int { return compareRefs(r.head, ref) })
		copy(heads, heads[1:1+i])
		heads[i] = first
	}
	return nil
}

func (s *sorter) close() error { return s.temp.close() }

// sortedRun reads one sorted run of references from a sorter's temporary file.
type sortedRun struct {
	file      *tempFile
	off       int64
	remaining int // references not yet read from the file
	block     []byte
	// unread is the part of block that next has not decoded yet.
	unread []byte
	head   rowRef
	done   bool
}

// next advances head to the next reference.
func (r *sortedRun) next() error {
	if len(r.unread) == 0 {
		if r.remaining == 0 {
			r.done = true
			return nil
		}
		n := min(r.remaining, runRefsBuffered)
		if r.block == nil {
			r.block = make([]byte, n*rowRefBytes)
		}
		r.unread = r.block[:n*rowRefBytes]
		if err := r.file.read(r.unread, r.off); err != nil {
			return err
		}
		r.remaining -= n
		r.off += int64(len(r.unread))
	}
	r.head, r.unread = decodeRowRef(r.unread), r.unread[rowRefBytes:]
	return nil
}
