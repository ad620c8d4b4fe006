package salvage

import (
	"fmt"
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// overlay holds the pages that the journals have changed, each in its newest version that could be
// verified. A version is verified if its bytes match the hash in the journal record.
//
// Replay of a page starts from the data file. If the page there is valid, the records up to its own
// transaction are skipped, because it already includes them. If it is invalid, for example torn,
// all records are applied: they overwrite absolute byte ranges, so it does not matter which
// version, or which mixture of versions, the file holds.
//
// After a gap in a page's history, later records do not verify, unless they happen to overwrite
// everything that the lost records have changed. In that case the overlay keeps the last verified
// version before the gap.
type overlay struct {
	base           baseFunc
	versions       map[page.No]*pageVersion
	memoryBytes    int64 // bytes of pages in memory
	memoryBytesMax int64 // when memoryBytes exceeds this, all pages are spilled to temp
	temp           tempFile
	sortedPages    []page.No // sorted keys of versions; set by finish
}

// baseFunc fills dst with the page or run with the given number from the data file, and reports
// whether it is valid. Invalid content is passed on as it is in the file, if it can be read.
type baseFunc func(no page.No, dst []byte) (valid bool)

// pageVersion is the state of a page or run in the overlay.
type pageVersion struct {
	pageCount int
	// transaction of the last record that was applied to the page or, if none was, of the valid
	// page in the data file
	tx      uint64
	current pageContent // content after all records so far; empty if finish found no verified version
	// current matches the hash in the last record that was applied or, if none was, is valid in the
	// data file
	verified     bool
	lastVerified pageContent // the last verified content, if current is not verified
}

// pageContent is the content of a page or run. It is in memory, spilled to the temporary file, or
// absent.
type pageContent struct {
	bytes   []byte
	spilled bool
	off     int64 // offset in the temporary file, if spilled
	length  int
}

func (b *pageContent) exists() bool { return b.bytes != nil || b.spilled }

// apply applies one record.
func (o *overlay) apply(record journal.Record) error {
	for payload := record.Payload; len(payload) > 0; {
		c, rest, err := journal.DecodeChange(payload)
		if err != nil {
			return err
		}
		if err := o.applyChange(record, c); err != nil {
			return err
		}
		payload = rest
	}
	if o.memoryBytes > o.memoryBytesMax {
		return o.spill()
	}
	return nil
}

func (o *overlay) applyChange(record journal.Record, c journal.Change) error {
	if c.Page == 0 || c.Page >= record.NextPage || uint64(c.Pages) > record.NextPage-c.Page {
		return &journal.DecodeError{Reason: fmt.Sprintf("page %d is outside the file", c.Page)}
	}
	no := page.No(c.Page)
	if c.Kind == journal.Free {
		for i := range page.No(c.Pages) {
			o.drop(no + i)
		}
		return nil
	}
	v := o.versions[no]
	if v == nil || v.pageCount != c.Pages {
		o.drop(no)
		v = o.loadBase(no, c.Pages)
	}
	if v.verified && v.tx >= record.Tx {
		return nil // the data file already includes this change
	}
	return o.advance(v, record.Tx, c)
}

// loadBase adds the page or run with the given number to the overlay, with its content from the
// data file. It zeroes the field for the checksum or MAC, because the hashes in journal records are
// computed that way.
func (o *overlay) loadBase(no page.No, pages int) *pageVersion {
	v := &pageVersion{pageCount: pages, current: pageContent{bytes: make([]byte, pages*page.SizeBytes), length: pages * page.SizeBytes}}
	if v.verified = o.base(no, v.current.bytes); v.verified {
		v.tx = page.Tx(v.current.bytes)
	}
	clear(page.MAC(v.current.bytes))
	o.memoryBytes += int64(v.current.length)
	o.versions[no] = v
	return v
}

// advance applies a change to v. If the previous content was verified and the new content is not,
// it keeps the previous content as lastVerified.
func (o *overlay) advance(v *pageVersion, tx uint64, c journal.Change) error {
	next := make([]byte, v.pageCount*page.SizeBytes)
	if c.Kind != journal.New {
		if err := o.readContent(&v.current, next); err != nil {
			return err
		}
	}
	if _, err := journal.Apply(next, c.Ranges); err != nil {
		return err
	}
	verified := xxh3.Hash(next) == c.Hash
	switch {
	case verified:
		o.release(&v.lastVerified)
	case v.verified:
		o.release(&v.lastVerified)
		v.lastVerified, v.current = v.current, pageContent{}
	}
	o.release(&v.current)
	v.current, v.verified, v.tx = pageContent{bytes: next, length: len(next)}, verified, tx
	o.memoryBytes += int64(len(next))
	return nil
}

func (o *overlay) drop(no page.No) {
	if v := o.versions[no]; v != nil {
		o.release(&v.current)
		o.release(&v.lastVerified)
		delete(o.versions, no)
	}
}

func (o *overlay) release(b *pageContent) {
	o.memoryBytes -= int64(len(b.bytes))
	*b = pageContent{}
}

// readContent copies the bytes of b to dst, from memory or from the temporary file.
func (o *overlay) readContent(b *pageContent, dst []byte) error {
	if b.bytes != nil {
		copy(dst, b.bytes)
		return nil
	}
	return o.temp.read(dst[:b.length], b.off)
}

// spill moves all page content to the temporary file.
func (o *overlay) spill() error {
	for _, v := range o.versions {
		for _, b := range []*pageContent{&v.current, &v.lastVerified} {
			if b.bytes == nil {
				continue
			}
			b.off = o.temp.reserve(b.length)
			if err := o.temp.write(b.bytes, b.off); err != nil {
				return err
			}
			b.bytes, b.spilled = nil, true
		}
	}
	o.memoryBytes = 0
	return nil
}

// finish reverts each unverified page to its last verified version, if there is one. It must be
// called after the last record.
func (o *overlay) finish() {
	for _, v := range o.versions {
		if v.verified {
			continue
		}
		o.release(&v.current)
		v.current, v.lastVerified = v.lastVerified, pageContent{}
	}
	o.sortedPages = slices.Sorted(maps.Keys(o.versions))
}

// load returns the verified plaintext of the page or run with the given number, or nil if there is
// none. The result points into the overlay or into the buffer *frame, which is grown as needed.
func (o *overlay) load(no page.No, frame *[]byte) ([]byte, error) {
	v := o.versions[no]
	if v == nil || !v.current.exists() {
		return nil, nil
	}
	if v.current.bytes != nil {
		return v.current.bytes, nil
	}
	if cap(*frame) < v.current.length {
		*frame = make([]byte, v.current.length)
	}
	b := (*frame)[:v.current.length]
	return b, o.temp.read(b, v.current.off)
}

// lastChangeTx returns pageVersion.tx for the page with the given number, whether or not that
// version could be verified. It returns 0 if the page is not in the overlay.
func (o *overlay) lastChangeTx(no page.No) uint64 {
	if v := o.versions[no]; v != nil {
		return v.tx
	}
	return 0
}

// firstPageFrom returns the lowest page number in the overlay that is not less than the given one.
// It returns false if there is none.
func (o *overlay) firstPageFrom(no page.No) (page.No, bool) {
	i, _ := slices.BinarySearch(o.sortedPages, no)
	if i == len(o.sortedPages) {
		return 0, false
	}
	return o.sortedPages[i], true
}

// end returns the page number after the last page in the overlay.
func (o *overlay) end() page.No {
	end := page.No(0)
	for no, v := range o.versions {
		end = max(end, no+page.No(v.pageCount))
	}
	return end
}

func (o *overlay) close() error { return o.temp.close() }
