package archive

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// Part describes a file of pages.
type Part struct {
	Object
	First, Last storage.PageNo // the lowest and the highest page in it; not all between them are there
	Pages       int
	IndexOff    int64 // where its index begins
}

// extent is adjacent pages, which are adjacent in the part too.
type extent struct {
	first storage.PageNo
	pages int
}

// PartWriter packs pages into parts, one part after the other. Its memory is used again.
type PartWriter struct {
	packing Packing
	framer  framer
	extents []extent
	part    Part
}

// NewPartWriter returns a writer with an empty part.
func NewPartWriter(p Packing) *PartWriter { return &PartWriter{packing: p} }

// Add packs whole adjacent pages, of which no is the first, and does not keep the slice. If a page comes twice, the later one counts.
func (w *PartWriter) Add(no storage.PageNo, pages []byte) error {
	n := len(pages) / PageBytes
	invariant.Assert(n > 0 && len(pages)%PageBytes == 0, "%d bytes are added to a part as pages", len(pages))
	if w.part.Pages+n > partPagesMax {
		return &TooLargeError{What: "pages in one backup file", Max: partPagesMax}
	}
	if w.part.Pages == 0 {
		w.framer.reset(w.packing, pagesContent)
		w.extents, w.part.First = w.extents[:0], no
	}
	if i := len(w.extents) - 1; i >= 0 && w.extents[i].first+storage.PageNo(w.extents[i].pages) == no {
		w.extents[i].pages += n
	} else {
		w.extents = append(w.extents, extent{no, n})
	}
	w.part.First, w.part.Last = min(w.part.First, no), max(w.part.Last, no+storage.PageNo(n-1))
	w.part.Pages += n
	w.framer.write(pages)
	return nil
}

// Pages returns how many pages the part has so far.
func (w *PartWriter) Pages() int { return w.part.Pages }

// Finish ends the part, which must have pages. Its name is left for Manifest.PartName. The bytes are valid until the next Add: to pack
// while a part is uploaded, take turns between writers.
func (w *PartWriter) Finish() (Part, []byte) {
	invariant.Assert(w.part.Pages > 0, "a part without pages is finished")
	f := &w.framer
	if len(f.pending) > 0 {
		f.flush(0)
	}
	index := binary.AppendUvarint(f.pending, uint64(len(w.extents)))
	for _, e := range w.extents {
		index = binary.AppendUvarint(binary.AppendUvarint(index, uint64(e.first)), uint64(e.pages))
	}
	for at := headerBytes; at < len(f.out); {
		length := frameHeadBytes + int(le.Uint32(f.out[at+storedOff:]))
		index, at = binary.AppendUvarint(index, uint64(length)), at+length
	}
	part := w.part
	part.IndexOff = int64(len(f.out))
	f.out = f.appendFrames(f.out, index)
	part.Object, w.part = Describe("", f.out), Part{}
	return part, f.out
}

func (p Part) frames() int { return (p.Pages + framePages - 1) / framePages }

func (p Part) check() error {
	if p.Pages <= 0 || p.Pages > partPagesMax || p.First > p.Last || p.Last >= pageNoMax || p.IndexOff < headerBytes || p.IndexOff >= p.Size || p.Size > FileBytesMax {
		return fmt.Errorf("the description of part %q is invalid", p.Name)
	}
	return nil
}

// Stages divides parts, in their order, into groups within which no two have a page in common. The parts of a group can be restored at
// once; the groups must follow each other.
func Stages(parts []Part) [][]Part {
	var stages [][]Part
	from := 0
	for i := range parts {
		if i+1 == len(parts) || parts[i+1].First <= parts[i].Last {
			stages, from = append(stages, parts[from:i+1:i+1]), i+1
		}
	}
	return stages
}

// PartIndex knows where each page of a part is. Many goroutines may use one.
type PartIndex struct {
	part Part
	unpacker
	extents []extent
	offsets []int64 // of each frame of pages, and of the index
}

// OpenPart reads the header and the index of a part, with two range requests.
func OpenPart(ctx context.Context, t target.Target, key *Key, p Part) (*PartIndex, error) {
	if err := p.check(); err != nil {
		return nil, err
	}
	header, err := fetchRange(ctx, t, p.Name, 0, headerBytes)
	if err != nil {
		return nil, err
	}
	index, err := fetchRange(ctx, t, p.Name, p.IndexOff, p.Size-p.IndexOff)
	if err != nil {
		return nil, err
	}
	return decodeIndex(p, header, index, key)
}

func decodeIndex(p Part, header, frames []byte, key *Key) (*PartIndex, error) {
	u, err := newUnpacker(p.Name, header, key, pagesContent)
	if err != nil {
		return nil, err
	}
	b, err := u.openFrames(frames, uint64(p.frames()), (2*p.Pages+p.frames()+1)*binary.MaxVarintLen64)
	if err != nil {
		return nil, err
	}
	ok := true
	next := func(least, most uint64) uint64 {
		v, n := binary.Uvarint(b)
		if ok = ok && n > 0 && v >= least && v <= most; !ok {
			return 0
		}
		b = b[n:]
		return v
	}
	x := &PartIndex{part: p, unpacker: u, offsets: []int64{headerBytes}}
	pages := 0
	for count := next(1, uint64(p.Pages)); count > 0 && ok; count-- {
		first := next(uint64(p.First), uint64(p.Last))
		n := int(next(1, min(uint64(p.Pages-pages), uint64(p.Last)-first+1)))
		x.extents, pages = append(x.extents, extent{storage.PageNo(first), n}), pages+n
	}
	for i := 0; i < p.frames() && ok; i++ {
		x.offsets = append(x.offsets, x.offsets[i]+int64(next(frameHeadBytes, 2*FrameBytes)))
	}
	if !ok || len(b) > 0 || pages != p.Pages || x.offsets[p.frames()] != p.IndexOff {
		return nil, damaged(p.Name, "its index does not match its manifest")
	}
	return x, nil
}

// Locate says in which frame a page is, and at which byte of that frame's pages. ok is false if the part does not have it.
func (x *PartIndex) Locate(no storage.PageNo) (frame, off int, ok bool) {
	before := x.part.Pages
	for i := len(x.extents) - 1; i >= 0; i-- {
		e := x.extents[i]
		before -= e.pages
		if no >= e.first && no-e.first < storage.PageNo(e.pages) {
			at := before + int(no-e.first)
			return at / framePages, at % framePages * PageBytes, true
		}
	}
	return 0, 0, false
}

// Frames returns the number of frames that have pages.
func (x *PartIndex) Frames() int { return x.part.frames() }

// ReadFrames fetches count frames from number first on, or as many as there are, with one range request. It returns the pages of each;
// the caller may keep them. Each frame is compared with its own checksum, and authenticated if it is encrypted.
func (x *PartIndex) ReadFrames(ctx context.Context, t target.Target, first, count int) ([][]byte, error) {
	end := min(first+count, x.Frames())
	b, err := fetchRange(ctx, t, x.name, x.offsets[first], x.offsets[end]-x.offsets[first])
	if err != nil {
		return nil, err
	}
	frames := make([][]byte, end-first)
	for i := range frames {
		if frames[i], b, err = x.openPages(&frameRoom{}, b, first+i); err != nil {
			return nil, err
		}
	}
	return frames, nil
}

func (x *PartIndex) openPages(room *frameRoom, b []byte, frame int) (pages, rest []byte, err error) {
	pages, rest, _, err = x.open(room, b, uint64(frame))
	if err == nil && len(pages) != min(framePages, x.part.Pages-frame*framePages)*PageBytes {
		err = damaged(x.name, "frame %d has the wrong number of pages", frame)
	}
	return pages, rest, err
}

// PartReader reads whole parts, one after the other. Its memory is used again. The zero value works.
type PartReader struct {
	file, pages []byte
	room        frameRoom
}

// Read fetches a part, compares its SHA-256, and then gives all its pages to write, in the order in which they were added: adjacent
// ones together, up to 1 MiB, so a long run can come in several calls. The slice is valid during the call.
func (r *PartReader) Read(ctx context.Context, t target.Target, key *Key, p Part, write func(no storage.PageNo, pages []byte) error) error {
	if err := p.check(); err != nil {
		return err
	}
	b, err := Fetch(ctx, t, p.Object, r.file)
	if err != nil {
		return err
	}
	r.file = b
	return r.unpack(b, key, p, write)
}

// batchBytes is how many adjacent pages are handed on at once: few calls to write them, and still within the processor's cache.
const batchBytes = 1 << 20

func (r *PartReader) unpack(b []byte, key *Key, p Part, write func(storage.PageNo, []byte) error) error {
	x, err := decodeIndex(p, b, b[p.IndexOff:], key)
	if err != nil {
		return err
	}
	if size := min(batchBytes, p.frames()*FrameBytes); len(r.pages) < size {
		r.pages = make([]byte, size)
	}
	b = b[headerBytes:p.IndexOff]
	var ready []byte
	frame := 0
	for _, e := range x.extents {
		for e.pages > 0 {
			if len(ready) == 0 {
				if ready, b, err = r.openBatch(x, b, frame); err != nil {
					return err
				}
				frame += len(ready) / FrameBytes
			}
			n := min(e.pages, len(ready)/PageBytes)
			if err := write(e.first, ready[:n*PageBytes]); err != nil {
				return err
			}
			e, ready = extent{e.first + storage.PageNo(n), e.pages - n}, ready[n*PageBytes:]
		}
	}
	return nil
}

// openBatch opens frames side by side, as many as r.pages takes.
func (r *PartReader) openBatch(x *PartIndex, b []byte, frame int) (pages, rest []byte, err error) {
	at := 0
	for ; at < len(r.pages) && frame < x.Frames(); frame++ {
		r.room.raw = r.pages[at : at : at+FrameBytes]
		if pages, b, err = x.openPages(&r.room, b, frame); err != nil {
			return nil, nil, err
		}
		if &pages[0] != &r.pages[at] { // it was not compressed
			copy(r.pages[at:], pages)
		}
		at += len(pages)
	}
	return r.pages[:at], b, nil
}
