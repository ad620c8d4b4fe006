package memfs

import "slices"

// content holds the bytes of a file in one slice, which is shared copy-on-write.
type content struct {
	bytes  []byte
	shared bool // the slice must be copied before it is modified
}

// share returns a copy of c that shares its bytes.
func (c *content) share() content {
	c.shared = true
	return *c
}

// unshare copies the bytes if they are shared, so that they can be modified.
func (c *content) unshare() {
	if c.shared {
		c.bytes = slices.Clone(c.bytes)
		c.shared = false
	}
}

// resize sets the length. Added bytes are zero.
func (c *content) resize(size int64) {
	old := len(c.bytes)
	if int(size) <= old {
		// No copy is needed, because each copy that shares the bytes has its own slice length.
		c.bytes = c.bytes[:size]
		return
	}
	if c.shared || int(size) > cap(c.bytes) {
		// Allocate with make instead of appending zeros: fresh memory from the system is already
		// zero, and costs nothing until it is written.
		grown := make([]byte, size, grownCap(cap(c.bytes), int(size)))
		copy(grown, c.bytes)
		c.bytes, c.shared = grown, false
		return
	}
	c.bytes = c.bytes[:size]
	clear(c.bytes[old:])
}

// grownCap returns a capacity that is at least 25% larger than current, so that a file that grows
// page by page is not copied each time.
func grownCap(current, needed int) int {
	if grown := current + current/4; grown > needed {
		return grown
	}
	return needed
}

// write copies data to offset off, growing the content if necessary.
func (c *content) write(data []byte, off int64) {
	if end := off + int64(len(data)); end > int64(len(c.bytes)) {
		c.resize(end)
	}
	c.unshare()
	copy(c.bytes[off:], data)
}
