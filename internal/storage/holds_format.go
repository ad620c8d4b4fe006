package storage

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/zeebo/xxh3"
)

// holdsMagic starts the holds file. It is "rookhld1" as a little-endian integer. The remaining
// fields are little-endian too:
//
//	16 bytes  environment ID
//	u64       last transaction when the file was written
//	u32       number of export starts; each: u64 transaction, u64 hash
//	          holds, up to the checksum; each: u64 transaction, u16 name length, name
//	u64       XXH3-64 of all preceding bytes
const holdsMagic uint64 = 0x31646c686b6f6f72

const holdsHeaderBytes = 8 + 16 + 8 + 4

// holdsFile is a decoded holds file.
type holdsFile struct {
	env    journal.EnvID
	last   TxID
	starts []exportStart
	holds  []savedHold
}

// exportStart identifies the commit at which an export started; see Env.DescendsFrom.
type exportStart struct {
	tx   TxID
	hash uint64
}

type savedHold struct {
	name string
	tx   TxID // the hold had advanced at least this far
}

func appendHolds(dst []byte, f holdsFile) []byte {
	le, base := binary.LittleEndian, len(dst)
	dst = append(le.AppendUint64(dst, holdsMagic), f.env[:]...)
	dst = le.AppendUint32(le.AppendUint64(dst, uint64(f.last)), uint32(len(f.starts)))
	for _, s := range f.starts {
		dst = le.AppendUint64(le.AppendUint64(dst, uint64(s.tx)), s.hash)
	}
	for _, h := range f.holds {
		dst = append(le.AppendUint16(le.AppendUint64(dst, uint64(h.tx)), uint16(len(h.name))), h.name...)
	}
	return le.AppendUint64(dst, xxh3.Hash(dst[base:]))
}

// decodeHolds is the inverse of appendHolds. Its errors have type corruption.
func decodeHolds(b []byte) (holdsFile, error) {
	le, end := binary.LittleEndian, len(b)-8
	if end < holdsHeaderBytes || le.Uint64(b) != holdsMagic || le.Uint64(b[end:]) != xxh3.Hash(b[:end]) {
		return holdsFile{}, corruption("not a holds file")
	}
	f := holdsFile{env: journal.EnvID(b[8:24]), last: TxID(le.Uint64(b[24:]))}
	starts, rest := le.Uint32(b[32:]), b[holdsHeaderBytes:end]
	for ; starts > 0 && len(rest) >= 16; starts, rest = starts-1, rest[16:] {
		f.starts = append(f.starts, exportStart{TxID(le.Uint64(rest)), le.Uint64(rest[8:])})
	}
	for len(rest) >= 10 {
		n := 10 + int(le.Uint16(rest[8:]))
		if n > len(rest) {
			break
		}
		f.holds, rest = append(f.holds, savedHold{string(rest[10:n]), TxID(le.Uint64(rest))}), rest[n:]
	}
	if starts > 0 || len(rest) > 0 {
		return holdsFile{}, corruption("it is truncated")
	}
	return f, nil
}
