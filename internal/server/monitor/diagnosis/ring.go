package diagnosis

import (
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/monitor/ringfile"
)

// RingFileName is the name of the saved metrics in the data directory.
const RingFileName = "metrics"

// A record is an encoded metrics.History in consecutive slots. The layout of a slot is also
// documented in docs/internals/format/metrics.md. Integers are little-endian.
const (
	ringFormat = 1

	timeOffset   = ringfile.HeaderBytes // 8 bytes: Unix time of the record's last sample, in nanoseconds
	lengthOffset = timeOffset + 8       // 4 bytes: length of the record
	indexOffset  = lengthOffset + 4     // 2 bytes: position of the slot in the record
	dataOffset   = indexOffset + 2
	dataBytes    = ringfile.SlotBytes - dataOffset
)

// ring is the file of saved metrics.
type ring struct{ ringfile.File }

func newRing(fs vfs.FS, path string) ring {
	return ring{ringfile.File{FS: fs, Path: path, Slots: ringSlots, Format: ringFormat}}
}

// recordHeader identifies a record. Each of the record's slots repeats it.
type recordHeader struct {
	first    uint64 // number of the first slot
	unixNano int64
	length   int
}

func (h recordHeader) at() time.Time { return time.Unix(0, h.unixNano).UTC() }
func (h recordHeader) slots() int    { return (h.length + dataBytes - 1) / dataBytes }

// encodeRecord returns the slots of a record.
func encodeRecord(first uint64, at time.Time, data []byte) []byte {
	count := recordHeader{length: len(data)}.slots()
	slots := make([]byte, count*ringfile.SlotBytes)
	for i := range count {
		slot := slots[i*ringfile.SlotBytes:][:ringfile.SlotBytes]
		binary.LittleEndian.PutUint64(slot[timeOffset:], uint64(at.UnixNano()))
		binary.LittleEndian.PutUint32(slot[lengthOffset:], uint32(len(data)))
		binary.LittleEndian.PutUint16(slot[indexOffset:], uint16(i))
		copy(slot[dataOffset:], data[i*dataBytes:])
		ringfile.Seal(slot, ringFormat, first+uint64(i))
	}
	return slots
}

// decodeHeader returns the header in a verified slot, and reports whether it is valid.
func decodeHeader(number uint64, slot []byte) (recordHeader, bool) {
	index := binary.LittleEndian.Uint16(slot[indexOffset:])
	length := binary.LittleEndian.Uint32(slot[lengthOffset:])
	h := recordHeader{
		first:    number - uint64(index),
		unixNano: int64(binary.LittleEndian.Uint64(slot[timeOffset:])),
		length:   int(length),
	}
	return h, length <= recordBytesMax && int(index) < h.slots() && uint64(index) < number
}

// list returns the complete records, oldest first, and the highest slot number in use.
func (r ring) list() (headers []recordHeader, last uint64, err error) {
	found := map[recordHeader]int{}
	err = r.Scan(func(number uint64, slot []byte) {
		last = max(last, number)
		if h, ok := decodeHeader(number, slot); ok {
			if found[h]++; found[h] == h.slots() {
				headers = append(headers, h)
			}
		}
	})
	slices.SortFunc(headers, func(a, b recordHeader) int { return cmp.Compare(a.first, b.first) })
	return headers, last, err
}

// read returns the data of the given records. An element is nil if its record has been overwritten.
func (r ring) read(headers []recordHeader) ([][]byte, error) {
	data := map[recordHeader][]byte{}
	for _, h := range headers {
		data[h] = make([]byte, h.length)
	}
	found := map[recordHeader]int{}
	err := r.Scan(func(number uint64, slot []byte) {
		if h, ok := decodeHeader(number, slot); ok && data[h] != nil {
			copy(data[h][(number-h.first)*dataBytes:], slot[dataOffset:])
			found[h]++
		}
	})
	records := make([][]byte, len(headers))
	for i, h := range headers {
		if found[h] == h.slots() {
			records[i] = data[h]
		}
	}
	return records, err
}

// readNewest returns the concatenation of the newest records that fit in bytesMax, oldest first.
func (r ring) readNewest(bytesMax int) ([]byte, error) {
	headers, _, err := r.list()
	if err != nil {
		return nil, err
	}
	first := len(headers)
	for first > 0 && headers[first-1].length <= bytesMax {
		first--
		bytesMax -= headers[first].length
	}
	records, err := r.read(headers[first:])
	return slices.Concat(records...), err
}

// ReadRingFile returns the intact records of a file of saved metrics, oldest first, as input for
// repeated calls of metrics.DecodeHistory. A server may be writing the file.
func ReadRingFile(fs vfs.FS, path string) ([]byte, error) {
	return newRing(fs, path).readNewest(ringSlots * dataBytes)
}
