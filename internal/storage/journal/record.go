package journal

import (
	"encoding/binary"
	"fmt"

	"github.com/klauspost/compress/s2"
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/zeebo/xxh3"
)

// EnvID identifies an environment. It distinguishes the environment's records from foreign ones,
// such as those in files copied into the wrong directory.
type EnvID [16]byte

// Header holds the fields of a record other than its changes.
type Header struct {
	Env      EnvID
	Journal  uint64 // number of the file that contains the record
	Tx       uint64
	Prev     uint64 // hash of the previous record
	NextPage uint64 // number of pages that the data file needs after the transaction
	// State is the caller's state after the transaction, at most StateBytesMax bytes. This package
	// does not interpret it; package storage puts the root of its catalog and the commit time
	// there.
	State []byte
	Hash  uint64 // hash of the record; computed when encoding, and set when decoding
}

// Record is a decoded record.
type Record struct {
	Header
	Payload []byte // encoded changes; see DecodeChange
	Bytes   int    // length in the file, a multiple of BlockBytes
}

// AppendRecord appends a record, padded to a multiple of BlockBytes, and also returns its hash. A
// payload longer than compressAbove bytes is compressed if that saves at least one block. dst
// should be aligned for vfs.WriteThrough.
//
// If c is not nil, the record is encrypted. The only possible error is a failure to obtain a nonce.
func AppendRecord(dst []byte, h Header, payload []byte, compressAbove int, c Cipher) (record []byte, hash uint64, err error) {
	base := len(dst)
	dst = growAligned(dst, recordBytesMax(len(payload), compressAbove))
	record = dst[base:cap(dst)]
	stored, flags := putPayload(record[HeaderBytes:], payload, compressAbove)
	record = record[:paddedBytes(HeaderBytes+stored)]
	hash, err = finishRecord(record, h, payloadInfo{stored: stored, raw: len(payload), flags: flags}, c)
	return dst[:base+len(record)], hash, err
}

// Decoder decodes records. If Cipher is set, every record must be encrypted; otherwise none may be.
type Decoder struct {
	Cipher Cipher

	plain, raw []byte // buffers for decrypted and for decompressed payloads
	state      []byte // copy of the last State; see detach
}

// DecodeRecord decodes a plaintext record. See Decoder.Decode.
func DecodeRecord(src []byte) (Record, error) { return new(Decoder).Decode(src) }

// Decode decodes the record at the start of src, which may be longer than the record and is not
// modified. State points into src. Payload points either into src or into a buffer of the decoder,
// and is valid until the next call.
//
// Decode returns a *DecodeError if the record is malformed, or if its hash or tag does not match.
// The caller must check that the record has the expected environment, journal and place in the
// sequence.
func (d *Decoder) Decode(src []byte) (Record, error) {
	h, size, err := ReadHeader(src)
	if err != nil {
		return Record{}, err
	}
	stored, _ := storedBytes(src) // ReadHeader has already validated the header
	r := Record{Header: h, Bytes: size}
	payload, err := d.decrypt(src[:HeaderBytes], src[HeaderBytes:HeaderBytes+stored:HeaderBytes+stored])
	if err != nil {
		return Record{}, err
	}
	r.Payload, err = d.decompress(src[:HeaderBytes], payload)
	return r, err
}

// detach copies the parts of r, a result of Decode, that point into the source bytes. r then stays
// valid until the next call of Decode, even if the source is overwritten. A decompressed payload is
// already in d.raw, and is not copied again.
func (d *Decoder) detach(r *Record) {
	d.state = append(d.state[:0], r.State...)
	r.State = d.state
	if n := len(r.Payload); n > 0 && (len(d.raw) == 0 || &r.Payload[0] != &d.raw[0]) {
		d.raw = append(d.raw[:0], r.Payload...)
		r.Payload = d.raw
	}
}

// ReadHeader verifies the hash of the whole record at the start of src, and returns the record's
// header and its length in the file. It does not decode the payload, so it needs no cipher. State
// points into src. It returns a *DecodeError like Decode.
//
// mutation.TrustTornRecord is a deliberate bug for mutation testing, and is never active in a
// normal build.
func ReadHeader(src []byte) (h Header, size int, err error) {
	stored, err := storedBytes(src)
	if err != nil {
		return Header{}, 0, err
	}
	size = paddedBytes(HeaderBytes + stored)
	if len(src) < size {
		return Header{}, 0, &DecodeError{Reason: "the record is truncated"}
	}
	hash := binary.LittleEndian.Uint64(src[hashOff:])
	if xxh3.Hash(src[versionOff:HeaderBytes+stored]) != hash && !mutation.Is(mutation.TrustTornRecord) {
		return Header{}, 0, &DecodeError{Reason: "the hash does not match"}
	}
	return decodeHeader(src), size, nil
}

// NewerVersion returns the version of the record that starts with header if a newer version of the
// program wrote it, and 0 otherwise.
//
// A record of the current version whose version field alone is corrupt is not reported as newer:
// its hash matches once the field is restored. To check this, NewerVersion calls read, which must
// return the first n bytes of the record, or fewer at the end of the file. If the header is invalid
// even with the field restored, the record counts as newer, because a newer version may lay out the
// other fields differently.
func NewerVersion(header []byte, read func(n int) ([]byte, error)) (found uint16, err error) {
	if len(header) < HeaderBytes || binary.LittleEndian.Uint64(header[magicOff:]) != magic {
		return 0, nil
	}
	found = binary.LittleEndian.Uint16(header[versionOff:])
	if found <= Version {
		return 0, nil
	}
	patched := append([]byte(nil), header[:HeaderBytes]...)
	binary.LittleEndian.PutUint16(patched[versionOff:], Version)
	stored, err := storedBytes(patched)
	if err != nil {
		return found, nil //nolint:nilerr // another version may define this input
	}
	record, err := read(HeaderBytes + stored)
	if err != nil || len(record) < HeaderBytes+stored {
		return found, err
	}
	h := xxh3.New()
	_, _ = h.Write(patched[versionOff:])
	_, _ = h.Write(record[HeaderBytes:])
	if h.Sum64() == binary.LittleEndian.Uint64(patched[hashOff:]) {
		return 0, nil
	}
	return found, nil
}

// Wipe overwrites the decoder's decrypted data. It invalidates the last Payload.
func (d *Decoder) Wipe() {
	clear(d.plain[:cap(d.plain)])
	clear(d.raw[:cap(d.raw)])
}

// RecordBytes returns the length in the file of the record at the start of src, according to its
// header. src must have at least HeaderBytes bytes. It returns a *DecodeError if src does not start
// with a record.
func RecordBytes(src []byte) (int, error) {
	stored, err := storedBytes(src)
	return paddedBytes(HeaderBytes + stored), err
}

// decodeHeader decodes a header that storedBytes has accepted.
func decodeHeader(src []byte) Header {
	stateLen := int(binary.LittleEndian.Uint16(src[stateLenOff:]))
	return Header{
		Env:      EnvID(src[envOff : envOff+16]),
		Journal:  binary.LittleEndian.Uint64(src[journalOff:]),
		Tx:       binary.LittleEndian.Uint64(src[txOff:]),
		Prev:     binary.LittleEndian.Uint64(src[prevOff:]),
		NextPage: binary.LittleEndian.Uint64(src[nextPageOff:]),
		State:    src[stateOff : stateOff+stateLen : stateOff+stateLen],
		Hash:     binary.LittleEndian.Uint64(src[hashOff:]),
	}
}

// storedBytes validates the header at the start of src, and returns the length of the stored
// payload that follows it.
func storedBytes(src []byte) (int, error) {
	if len(src) < HeaderBytes || binary.LittleEndian.Uint64(src[magicOff:]) != magic {
		return 0, &DecodeError{Reason: "no record begins here"}
	}
	if v := binary.LittleEndian.Uint16(src[versionOff:]); v != Version {
		return 0, &DecodeError{Reason: fmt.Sprintf("version %d, this program reads version %d", v, Version)}
	}
	if binary.LittleEndian.Uint16(src[stateLenOff:]) > StateBytesMax {
		return 0, &DecodeError{Reason: "the state is too large for a header"}
	}
	stored := binary.LittleEndian.Uint64(src[storedOff:])
	if stored > uint64(s2.MaxEncodedLen(PayloadBytesMax)) {
		return 0, &DecodeError{Reason: "the payload exceeds the size limit"}
	}
	return int(stored), nil
}

// decompress returns the payload in its original, uncompressed form.
func (d *Decoder) decompress(header, payload []byte) ([]byte, error) {
	raw := binary.LittleEndian.Uint64(header[rawOff:])
	if binary.LittleEndian.Uint16(header[flagsOff:])&flagCompressed == 0 {
		if raw != uint64(len(payload)) {
			return nil, &DecodeError{Reason: "payload lengths disagree"}
		}
		return payload, nil
	}
	if n, err := s2.DecodedLen(payload); err != nil || uint64(n) != raw || raw > PayloadBytesMax {
		return nil, &DecodeError{Reason: "the compressed payload has the wrong length"}
	}
	if uint64(cap(d.raw)) < raw {
		clear(d.raw[:cap(d.raw)])
		d.raw = make([]byte, raw)
	}
	payload, err := s2.Decode(d.raw[:raw], payload)
	if err != nil {
		return nil, &DecodeError{Reason: "the payload does not decompress"}
	}
	return payload, nil
}

// putPayload writes payload to dst, compressed if that saves at least one block, and returns the
// stored length and the header flags.
func putPayload(dst, payload []byte, compressAbove int) (stored int, flags uint16) {
	if len(payload) > compressAbove {
		compressed := len(s2.Encode(dst, payload)) // dst is long enough, so Encode writes into it
		if paddedBytes(HeaderBytes+compressed) < paddedBytes(HeaderBytes+len(payload)) {
			return compressed, flagCompressed
		}
	}
	return memory.Copy(dst, payload), 0
}

// payloadInfo describes the payload that follows a header.
type payloadInfo struct {
	stored, raw int // length of the payload as stored, and before compression
	flags       uint16
}

// finishRecord completes a record whose payload is already in place. It writes the header, clears
// the padding, encrypts the payload if c is not nil, and returns the record's hash.
func finishRecord(record []byte, h Header, info payloadInfo, c Cipher) (uint64, error) {
	invariant.Assert(len(h.State) <= StateBytesMax, "state of %d bytes", len(h.State))
	clear(record[:HeaderBytes])
	clear(record[HeaderBytes+info.stored:])
	binary.LittleEndian.PutUint64(record[magicOff:], magic)
	binary.LittleEndian.PutUint16(record[versionOff:], Version)
	binary.LittleEndian.PutUint16(record[flagsOff:], info.flags)
	binary.LittleEndian.PutUint16(record[stateLenOff:], uint16(len(h.State)))
	copy(record[envOff:], h.Env[:])
	binary.LittleEndian.PutUint64(record[journalOff:], h.Journal)
	binary.LittleEndian.PutUint64(record[txOff:], h.Tx)
	binary.LittleEndian.PutUint64(record[prevOff:], h.Prev)
	binary.LittleEndian.PutUint64(record[storedOff:], uint64(info.stored))
	binary.LittleEndian.PutUint64(record[rawOff:], uint64(info.raw))
	binary.LittleEndian.PutUint64(record[nextPageOff:], h.NextPage)
	copy(record[stateOff:], h.State)
	if c != nil {
		if err := encrypt(record[:HeaderBytes], record[HeaderBytes:HeaderBytes+info.stored], h.Tx, c); err != nil {
			return 0, err
		}
	}
	hash := xxh3.Hash(record[versionOff : HeaderBytes+info.stored])
	binary.LittleEndian.PutUint64(record[hashOff:], hash)
	return hash, nil
}

// recordBytesMax returns the buffer size needed to encode a record with a payload of the given
// length, including the scratch space that S2 requires.
func recordBytesMax(payloadBytes, compressAbove int) int {
	if payloadBytes > compressAbove {
		payloadBytes = s2.MaxEncodedLen(payloadBytes)
	}
	return paddedBytes(HeaderBytes + payloadBytes)
}

// paddedBytes rounds n up to whole blocks.
func paddedBytes(n int) int { return (n + BlockBytes - 1) &^ (BlockBytes - 1) }

// growAligned returns dst with capacity for n more bytes. If necessary, it copies dst to a new
// aligned buffer.
func growAligned(dst []byte, n int) []byte {
	if cap(dst)-len(dst) >= n {
		return dst
	}
	memory.CollectBefore(int64(len(dst) + n))
	grown := vfs.AlignedBytes(paddedBytes(len(dst) + n))
	return grown[:copy(grown, dst)]
}
