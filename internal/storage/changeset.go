package storage

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/zeebo/xxh3"
)

// A changeSet holds the changes of one transaction until it commits or rolls back.
type changeSet struct {
	dirty   []*buffer  // page versions in creation order, including versions freed since
	freed   []freedRun // page ranges from before the transaction that it has freed
	bytes   int64      // total size of dirty
	payload []byte     // payload of the journal record, valid once encoded is set
	encoded bool
	frames  frameCache // pages that the transaction read from the data file

	preEncoded    []byte // page changes encoded ahead of the commit; see preEncodeRecent
	preEncodeNext int    // index of the first element of dirty that preEncodeRecent has not seen
}

type freedRun struct {
	no    PageNo
	pages int
}

// encode builds the payload of the journal record: first the freed runs, then the page changes.
func (c *changeSet) encode() {
	if c.encoded {
		return
	}
	if c.isEncrypted() {
		c.reservePayload()
	} else {
		size := newPageBytes(c.dirty)
		size += size / pageBytes * changeOverheadBytes
		memory.CollectBefore(int64(size - cap(c.payload)))
		c.payload = memory.Grow(c.payload, size)
	}
	for _, f := range c.freed {
		c.payload = journal.AppendFree(c.payload, uint64(f.no), f.pages)
	}
	preEncoded := c.preEncoded // read before the helper goroutine starts, which may extend or reallocate the slice
	asyncFrom, wait := c.encodeHalfAsync()
	for i, b := range c.dirty {
		if i == asyncFrom {
			wait()
			preEncoded = c.preEncoded
		}
		if b.freed {
			continue
		}
		// Test the condition first, because a call of Assert allocates its arguments.
		if page.Number(b.data) != b.no || page.RunLen(b.data) != b.pages() {
			invariant.Assert(false, "page %d (%d pages long) has a header for page %d (%d pages long)",
				b.no, b.pages(), page.Number(b.data), page.RunLen(b.data))
		}
		from := len(c.payload)
		if b.preEncoded.bytes == 0 {
			c.payload = b.appendChange(c.payload)
			continue
		}
		c.payload = append(c.payload, preEncoded[b.preEncoded.offset:b.preEncoded.offset+b.preEncoded.bytes]...)
		if invariant.Enabled {
			current := b.appendChange(nil)
			invariant.Assert(bytes.Equal(current, c.payload[from:]), "page %d was modified without Copy after its change was encoded", b.no)
		}
	}
	c.encoded = true
}

// encodeHalfAsync encodes the second half of a large change set in another goroutine. It returns
// the index in c.dirty at which that half starts. The caller must call wait before it accesses any
// buffer from that index on. For a small or encrypted set, it returns len(c.dirty) and nil.
func (c *changeSet) encodeHalfAsync() (from int, wait func()) {
	if len(c.dirty)-c.preEncodeNext < parallelPagesMin() || c.isEncrypted() {
		return len(c.dirty), nil
	}
	from = c.preEncodeNext + (len(c.dirty)-c.preEncodeNext)/2
	half := c.dirty[from:]
	if newPageBytes(half) > asyncEncodeBytesMax {
		return len(c.dirty), nil
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		c.preEncoded = slices.Grow(c.preEncoded, newPageBytes(half))
		for _, b := range half {
			if !b.freed {
				c.preEncode(b)
			}
		}
	})
	return from, wg.Wait
}

// newPageBytes returns the total size of the pages that have no previous version. Most new pages
// are full, so this approximates the payload size. Without that estimate, a payload that grows to
// megabytes would be copied five times.
func newPageBytes(versions []*buffer) (n int) {
	for _, b := range versions {
		if b.prevData == nil && !b.freed {
			n += len(b.data)
		}
	}
	return n
}

// appendChange appends the encoded difference between b and its previous version to dst.
func (b *buffer) appendChange(dst []byte) []byte {
	return journal.AppendPage(dst, uint64(b.no), xxh3.Hash(b.data), b.prevData, b.data)
}

// parallelPagesMin returns the number of changed pages that justifies a second goroutine: about 300
// µs of work. It is lower in builds with invariants, so that tests exercise that path often.
func parallelPagesMin() int {
	if invariant.Enabled {
		return 4
	}
	return 256
}

// preEncodePagesMin returns how many new page versions must accumulate before preEncodeRecent
// encodes them. With fewer, the work would often be wasted, because the newest versions, such as
// the page that receives new rows, tend to change again. It is lower in builds with invariants.
func preEncodePagesMin() int {
	if invariant.Enabled {
		return 1
	}
	return 8
}

// preEncodeRecent encodes the page versions created since it last ran, ahead of the commit. If such
// a page is modified again, the commit encodes it again.
func (c *changeSet) preEncodeRecent() {
	if len(c.dirty)-c.preEncodeNext < preEncodePagesMin() {
		return
	}
	if c.preEncoded == nil {
		c.preEncoded = make([]byte, 0, preEncodeBytesMax)
	}
	for ; c.preEncodeNext < len(c.dirty); c.preEncodeNext++ {
		b := c.dirty[c.preEncodeNext]
		if b.freed {
			continue
		}
		if cap(c.preEncoded)-len(c.preEncoded) < journal.PageChangeBytesMax(len(b.data)) {
			return // growing the slice could leave plaintext behind in the old array
		}
		c.preEncode(b)
	}
}

func (c *changeSet) preEncode(b *buffer) {
	at := len(c.preEncoded)
	c.preEncoded = b.appendChange(c.preEncoded)
	b.preEncoded = span{at, len(c.preEncoded) - at}
}

// preEncodeBytesMax limits what preEncodeRecent encodes, to the changes of a few hundred pages.
const preEncodeBytesMax = 256 << 10

// changeOverheadBytes estimates what encoding adds to a new page. A payload that outgrows its estimate is copied.
const changeOverheadBytes = 32

// asyncEncodeBytesMax limits what encodeHalfAsync encodes, because its result is one more copy.
const asyncEncodeBytesMax = 16 << 20

// A span is a range of changeSet.preEncoded.
type span struct{ offset, bytes int }

// reservePayload makes the payload large enough for the worst case. It is used for encrypted
// environments, where growing the slice would leave plaintext behind in the old array.
func (c *changeSet) reservePayload() {
	size := len(c.freed) * 2 * binary.MaxVarintLen64
	for _, b := range c.dirty {
		if !b.freed {
			size += journal.PageChangeBytesMax(len(b.data))
		}
	}
	if size > cap(c.payload) {
		clear(c.payload[:cap(c.payload)])
		memory.CollectBefore(int64(size))
		c.payload = make([]byte, 0, size)
	}
}

func (c *changeSet) isEncrypted() bool {
	return c.frames.source != nil && c.frames.source.keyCache != nil
}

// freeze makes the versions immutable. It returns the versions that the transaction created and
// then freed, which are not in the page table.
func (c *changeSet) freeze() (freed []*buffer) {
	for _, b := range c.dirty {
		b.prevData = nil
		if b.freed {
			freed = append(freed, b)
		}
	}
	return freed
}

func (c *changeSet) isEmpty() bool { return len(c.dirty) == 0 && len(c.freed) == 0 }

// reset discards the changes. It keeps the slices for reuse, unless a huge transaction has made
// them large.
func (c *changeSet) reset() {
	const retainedCapMax = 1 << 14
	c.frames.reset()
	if c.isEncrypted() {
		clear(c.payload)
		clear(c.preEncoded)
	}
	clear(c.dirty)
	c.dirty, c.freed, c.payload, c.bytes, c.encoded = c.dirty[:0], c.freed[:0], c.payload[:0], 0, false
	c.preEncoded, c.preEncodeNext = c.preEncoded[:0], 0
	if cap(c.dirty) > retainedCapMax || cap(c.freed) > retainedCapMax || max(cap(c.payload), cap(c.preEncoded)) > retainedCapMax*pageBytes/16 {
		c.dirty, c.freed, c.payload, c.preEncoded = nil, nil, nil, nil
	}
}
