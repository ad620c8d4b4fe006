package crypt

import (
	"crypto/cipher"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"golang.org/x/crypto/chacha20"
	"golang.org/x/crypto/chacha20poly1305"
)

// Sizes used in key wrapping.
const (
	WrapNonceBytes = 24                  // long enough to be chosen at random
	WrappedBytes   = KeyBytes + TagBytes // a key encrypted under a master key
	MasterIDBytes  = 8
)

// HKDF info strings for the values derived from a master key, which never encrypts anything
// directly.
const (
	wrapInfo     = "rookery wrap 1"
	masterIDInfo = "rookery master id 1"
)

// MasterID returns an identifier for a master key, which reveals nothing about the key.
func MasterID(master *[KeyBytes]byte) [MasterIDBytes]byte {
	var id [KeyBytes]byte
	deriveFromMaster(&id, master, masterIDInfo)
	return [MasterIDBytes]byte(id[:])
}

// AppendWrapped seals key under master with XChaCha20-Poly1305, and appends the resulting
// WrappedBytes bytes to dst. nonce must be random.
func AppendWrapped(dst []byte, master, key *[KeyBytes]byte, nonce *[WrapNonceBytes]byte, associated []byte) []byte {
	aead, erase := newWrapper(master, nonce)
	defer erase()
	return aead.Seal(dst, shortNonce(nonce), key[:], associated)
}

// Unwrap decrypts a wrapped key, which must be WrappedBytes long, into key. If the master key,
// nonce, ciphertext or associated data differs from the call to AppendWrapped, it zeroes key and
// returns false.
func Unwrap(key, master *[KeyBytes]byte, nonce *[WrapNonceBytes]byte, wrapped, associated []byte) bool {
	invariant.Assert(len(wrapped) == WrappedBytes, "a wrapped key of %d bytes", len(wrapped))
	aead, erase := newWrapper(master, nonce)
	defer erase()
	_, err := aead.Open(key[:0], shortNonce(nonce), wrapped, associated)
	if err != nil {
		clear(key[:])
	}
	return err == nil
}

// newWrapper returns the key-wrapping cipher for one nonce, and a function that erases it.
func newWrapper(master *[KeyBytes]byte, nonce *[WrapNonceBytes]byte) (cipher.AEAD, func()) {
	var wrappingKey [KeyBytes]byte
	defer wipe(wrappingKey[:])
	deriveFromMaster(&wrappingKey, master, wrapInfo)
	return newXChaCha(&wrappingKey, nonce[:16])
}

// newXChaCha returns the cipher that XChaCha20-Poly1305 derives from a key and the first 16 bytes
// of a nonce, and a function that erases it. Used with shortNonce, it gives the same output as
// chacha20poly1305.NewX, whose derived key this package could not erase.
func newXChaCha(parentKey *[KeyBytes]byte, nonce []byte) (cipher.AEAD, func()) {
	key, err := chacha20.HChaCha20(parentKey[:], nonce)
	invariant.Assert(err == nil, "HChaCha20: %v", err)
	defer wipe(key)
	aead, err := chacha20poly1305.New(key)
	invariant.Assert(err == nil, "ChaCha20-Poly1305: %v", err)
	return aead, func() { chachaEraser().erase(aead) }
}

// shortNonce returns the ChaCha20 nonce that XChaCha20 derives from nonce: four zero bytes, then
// its last eight bytes.
func shortNonce(nonce *[WrapNonceBytes]byte) []byte { return append(make([]byte, 4), nonce[16:]...) }

func deriveFromMaster(dst, master *[KeyBytes]byte, info string) {
	var extracted [KeyBytes]byte
	hkdfExtract(&extracted, nil, master[:])
	hkdfExpand(dst, &extracted, info)
	wipe(extracted[:])
}
