package crypt

import (
	"crypto/sha256"
	"crypto/subtle"

	"golang.org/x/crypto/chacha20poly1305"
)

// ExternalNonceBytes is the length of a sealed value's nonce, which is long enough to be chosen at
// random.
const ExternalNonceBytes = 24

// NameTagBytes is the number of bytes that sealing adds to a name.
const NameTagBytes = 16

// ExternalKeys holds the keys for data of an encrypted database that is stored outside its files,
// such as in the cluster's log. They depend only on the database, so all its replicas can read that
// data. ExternalKeys is not safe for concurrent use.
//
// It seals two kinds of data. A name, such as the key of a compare-exchange value, is sealed
// deterministically, so that sealed names can be compared and looked up without the keys. A value
// is any other data, and is sealed with a random nonce. nameTagKey computes the tag of a name,
// nameCipherKey encrypts the name, and valueKey seals values.
type ExternalKeys struct {
	nameTagKey, nameCipherKey, valueKey [KeyBytes]byte
}

// NewExternalKeys derives the keys from a database's key and ID. The caller must call Wipe when it
// is done.
func NewExternalKeys(databaseKey *[KeyBytes]byte, databaseID string) *ExternalKeys {
	var extracted [KeyBytes]byte
	defer wipe(extracted[:])
	hkdfExtract(&extracted, []byte(databaseID), databaseKey[:])
	k := new(ExternalKeys)
	hkdfExpand(&k.nameTagKey, &extracted, nameTagInfo)
	hkdfExpand(&k.nameCipherKey, &extracted, nameCipherInfo)
	hkdfExpand(&k.valueKey, &extracted, valueInfo)
	return k
}

// Wipe erases the keys. They must not be used afterwards.
func (k *ExternalKeys) Wipe() {
	wipe(k.nameTagKey[:])
	wipe(k.nameCipherKey[:])
	wipe(k.valueKey[:])
}

// AppendName encrypts name deterministically and appends the result, which is NameTagBytes longer
// than name, to dst. It uses a synthetic IV (Rogaway and Shrimpton, "Deterministic
// Authenticated-Encryption", 2006) with HMAC-SHA256 and ChaCha20.
func (k *ExternalKeys) AppendName(dst, name []byte) []byte {
	tag := k.computeTag(name)
	return k.appendXORKeyStream(append(dst, tag[:]...), name, &tag)
}

// OpenName decrypts the output of AppendName and appends the name to dst. If the input was modified
// or sealed with another key, it returns dst unchanged and false.
func (k *ExternalKeys) OpenName(dst, sealed []byte) (name []byte, ok bool) {
	if len(sealed) < NameTagBytes {
		return dst, false
	}
	tag := [NameTagBytes]byte(sealed)
	name = k.appendXORKeyStream(dst, sealed[NameTagBytes:], &tag)
	if computed := k.computeTag(name[len(dst):]); subtle.ConstantTimeCompare(computed[:], tag[:]) == 0 {
		wipe(name[len(dst):])
		return dst, false
	}
	return name, true
}

func (k *ExternalKeys) computeTag(name []byte) [NameTagBytes]byte {
	var sum [sha256.Size]byte
	hmacSHA256(&sum, k.nameTagKey[:], name)
	return [NameTagBytes]byte(sum[:])
}

// appendXORKeyStream appends text XORed with the key stream for tag, which both encrypts and
// decrypts. It discards the AEAD's own tag, because the name's tag already authenticates the text.
func (k *ExternalKeys) appendXORKeyStream(dst, text []byte, tag *[NameTagBytes]byte) []byte {
	aead, erase := newXChaCha(&k.nameCipherKey, tag[:])
	defer erase()
	n := len(dst) + len(text)
	return aead.Seal(dst, make([]byte, NonceBytes), text, nil)[:n]
}

// AppendValue seals value with XChaCha20-Poly1305. It appends the nonce, which must be random, and
// len(value)+TagBytes further bytes to dst.
func (k *ExternalKeys) AppendValue(dst, value []byte, nonce *[ExternalNonceBytes]byte, associated []byte) []byte {
	aead, erase := newXChaCha(&k.valueKey, nonce[:16])
	defer erase()
	return aead.Seal(append(dst, nonce[:]...), shortNonce(nonce), value, associated)
}

// OpenValue decrypts the output of AppendValue and appends the value to dst. If the sealed or
// associated data has changed, or the key is wrong, it returns dst unchanged and false.
func (k *ExternalKeys) OpenValue(dst, sealed, associated []byte) (value []byte, ok bool) {
	if len(sealed) < ExternalNonceBytes+chacha20poly1305.Overhead {
		return dst, false
	}
	nonce := [ExternalNonceBytes]byte(sealed)
	aead, erase := newXChaCha(&k.valueKey, nonce[:16])
	defer erase()
	value, err := aead.Open(dst, shortNonce(&nonce), sealed[ExternalNonceBytes:], associated)
	if err != nil {
		return dst, false
	}
	return value, true
}
