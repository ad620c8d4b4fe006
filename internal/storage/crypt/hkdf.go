package crypt

import (
	"crypto/sha256"
	"hash"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// hkdfExtract and hkdfExpand are the two steps of HKDF-SHA256 (RFC 5869), for keys as long as one
// hash. The standard library's implementation is avoided because it leaves the intermediate key and
// the keyed hash states on the heap.
func hkdfExtract(extracted *[KeyBytes]byte, salt, secret []byte) { hmacSHA256(extracted, salt, secret) }

func hkdfExpand(key, extracted *[KeyBytes]byte, info string) {
	hmacSHA256(key, extracted[:], []byte(info), []byte{1})
}

// hmacSHA256 computes the HMAC (RFC 2104) of the concatenated parts; 0x36 and 0x5c are the RFC's
// inner and outer pads. key must be at most one hash block long. The result is written to sum
// rather than returned, so that at most one copy of it escapes to the heap, and the caller can wipe
// that copy.
func hmacSHA256(sum *[sha256.Size]byte, key []byte, parts ...[]byte) {
	invariant.Assert(len(key) <= sha256.BlockSize, "HMAC with a key of %d bytes", len(key))
	h := sha256.New()
	var inner [sha256.Size]byte
	keyedHash(h, &inner, key, 0x36, parts)
	keyedHash(h, sum, key, 0x5c, [][]byte{inner[:]})
	wipe(inner[:])
	h.Reset()
	_, _ = h.Write(make([]byte, sha256.BlockSize-1)) // overwrites the hash's internal buffer
	h.Reset()
	wipeRegisters()
}

// keyedHash hashes key, zero-padded to one block and XORed with pad, followed by the parts.
func keyedHash(h hash.Hash, sum *[sha256.Size]byte, key []byte, pad byte, parts [][]byte) {
	var block [sha256.BlockSize]byte
	copy(block[:], key)
	for i := range block {
		block[i] ^= pad
	}
	h.Reset()
	_, _ = h.Write(block[:]) // a hash never fails
	for _, part := range parts {
		_, _ = h.Write(part)
	}
	h.Sum(sum[:0])
	wipe(block[:])
}

// wipe zeroes b. It is never inlined, so that the compiler cannot remove it as a dead store.
//
//go:noinline
func wipe(b []byte) { clear(b) }
