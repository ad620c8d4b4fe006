package archive

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Part describes a file of pages.
type Part struct {
	Object
	First, Last storage.PageNo // the lowest and highest page number; pages between them may be absent
	Pages       int
	IndexOff    int64 // offset of the part's index, which follows its pages and lists their numbers and frames
}

// extent is a run of consecutive pages, which are also consecutive in the part.
type extent struct {
	first storage.PageNo
	pages int
}

// PartWriter packs pages into parts, one part at a time. It reuses its buffers.
type PartWriter struct {
	packing Packing
	framer  framer
	extents []extent
	part    Part
}

// NewPartWriter returns a writer with an empty part.
func NewPartWriter(p Packing) *PartWriter { return &PartWriter{packing: p} }

// Add packs whole consecutive pages, starting with page no. It does not retain the slice. If a page
// is added twice, the later copy wins.
func (w *PartWriter) Add(no storage.PageNo, pages []byte) error {
	n := len(pages) / PageBytes
	invariant.Assert(n > 0 && len(pages)%PageBytes == 0, "PartWriter.Add of %d bytes, want one or more whole pages", len(pages))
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

// Finish ends the part, which must not be empty. The caller names it with Manifest.PartName. The
// bytes are valid until the next Add, so to pack while a part is being uploaded, alternate between
// writers.
//
// Finish appends the part's index in frames of its own. The index consists of uvarints: the number
// of extents, the first page and the page count of each extent, and the length of each frame of
// pages.
func (w *PartWriter) Finish() (Part, []byte) {
	invariant.Assert(w.part.Pages > 0, "PartWriter.Finish called on an empty part")
	f := &w.framer
	if len(f.pending) > 0 {
		f.flush(0)
	}
	index := binary.AppendUvarint(f.pending, uint64(len(w.extents)))
	for _, e := range w.extents {
		index = binary.AppendUvarint(binary.AppendUvarint(index, uint64(e.first)), uint64(e.pages))
	}
	for at := headerBytes; at < len(f.out); {
		length := frameHeaderBytes + int(le.Uint32(f.out[at+storedLengthOff:]))
		index, at = binary.AppendUvarint(index, uint64(length)), at+length
	}
	part := w.part
	part.IndexOff = int64(len(f.out))
	f.out = f.appendFrames(f.out, index)
	part.Object, w.part = Describe("", f.out), Part{}
	return part, f.out
}

func (p Part) frameCount() int { return (p.Pages + framePages - 1) / framePages }

func (p Part) check() error {
	if p.Pages <= 0 || p.Pages > partPagesMax || p.First > p.Last || p.Last >= pageNoMax || p.IndexOff < headerBytes ||
		p.IndexOff >= p.Size || p.Size > FileBytesMax {
		return fmt.Errorf("the description of part %q is invalid", p.Name)
	}
	return nil
}

// GroupDisjointParts splits parts, keeping their order, into groups within which no two parts share
// a page. The parts of a group can be restored concurrently; the groups must be restored in order.
func GroupDisjointParts(parts []Part) [][]Part {
	var stages [][]Part
	from := 0
	for i := range parts {
		if i+1 == len(parts) || parts[i+1].First <= parts[i].Last {
			stages, from = append(stages, parts[from:i+1:i+1]), i+1
		}
	}
	return stages
}

// PartIndex locates the pages of a part. It is safe for concurrent use.
type PartIndex struct {
	part Part
	unpacker
	extents []extent
	offsets []int64 // offset of each frame of pages, followed by the offset of the index
}

// OpenPart reads the header and the index of a part, with two range requests.
func OpenPart(ctx context.Context, t objstore.Target, key *Key, p Part) (*PartIndex, error) {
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

// decodeIndex decodes and validates the index of p; PartWriter.Finish describes its layout. header
// begins with the file's header, and frames is the file from p.IndexOff on. A valid index has at
// most one extent per page, which bounds its decoded size.
func decodeIndex(p Part, header, frames []byte, key *Key) (*PartIndex, error) {
	u, err := newUnpacker(p.Name, header, key, pagesContent)
	if err != nil {
		return nil, err
	}
	b, err := u.decodeFrames(frames, uint64(p.frameCount()), (2*p.Pages+p.frameCount()+1)*binary.MaxVarintLen64)
	if err != nil {
		return nil, err
	}
	ok := true
	readUvarint := func(lo, hi uint64) uint64 {
		v, n := binary.Uvarint(b)
		if ok = ok && n > 0 && v >= lo && v <= hi; !ok {
			return 0
		}
		b = b[n:]
		return v
	}
	index := &PartIndex{part: p, unpacker: u, offsets: []int64{headerBytes}}
	pages := 0
	for count := readUvarint(1, uint64(p.Pages)); count > 0 && ok; count-- {
		first := readUvarint(uint64(p.First), uint64(p.Last))
		n := int(readUvarint(1, min(uint64(p.Pages-pages), uint64(p.Last)-first+1)))
		index.extents, pages = append(index.extents, extent{storage.PageNo(first), n}), pages+n
	}
	for i := 0; i < p.frameCount() && ok; i++ {
		index.offsets = append(index.offsets, index.offsets[i]+int64(readUvarint(frameHeaderBytes, 2*FrameBytes)))
	}
	if !ok || len(b) > 0 || pages != p.Pages || index.offsets[p.frameCount()] != p.IndexOff {
		return nil, newDamagedError(p.Name, "its index does not match its manifest")
	}
	return index, nil
}

// Locate returns the frame that holds a page, and the page's offset within the decoded frame. If
// the page was added twice, it finds the later copy. ok is false if the part does not contain the
// page.
func (x *PartIndex) Locate(no storage.PageNo) (frame, off int, ok bool) {
	pagesBefore := x.part.Pages
	for i := len(x.extents) - 1; i >= 0; i-- {
		e := x.extents[i]
		pagesBefore -= e.pages
		if no >= e.first && no-e.first < storage.PageNo(e.pages) {
			position := pagesBefore + int(no-e.first)
			return position / framePages, position % framePages * PageBytes, true
		}
	}
	return 0, 0, false
}

// Frames returns the number of frames that contain pages.
func (x *PartIndex) Frames() int { return x.part.frameCount() }

// ReadFrames fetches up to count frames, starting at the given frame index, in one range request.
// It returns the pages of each frame, which the caller may retain. Each frame is checked against
// its checksum, and authenticated if it is encrypted.
func (x *PartIndex) ReadFrames(ctx context.Context, t objstore.Target, first, count int) ([][]byte, error) {
	end := min(first+count, x.Frames())
	b, err := fetchRange(ctx, t, x.name, x.offsets[first], x.offsets[end]-x.offsets[first])
	if err != nil {
		return nil, err
	}
	frames := make([][]byte, end-first)
	for i := range frames {
		if frames[i], b, err = x.decodePages(&frameBuffers{}, b, first+i); err != nil {
			return nil, err
		}
	}
	return frames, nil
}

func (x *PartIndex) decodePages(bufs *frameBuffers, b []byte, frame int) (pages, rest []byte, err error) {
	pages, rest, _, err = x.decodeFrame(bufs, b, uint64(frame))
	if err == nil && len(pages) != min(framePages, x.part.Pages-frame*framePages)*PageBytes {
		err = newDamagedError(x.name, "frame %d has the wrong number of pages", frame)
	}
	return pages, rest, err
}

// PartReader reads whole parts, one at a time. It reuses its buffers. The zero value is ready to
// use.
type PartReader struct {
	file, pages []byte
	bufs        frameBuffers
}

// Read fetches a part, verifies its SHA-256, and then passes all its pages to the write callback in
// the order in which they were added. Consecutive pages are passed together, up to 1 MiB, so a long
// run may take several calls. The slice is valid only during the call.
func (r *PartReader) Read(
	ctx context.Context, t objstore.Target, key *Key, p Part, write func(no storage.PageNo, pages []byte) error,
) error {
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

// batchBytes limits the consecutive pages that are passed on at once. It is large enough to need
// few writes, and small enough for the CPU cache.
const batchBytes = 1 << 20

func (r *PartReader) unpack(b []byte, key *Key, p Part, write func(storage.PageNo, []byte) error) error {
	index, err := decodeIndex(p, b, b[p.IndexOff:], key)
	if err != nil {
		return err
	}
	if size := min(batchBytes, p.frameCount()*FrameBytes); len(r.pages) < size {
		r.pages = make([]byte, size)
	}
	b = b[headerBytes:p.IndexOff]
	var decoded []byte
	frame := 0
	for _, e := range index.extents {
		for e.pages > 0 {
			if len(decoded) == 0 {
				if decoded, b, err = r.decodeBatch(index, b, frame); err != nil {
					return err
				}
				frame += len(decoded) / FrameBytes
			}
			n := min(e.pages, len(decoded)/PageBytes)
			if err := write(e.first, decoded[:n*PageBytes]); err != nil {
				return err
			}
			e, decoded = extent{e.first + storage.PageNo(n), e.pages - n}, decoded[n*PageBytes:]
		}
	}
	return nil
}

// decodeBatch decodes consecutive frames into r.pages until that buffer is full or no frames
// remain. To avoid a copy, it points the decompression buffer at each frame's place in r.pages.
func (r *PartReader) decodeBatch(index *PartIndex, b []byte, frame int) (pages, rest []byte, err error) {
	at := 0
	for ; at < len(r.pages) && frame < index.Frames(); frame++ {
		r.bufs.raw = r.pages[at : at : at+FrameBytes]
		if pages, b, err = index.decodePages(&r.bufs, b, frame); err != nil {
			return nil, nil, err
		}
		if &pages[0] != &r.pages[at] { // the frame was not compressed, so its pages are still elsewhere
			copy(r.pages[at:], pages)
		}
		at += len(pages)
	}
	return r.pages[:at], b, nil
}
