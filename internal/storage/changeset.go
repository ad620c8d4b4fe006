package storage

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/zeebo/xxh3"
)

// A changeSet holds the changes of one transaction until it commits or rolls back.
type changeSet struct {
	dirty     []*buffer  // page versions in creation order, including versions freed since
	freed     []freedRun // runs of the base snapshot that the transaction freed
	bytes     int64      // total size of dirty
	payload   []byte     // payload of the journal record, valid once encoded is set
	described bool
	frames    frames // pages that the transaction read from the data file

	early    []byte // page changes that were encoded ahead of the commit; see prepare
	prepared int    // number of elements of dirty that prepare has processed
}

type freedRun struct {
	no    PageNo
	pages int
}

// encode builds the payload of the journal record: first the freed runs, then the page changes.
func (c *changeSet) describe() {
	if c.described {
		return
	}
	if c.isSecret() {
		c.makeRoom()
	} else {
		c.payload = slices.Grow(c.payload, newBytes(c.dirty))
	}
	for _, f := range c.freed {
		c.payload = journal.AppendFree(c.payload, uint64(f.no), f.pages)
	}
	early := c.early // read before the helper goroutine starts, which may extend or reallocate the slice
	beside, wait := c.describeBeside()
	for i, b := range c.dirty {
		if i == beside {
			wait()
			early = c.early
		}
		if b.gone {
			continue
		}
		// checked here because Assert would allocate its arguments
		if page.Number(b.data) != b.no || page.RunLen(b.data) != b.pages() {
			invariant.Assert(false, "page %d (%d pages long) has a header for page %d (%d pages long)",
				b.no, b.pages(), page.Number(b.data), page.RunLen(b.data))
		}
		from := len(c.payload)
		if b.early.bytes == 0 {
			c.payload = b.appendChange(c.payload)
			continue
		}
		c.payload = append(c.payload, early[b.early.at:b.early.at+b.early.bytes]...)
		if invariant.Enabled {
			now := b.appendChange(nil)
			invariant.Assert(bytes.Equal(now, c.payload[from:]), "page %d was modified without Copy after its change was encoded", b.no)
		}
	}
	c.described = true
}

// encodeHalfAsync encodes the second half of a large change set in another goroutine. It returns
// the index in c.dirty at which that half starts. The caller must call wait before it accesses any
// buffer from that index on.
func (c *changeSet) describeBeside() (from int, wait func()) {
	if len(c.dirty)-c.prepared < manyPages() || c.isSecret() {
		return len(c.dirty), nil
	}
	from = c.prepared + (len(c.dirty)-c.prepared)/2
	half := c.dirty[from:]
	var done sync.WaitGroup
	done.Go(func() {
		c.early = slices.Grow(c.early, newBytes(half))
		for _, b := range half {
			if !b.gone {
				c.encodeEarly(b)
			}
		}
	})
	return from, done.Wait
}

// newPageBytes returns the total size of the pages that have no previous version. Most new pages
// are full, so this approximates the payload size. Without that estimate, a payload that grows to
// megabytes would be copied five times.
func newBytes(versions []*buffer) (n int) {
	for _, b := range versions {
		if b.before == nil && !b.gone {
			n += len(b.data)
		}
	}
	return n
}

// appendChange appends the encoded difference between b and its previous version to dst.
func (b *buffer) appendChange(dst []byte) []byte {
	return journal.AppendPage(dst, uint64(b.no), xxh3.Hash(b.data), b.before, b.data)
}

// parallelPagesMin returns the number of changed pages that justifies a second goroutine: about 300
// µs of work. It is lower in builds with invariants, so that tests exercise that path often.
func manyPages() int {
	if invariant.Enabled {
		return 4
	}
	return 256
}

// preEncodePagesMin returns how many new page versions must accumulate before prepare encodes them.
// The newest versions, such as the page that receives new rows, are the most likely to change
// again. The number is lower in builds with invariants.
func someVersions() int {
	if invariant.Enabled {
		return 1
	}
	return 8
}

// prepare encodes, ahead of the commit, the changes of pages that may already be final. If such a
// page is modified again, encode encodes it again.
func (c *changeSet) prepare() {
	if len(c.dirty)-c.prepared < someVersions() {
		return
	}
	if c.early == nil {
		c.early = make([]byte, 0, earlyBytes)
	}
	for ; c.prepared < len(c.dirty); c.prepared++ {
		b := c.dirty[c.prepared]
		if b.gone {
			continue
		}
		if cap(c.early)-len(c.early) < journal.PageChangeBytesMax(len(b.data)) {
			return // growing the slice would leave a copy of page data in the old array
		}
		c.encodeEarly(b)
	}
}

func (c *changeSet) encodeEarly(b *buffer) {
	at := len(c.early)
	c.early = b.appendChange(c.early)
	b.early = span{at, len(c.early) - at}
}

// preEncodeBytesMax limits what prepare encodes, to the changes of a few hundred pages.
const earlyBytes = 256 << 10

// A span is a range of changeSet.preEncoded.
type span struct{ at, bytes int }

// reservePayload makes the payload large enough for the worst case. It is used for encrypted
// environments, where growing the slice would leave plaintext behind in the old array.
func (c *changeSet) makeRoom() {
	room := len(c.freed) * 2 * binary.MaxVarintLen64
	for _, b := range c.dirty {
		room += journal.PageChangeBytesMax(len(b.data))
	}
	if room > cap(c.payload) {
		clear(c.payload[:cap(c.payload)])
		c.payload = make([]byte, 0, room)
	}
}

func (c *changeSet) isSecret() bool { return c.frames.from != nil && c.frames.from.vault != nil }

// freeze makes the versions immutable. It returns the versions that the transaction freed again,
// which are not in the page table.
func (c *changeSet) seal() (dead []*buffer) {
	for _, b := range c.dirty {
		b.before = nil
		if b.gone {
			dead = append(dead, b)
		}
	}
	return dead
}

// empty reports whether there is nothing to commit.
func (c *changeSet) empty() bool { return len(c.dirty) == 0 && len(c.freed) == 0 }

// reset discards the changes. It keeps the slices for reuse, unless a huge transaction has made
// them large.
func (c *changeSet) reset() {
	const keep = 1 << 14
	c.frames.drop()
	if c.isSecret() {
		clear(c.payload)
		clear(c.early)
	}
	clear(c.dirty)
	c.dirty, c.freed, c.payload, c.bytes, c.described = c.dirty[:0], c.freed[:0], c.payload[:0], 0, false
	c.early, c.prepared = c.early[:0], 0
	if cap(c.dirty) > keep || cap(c.freed) > keep || max(cap(c.payload), cap(c.early)) > keep*pageBytes/16 {
		c.dirty, c.freed, c.payload, c.early = nil, nil, nil, nil
	}
}
