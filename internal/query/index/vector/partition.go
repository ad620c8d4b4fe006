package vector

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/vector/kernel"
)

// A partition holds the codes of its members, in its stored form: their number, followed by blocks.
// A block has the bits of kernel.BlockCodes codes as kernel.Scan reads them, and then an entry for
// each code. Members are in no particular order.
type partition struct {
	data  []byte
	width int
}

// An entry holds a member, and the factors of its code; see code.go.
type entry [entryBytes]byte

const (
	countBytes = 4

	offOffset    = 0
	offFactor    = 4
	offCloseness = 8
	offMember    = 12
	entryBytes   = kernel.EntryBytes
)

func (e *entry) closeness() float32 { return embedding.Float(e[offCloseness:]) }
func (e *entry) member() member     { return member(binary.LittleEndian.Uint64(e[offMember:])) }

func newPartition(width int) *partition { return &partition{make([]byte, countBytes), width} }

func decodePartition(data []byte, width int) (partition, error) {
	p := partition{data, width}
	if len(data) < countBytes || uint(p.len()) > uint(len(data)) || len(data) != countBytes+p.blockCount()*p.blockBytes() {
		return partition{}, corrupt("a partition is missing, or has the wrong size")
	}
	return p, nil
}

func (p *partition) len() int        { return int(binary.LittleEndian.Uint32(p.data)) }
func (p *partition) blockCount() int { return (p.len() + kernel.BlockCodes - 1) / kernel.BlockCodes }
func (p *partition) bitsBytes() int  { return p.width * (kernel.BlockCodes / 8) }
func (p *partition) blockBytes() int { return p.bitsBytes() + kernel.BlockCodes*entryBytes }

// block returns the block that holds code i.
func (p *partition) block(i int) (bits, entries []byte) {
	block := p.data[countBytes+i/kernel.BlockCodes*p.blockBytes():][:p.blockBytes()]
	return block[:p.bitsBytes()], block[p.bitsBytes():]
}

func (p *partition) entry(i int) *entry {
	_, entries := p.block(i)
	return (*entry)(entries[i%kernel.BlockCodes*entryBytes:])
}

// column locates the bits of code i. Each kernel.GroupBytes-th byte of the result has four of them,
// starting at the bit shift.
func (p *partition) column(i int) (column []byte, shift uint8) {
	bits, _ := p.block(i)
	return bits[i%kernel.GroupBytes:], uint8(i % kernel.BlockCodes / kernel.GroupBytes * 4)
}

func (p *partition) members() []member {
	members := make([]member, p.len())
	for i := range members {
		members[i] = p.entry(i).member()
	}
	return members
}

// resize sets the number of codes. The bits and entries of unused codes are zero.
func (p *partition) resize(n int) {
	binary.LittleEndian.PutUint32(p.data, uint32(n))
	size := countBytes + p.blockCount()*p.blockBytes()
	p.data = append(p.data, make([]byte, max(0, size-len(p.data)))...)[:size]
}

// remove moves the last code into the place of m's code.
func (p *partition) remove(m member) error {
	last := p.len() - 1
	i := last
	for i >= 0 && p.entry(i).member() != m {
		i--
	}
	if i < 0 {
		return corrupt("member %#x is missing from its partition", m)
	}
	from, fromShift := p.column(last)
	to, toShift := p.column(i)
	for off := 0; off < len(from); off += kernel.GroupBytes {
		to[off] = to[off]&^(15<<toShift) | from[off]>>fromShift&15<<toShift
		from[off] &^= 15 << fromShift
	}
	*p.entry(i) = *p.entry(last)
	*p.entry(last) = entry{}
	p.resize(last)
	return nil
}
