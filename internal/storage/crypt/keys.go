package crypt

import (
	"crypto/cipher"
	"sync"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// Keys holds the derived keys of one environment.
type Keys struct {
	algorithm Algorithm
	// derives the key of each page from the environment's page key
	pages deriver
	// derives the key of each record from the environment's journal key
	journal deriver
	// the key for HeaderMAC
	header [KeyBytes]byte

	blockEraser, aeadEraser eraser // for AES block ciphers, and for the AEAD of each page or record
}

// scratchPool holds idle *scratch values. It is global because Keys live only as long as the
// transactions that use them, so a pool inside Keys would usually be empty.
var scratchPool sync.Pool

// NewKeys derives the keys of environment envID from databaseKey, which must be KeyBytes long. It
// uses HKDF-SHA256 with the environment ID as the salt and each key's purpose as the info. The
// algorithm must be known.
//
// NewKeys does not retain databaseKey. The caller must call Wipe when it is done.
func NewKeys(a Algorithm, databaseKey, envID []byte) *Keys {
	invariant.Assert(a.Known(), "unknown encryption algorithm: %v", a)
	invariant.Assert(len(databaseKey) == KeyBytes, "a database key of %d bytes", len(databaseKey))
	var extracted, pages, journal [KeyBytes]byte
	defer wipe(extracted[:])
	defer wipe(pages[:])
	defer wipe(journal[:])
	hkdfExtract(&extracted, envID, databaseKey)
	hkdfExpand(&pages, &extracted, pagesInfo)
	hkdfExpand(&journal, &extracted, journalInfo)
	k := &Keys{algorithm: a, pages: newDeriver(a, &pages), journal: newDeriver(a, &journal)}
	hkdfExpand(&k.header, &extracted, headerInfo)
	k.blockEraser, k.aeadEraser = algorithmErasers(a)
	return k
}

// Algorithm returns the cipher that the keys are for.
func (k *Keys) Algorithm() Algorithm { return k.algorithm }

// Wipe erases the keys. They must not be in use, and must not be used afterwards.
func (k *Keys) Wipe() {
	for _, d := range []*deriver{&k.pages, &k.journal} {
		wipe(d.secret[:])
		k.blockEraser.erase(d.block)
	}
	wipe(k.header[:])
}

// HeaderMAC returns the MAC of a header file: the HMAC-SHA256 of b under the header key, truncated
// to TagBytes. A mismatch means that b was modified or the database key is wrong.
func (k *Keys) HeaderMAC(b []byte) [TagBytes]byte {
	var sum [KeyBytes]byte
	hmacSHA256(&sum, k.header[:], b)
	return [TagBytes]byte(sum[:TagBytes])
}

// scratch is the working memory for sealing or opening one page or record. After use, it holds no
// keys and no plaintext.
type scratch struct {
	key     [KeyBytes]byte
	in, out [16]byte // AES input and output blocks
	nonce   [NonceBytes]byte
	sealed  []byte // the ciphertext followed by the tag, as cipher.AEAD requires
}

func getScratch(plainBytes int) *scratch {
	s, ok := scratchPool.Get().(*scratch)
	if !ok {
		s = new(scratch)
	}
	if n := plainBytes + TagBytes; cap(s.sealed) < n {
		s.sealed = make([]byte, 0, n)
	}
	return s
}

func putScratch(s *scratch) {
	if cap(s.sealed) > scratchBytesMax {
		s.sealed = nil
	}
	scratchPool.Put(s)
}

// seal encrypts plain in place with the key that d derives for number, and stores the
// authentication tag in tag.
func (k *Keys) seal(d *deriver, number uint64, plain, tag, nonce, associated []byte) {
	wipeStack()
	defer wipeStack()
	s := getScratch(len(plain))
	defer putScratch(s)
	copy(s.nonce[:], nonce)
	aead := k.deriveAEAD(s, d, number)
	defer k.aeadEraser.erase(aead)
	s.sealed = aead.Seal(s.sealed[:0], s.nonce[:], plain, associated)
	copy(plain, s.sealed)
	copy(tag, s.sealed[len(plain):])
}

// sealedMessage is an encrypted page or record.
type sealedMessage struct{ ciphertext, tag, nonce []byte }

// open decrypts m into dst with the key that d derives for number. dst has the same length as
// m.ciphertext, and may be the same memory. If authentication fails, open zeroes dst and returns
// false.
func (k *Keys) open(d *deriver, number uint64, dst []byte, m sealedMessage, associated []byte) bool {
	wipeStack()
	defer wipeStack()
	s := getScratch(len(m.ciphertext))
	defer putScratch(s)
	copy(s.nonce[:], m.nonce)
	s.sealed = append(append(s.sealed[:0], m.ciphertext...), m.tag...)
	aead := k.deriveAEAD(s, d, number)
	defer k.aeadEraser.erase(aead)
	_, err := aead.Open(dst[:0], s.nonce[:], s.sealed, associated)
	if err != nil {
		clear(dst)
	}
	return err == nil
}

// deriveAEAD returns the cipher for one page or record number. The caller must erase it after use.
func (k *Keys) deriveAEAD(s *scratch, d *deriver, number uint64) cipher.AEAD {
	d.derive(s, number)
	return k.newAEAD(s)
}
