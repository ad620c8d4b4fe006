package zdict

import (
	"encoding/binary"
	"time"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/zeebo/xxh3"
)

// A Dictionary is an immutable dictionary, trained on a group of similar values, such as the
// documents of one collection.
type Dictionary struct {
	ID      uint32    // starts at 1 and is never reused within an environment
	Name    string    // names the group of values, such as a collection; at most NameBytesMax long
	Trained time.Time // in UTC, with millisecond precision
	Samples uint32    // number of values that it was trained on
	// Ratio is the uncompressed size divided by the stored size, measured on samples that were
	// excluded from training. It is stored in thousandths.
	Ratio float64
	Bytes []byte // in zstd's format unless IsCompactName(Name), from 1 to DictionaryBytesMax long
}

// AppendDictionary appends the encoded record of d to dst.
func AppendDictionary(dst []byte, d Dictionary) []byte {
	invariant.Assert(len(d.Name) <= NameBytesMax && len(d.Bytes) <= DictionaryBytesMax, "dictionary %d is too large", d.ID)
	start := len(dst)
	dst = append(dst, make([]byte, recordHeaderBytes)...)
	header := dst[start:]
	header[recordVersionOff] = d.recordVersion()
	binary.LittleEndian.PutUint32(header[recordIDOff:], d.ID)
	binary.LittleEndian.PutUint64(header[recordTrainedOff:], uint64(d.Trained.UnixMilli()))
	binary.LittleEndian.PutUint32(header[recordSamplesOff:], d.Samples)
	binary.LittleEndian.PutUint32(header[recordRatioOff:], uint32(d.Ratio*1000+0.5))
	binary.LittleEndian.PutUint32(header[recordNameBytesOff:], uint32(len(d.Name)))
	binary.LittleEndian.PutUint32(header[recordDictBytesOff:], uint32(len(d.Bytes)))
	dst = append(dst, d.Name...)
	dst = append(dst, d.Bytes...)
	record := dst[start:]
	binary.LittleEndian.PutUint64(record[recordChecksumOff:], checksum(record, recordChecksumOff))
	return dst
}

// DecodeDictionary decodes a record, which must fill src exactly. The result's Bytes alias src; the
// other fields are copied. It may return a *CorruptError or *NewerFormatError.
func DecodeDictionary(src []byte) (Dictionary, error) {
	if len(src) < recordHeaderBytes {
		return Dictionary{}, corruptDictionaryError("it is shorter than its header")
	}
	version := src[recordVersionOff]
	if version > compactRecordVersion && checksum(src, recordChecksumOff) == binary.LittleEndian.Uint64(src[recordChecksumOff:]) {
		return Dictionary{}, &NewerFormatError{What: "dictionary", Found: uint32(version), Readable: compactRecordVersion}
	}
	if version == 0 || version > compactRecordVersion || src[recordZeroOff]|src[recordZeroOff+1]|src[recordZeroOff+2] != 0 {
		return Dictionary{}, corruptDictionaryError("its version is unknown")
	}
	nameBytes := uint64(binary.LittleEndian.Uint32(src[recordNameBytesOff:]))
	dictBytes := uint64(binary.LittleEndian.Uint32(src[recordDictBytesOff:]))
	if nameBytes > NameBytesMax || dictBytes > DictionaryBytesMax || recordHeaderBytes+nameBytes+dictBytes != uint64(len(src)) {
		return Dictionary{}, corruptDictionaryError("its lengths do not match")
	}
	if binary.LittleEndian.Uint64(src[recordChecksumOff:]) != checksum(src, recordChecksumOff) {
		return Dictionary{}, corruptDictionaryError("its checksum does not match")
	}
	d := Dictionary{
		ID:      binary.LittleEndian.Uint32(src[recordIDOff:]),
		Trained: time.UnixMilli(int64(binary.LittleEndian.Uint64(src[recordTrainedOff:]))).UTC(),
		Samples: binary.LittleEndian.Uint32(src[recordSamplesOff:]),
		Ratio:   float64(binary.LittleEndian.Uint32(src[recordRatioOff:])) / 1000,
		Name:    string(src[recordHeaderBytes : recordHeaderBytes+nameBytes]),
		Bytes:   src[recordHeaderBytes+nameBytes:],
	}
	if d.ID == 0 {
		return Dictionary{}, corruptDictionaryError("it has no ID")
	}
	if version != d.recordVersion() {
		return Dictionary{}, corruptDictionaryError("its version does not match its name")
	}
	return d, nil
}

func (d *Dictionary) recordVersion() byte {
	if IsCompactName(d.Name) {
		return compactRecordVersion
	}
	return recordVersion
}

// checksum returns the XXH3-64 of b, excluding the 8 bytes at off.
func checksum(b []byte, off int) uint64 {
	var h xxh3.Hasher
	_, _ = h.Write(b[:off]) // never fails
	_, _ = h.Write(b[off+8:])
	return h.Sum64()
}

func corruptDictionaryError(reason string) error {
	return &CorruptError{What: "dictionary", Reason: reason}
}
