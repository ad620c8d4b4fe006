package crypt

import (
	"crypto/cipher"
	"crypto/sha256"
	"io"
	"unsafe"

	"golang.org/x/crypto/chacha20"
)

// HKDF runs both steps of HKDF, as NewKeys does.
func HKDF(secret, salt []byte, info string) [KeyBytes]byte {
	var extracted, key [KeyBytes]byte
	hkdfExtract(&extracted, salt, secret)
	hkdfExpand(&key, &extracted, info)
	return key
}

// AddIntermediateSecrets adds masked copies of two temporary values of key derivation to secrets:
// the result of HKDF's extract step, and the inner hash of the HMAC that computes it.
func AddIntermediateSecrets(secrets map[string][]byte, databaseKey, envID []byte, mask func(b []byte) []byte) {
	var extracted [KeyBytes]byte
	hkdfExtract(&extracted, envID, databaseKey)
	secrets["extracted key"] = mask(extracted[:])
	h := sha256.New()
	keyedHash(h, &extracted, envID, 0x36, [][]byte{databaseKey})
	secrets["inner hash"] = mask(extracted[:])
	newEraser(h).erase(h)
	wipe(extracted[:])
}

// AddIntermediateWrapSecrets is like AddIntermediateSecrets for key wrapping. It adds the wrapping
// key that is derived from master, and the key that is derived from that for nonce.
func AddIntermediateWrapSecrets(secrets map[string][]byte, master *[KeyBytes]byte, nonce *[WrapNonceBytes]byte, mask func(b []byte) []byte) {
	var wrapping [KeyBytes]byte
	deriveFromMaster(&wrapping, master, wrapInfo)
	secrets["wrapping key"] = mask(wrapping[:])
	key, _ := chacha20.HChaCha20(wrapping[:], nonce[:16])
	secrets["key of one nonce"] = mask(key)
	wipe(key)
	wipe(wrapping[:])
}

// Derive returns the key of one page or record.
func Derive(a Algorithm, secret [KeyBytes]byte, number uint64) [KeyBytes]byte {
	d, s := newDeriver(a, &secret), new(scratch)
	d.derive(s, number)
	return s.key
}

// NewAEAD returns the cipher that seals a message under key.
func NewAEAD(a Algorithm, key [KeyBytes]byte) cipher.AEAD {
	k := &Keys{algorithm: a}
	return k.newAEAD(&scratch{key: key})
}

// NewLimitedNonces returns a generator that is exhausted after limit flushes.
func NewLimitedNonces(limit uint32, random io.Reader) *Nonces {
	return &Nonces{random: random, countMax: limit}
}

// AssociatedBytes is the length of the authenticated but unencrypted part of a page header.
const AssociatedBytes = associatedBytes

// Secrets returns slices that alias the memory of k's keys, so they also show the effect of Wipe.
func (k *Keys) Secrets() map[string][]byte {
	secrets := map[string][]byte{"header key": k.header[:]}
	for name, d := range map[string]*deriver{"pages key": &k.pages, "journal key": &k.journal} {
		secrets[name] = d.secret[:]
		if k.algorithm == AESGCM {
			secrets[name] = erasableMemory(k.blockEraser, d.block)
		}
	}
	return secrets
}

// SealingCipher creates a cipher as SealPage does. It returns the cipher's memory, and the function
// that SealPage would call to erase it.
func (k *Keys) SealingCipher(number uint64) (memory []byte, erase func()) {
	aead := k.deriveAEAD(new(scratch), &k.pages, number)
	return erasableMemory(k.aeadEraser, aead), func() { k.aeadEraser.erase(aead) }
}

// BlockCipher is like SealingCipher for the block cipher from which GCM is created.
func (k *Keys) BlockCipher(key [KeyBytes]byte) (memory []byte, erase func()) {
	block := mustAES(key[:])
	return erasableMemory(k.blockEraser, block), func() { k.blockEraser.erase(block) }
}

// erasableMemory returns the memory that e would clear, or nil if e does not support the cipher's
// type.
func erasableMemory(e eraser, cipher any) []byte {
	if e.typ == nil {
		return nil
	}
	// an interface value is a type word followed by a data pointer
	word := (*[2]unsafe.Pointer)(unsafe.Pointer(&cipher))
	return unsafe.Slice((*byte)(word[1]), e.bytes)
}
