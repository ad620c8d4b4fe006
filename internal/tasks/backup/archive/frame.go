package archive

import (
	"crypto/cipher"
	"encoding/binary"
	"encoding/hex"
	"slices"
	"sync"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/zeebo/xxh3"
)

// Compression is a compression algorithm for backup files.
type Compression uint8

// The algorithms. S2 is about three times as fast as Zstd, whose files are about a third smaller.
const (
	S2 Compression = iota
	Zstd
	NoCompression
)

// Packing specifies how files are compressed and encrypted. The zero value compresses with S2 and
// does not encrypt.
type Packing struct {
	Compression Compression
	Key         *Key
}

var le = binary.LittleEndian

// One zstd encoder and one decoder are shared by all files, so that their internal buffers are
// reused. They start no goroutines.
var (
	zstdEncoder = sync.OnceValue(func() *zstd.Encoder {
		e, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderCRC(false), zstd.WithWindowSize(FrameBytes))
		invariant.Assert(err == nil, "zstd: %v", err)
		return e
	})
	zstdDecoder = sync.OnceValue(func() *zstd.Decoder {
		d, err := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(4*FrameBytes), zstd.WithDecoderConcurrency(0))
		invariant.Assert(err == nil, "zstd: %v", err)
		return d
	})
)

// packer encodes the frames of one file.
type packer struct {
	compression Compression
	aead        cipher.AEAD
	frameCount  uint64
	nonce       [crypt.NonceBytes]byte
}

// start begins a file, and appends its header.
func (p *packer) start(dst []byte, packing Packing, content contentType) []byte {
	*p = packer{compression: packing.Compression}
	var header [headerBytes]byte
	copy(header[:], magic)
	le.PutUint16(header[versionOff:], Version)
	header[contentOff] = byte(content)
	if k := packing.Key; k != nil {
		header[cipherOff] = byte(crypt.PreferredAlgorithm())
		copy(header[keyIDOff:], k.id[:])
		// The salt always comes from crypto/rand, never from a seeded source. Two files with the
		// same salt would share their key and nonces, which would reveal their contents.
		fillRandom(nil, header[saltOff:headerSumOff])
		p.aead = k.fileCipher(crypt.PreferredAlgorithm(), header[:headerSumOff])
	}
	le.PutUint64(header[headerSumOff:], xxh3.Hash(header[:headerSumOff]))
	return append(dst, header[:]...)
}

// appendFrame compresses raw, which is at most FrameBytes long, directly into dst, and encrypts it
// in place.
//
// The frame's number within the file is both the seed of its checksum and its nonce, so frames
// cannot be reordered unnoticed. Encryption also authenticates the lengths, the codec and the flags
// in the frame's header.
func (p *packer) appendFrame(dst, raw []byte, flags byte) []byte {
	start := len(dst)
	body := start + frameHeaderBytes
	if need := frameHeaderBytes + s2.MaxEncodedLen(len(raw)) + crypt.TagBytes; cap(dst)-start < need {
		dst = slices.Grow(dst, max(need, start))
	}
	dst, codec := p.compress(dst[:body], raw)
	storedLength := len(dst) - body
	if p.aead != nil {
		storedLength += crypt.TagBytes
	}
	head := dst[start:body]
	le.PutUint32(head[storedLengthOff:], uint32(storedLength))
	le.PutUint32(head[rawLengthOff:], uint32(len(raw)))
	head[codecOff], head[flagsOff] = codec, flags
	if p.aead != nil {
		le.PutUint64(p.nonce[:], p.frameCount)
		dst = slices.Grow(dst, crypt.TagBytes)
		p.aead.Seal(dst[body:body], p.nonce[:], dst[body:], dst[start+storedLengthOff:body])
		dst = dst[:body+storedLength]
	}
	le.PutUint64(dst[start+frameSumOff:], xxh3.HashSeed(dst[start+storedLengthOff:], p.frameCount))
	p.frameCount++
	return dst
}

// compress appends the compressed form of raw to dst, and returns the codec that it used. It
// appends raw itself if compression does not make it smaller.
func (p *packer) compress(dst, raw []byte) ([]byte, byte) {
	start := len(dst)
	switch p.compression {
	case S2:
		if n := len(s2.Encode(dst[start:cap(dst)], raw)); n < len(raw) {
			return dst[:start+n], s2Codec
		}
	case Zstd:
		if out := zstdEncoder().EncodeAll(raw, dst); len(out)-start < len(raw) {
			return out, zstdCodec
		}
	case NoCompression:
	}
	return append(dst, raw...), uncompressedCodec
}

// unpacker decodes the frames of one file. It is immutable, and safe for concurrent use.
type unpacker struct {
	name string
	// aead is nil if the file is not encrypted.
	aead cipher.AEAD
}

// newUnpacker validates a file's header, and returns an unpacker for its frames.
func newUnpacker(name string, header []byte, key *Key, content contentType) (unpacker, error) {
	u := unpacker{name: name}
	switch {
	case len(header) < headerBytes:
		return u, &DamagedError{Name: name, Damage: Shortened, Detail: "it ends within its header"}
	case string(header[:len(magic)]) != magic || le.Uint64(header[headerSumOff:]) != xxh3.Hash(header[:headerSumOff]):
		return u, newDamagedError(name, "its header is invalid")
	case le.Uint16(header[versionOff:]) > Version:
		return u, &NewerFormatError{Name: name, Found: int(le.Uint16(header[versionOff:]))}
	case contentType(header[contentOff]) != content:
		return u, newDamagedError(name, "it is another kind of file")
	}
	algorithm := crypt.Algorithm(header[cipherOff])
	if algorithm == 0 {
		return u, nil
	}
	if !algorithm.Known() {
		return u, newDamagedError(name, "its cipher is unknown")
	}
	if needed := hex.EncodeToString(header[keyIDOff:saltOff]); needed != key.ID() {
		return u, &KeyError{Name: name, Needed: needed, Given: key.ID()}
	}
	u.aead = key.fileCipher(algorithm, header[:headerSumOff])
	return u, nil
}

// frameLength returns the length of the frame that begins with head.
func (u unpacker) frameLength(head []byte) (int, error) {
	if len(head) < frameHeaderBytes {
		return 0, u.shortenedError()
	}
	stored := le.Uint32(head[storedLengthOff:])
	if stored > FrameBytes+crypt.TagBytes || le.Uint32(head[rawLengthOff:]) > FrameBytes {
		return 0, newDamagedError(u.name, "a frame has an invalid length")
	}
	return frameHeaderBytes + int(stored), nil
}

func (u unpacker) shortenedError() error {
	return &DamagedError{Name: u.name, Damage: Shortened, Detail: "it ends before its last frame"}
}

// frameBuffers holds reusable buffers for decoding frames.
type frameBuffers struct {
	decrypted, raw []byte
	nonce          [crypt.NonceBytes]byte
}

// decodeFrame decodes frame number n, which is at the start of src. raw points into src or bufs.
func (u unpacker) decodeFrame(bufs *frameBuffers, src []byte, n uint64) (raw, rest []byte, last bool, err error) {
	length, err := u.frameLength(src)
	if err != nil {
		return nil, nil, false, err
	}
	if len(src) < length {
		return nil, nil, false, u.shortenedError()
	}
	if le.Uint64(src[frameSumOff:]) != xxh3.HashSeed(src[storedLengthOff:length], n) {
		return nil, nil, false, newDamagedError(u.name, "frame %d does not match its checksum", n)
	}
	stored := src[frameHeaderBytes:length]
	if u.aead != nil {
		le.PutUint64(bufs.nonce[:], n)
		if bufs.decrypted, err = u.aead.Open(bufs.decrypted[:0], bufs.nonce[:], stored, src[storedLengthOff:frameHeaderBytes]); err != nil {
			return nil, nil, false, newDamagedError(u.name, "frame %d was changed after it was encrypted", n)
		}
		stored = bufs.decrypted
	}
	raw, ok := bufs.decompress(stored, src[codecOff], int(le.Uint32(src[rawLengthOff:])))
	if !ok {
		return nil, nil, false, newDamagedError(u.name, "frame %d cannot be decompressed", n)
	}
	return raw, src[length:], src[flagsOff]&lastFrame != 0, nil
}

func (b *frameBuffers) decompress(stored []byte, codec byte, length int) ([]byte, bool) {
	if codec == uncompressedCodec {
		return stored, len(stored) == length
	}
	b.raw = slices.Grow(b.raw[:0], length)
	switch codec {
	case s2Codec:
		if n, err := s2.DecodedLen(stored); err != nil || n != length {
			return nil, false
		}
		raw, err := s2.Decode(b.raw[:length], stored)
		return raw, err == nil
	case zstdCodec:
		raw, err := zstdDecoder().DecodeAll(stored, b.raw)
		return raw, err == nil && len(raw) == length
	}
	return nil, false
}

// appendFrames appends raw as frames, and marks the last one as the end of the file.
func (p *packer) appendFrames(dst, raw []byte) []byte {
	for len(raw) > FrameBytes {
		dst, raw = p.appendFrame(dst, raw[:FrameBytes], 0), raw[FrameBytes:]
	}
	return p.appendFrame(dst, raw, lastFrame)
}

// decodeFrames returns the decoded contents of src, which holds the frames from number n to the end
// of a file. If the contents exceed bytesMax, it reports the file as damaged.
func (u unpacker) decodeFrames(src []byte, n uint64, bytesMax int) ([]byte, error) {
	var bufs frameBuffers
	var all []byte
	for ; ; n++ {
		raw, rest, last, err := u.decodeFrame(&bufs, src, n)
		if err != nil {
			return nil, err
		}
		if len(raw) > bytesMax-len(all) {
			return nil, newDamagedError(u.name, "it holds more than %d bytes", bytesMax)
		}
		if cap(all)-len(all) < len(raw) {
			all = slices.Grow(all, max(len(raw), min(len(all), bytesMax-len(all))))
		}
		all, src = append(all, raw...), rest
		if last && len(src) > 0 {
			return nil, newDamagedError(u.name, "bytes follow its last frame")
		}
		if last {
			return all, nil
		}
	}
}

// pack encodes raw as a complete packed file.
func pack(raw []byte, packing Packing, c contentType) []byte {
	var p packer
	return p.appendFrames(p.start(nil, packing, c), raw)
}

// framer splits its input into frames of FrameBytes. Input that fills a whole frame is encoded
// without being buffered.
type framer struct {
	packer
	// pending is the input that does not fill a frame yet.
	pending []byte
	// out is the encoded file so far.
	out []byte
}

func (f *framer) reset(packing Packing, c contentType) {
	f.out, f.pending = f.start(f.out[:0], packing, c), f.pending[:0]
}

func (f *framer) write(b []byte) {
	for len(b) > 0 {
		if len(f.pending) == 0 && len(b) >= FrameBytes {
			f.out, b = f.appendFrame(f.out, b[:FrameBytes], 0), b[FrameBytes:]
			continue
		}
		n := min(len(b), FrameBytes-len(f.pending))
		f.pending, b = append(f.pending, b[:n]...), b[n:]
		if len(f.pending) == FrameBytes {
			f.flush(0)
		}
	}
}

// flush encodes the pending input as one frame with the given flags, even if it is empty, and
// appends that frame to f.out.
func (f *framer) flush(flags byte) {
	f.out, f.pending = f.appendFrame(f.out, f.pending, flags), f.pending[:0]
}
