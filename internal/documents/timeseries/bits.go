package timeseries

import "encoding/binary"

// bitWriter appends bits to a buffer, most significant bit first.
type bitWriter struct {
	buf  []byte // the unused bits of the last byte are zero
	bits int    // number of bits written
}

// write appends the n low bits of v. n is 0 to 64.
func (w *bitWriter) write(v uint64, n int) {
	for n > 0 {
		free := -w.bits & 7
		if free == 0 {
			w.buf = append(w.buf, 0)
			free = 8
		}
		take := min(free, n)
		part := byte(v>>(n-take)) & (1<<take - 1)
		w.buf[len(w.buf)-1] |= part << (free - take)
		w.bits += take
		n -= take
	}
}

// bitReader reads the bits that a bitWriter wrote.
type bitReader struct {
	buf     []byte
	off     int // offset of the next bit
	bits    int // total number of bits; buf holds at least as many
	overrun bool
}

// read returns the next n bits. n is 0 to 64. Past the end it returns zero and sets r.overrun.
func (r *bitReader) read(n int) uint64 {
	if n > r.bits-r.off {
		r.overrun = true
		r.off = r.bits
		return 0
	}
	i, shift := r.off>>3, r.off&7
	r.off += n
	var window [9]byte // 64 unaligned bits span up to 9 bytes
	src := r.buf[i:]
	if len(src) < len(window) {
		copy(window[:], src)
		src = window[:]
	}
	v := binary.BigEndian.Uint64(src)<<shift | uint64(src[8])>>(8-shift)
	return v >> (64 - n)
}

// readBit reads one bit.
func (r *bitReader) readBit() bool {
	off := r.off
	if off >= r.bits {
		r.overrun = true
		return false
	}
	r.off++
	return r.buf[off>>3]<<(off&7) >= 0x80
}

// readSigned reads n bits as a two's complement number.
func (r *bitReader) readSigned(n int) int64 { return int64(r.read(n)<<(64-n)) >> (64 - n) }
