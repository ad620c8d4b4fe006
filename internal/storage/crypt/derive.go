package crypt

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"golang.org/x/crypto/chacha20"
	"golang.org/x/crypto/chacha20poly1305"
)

// A deriver derives the key for one page or record from the environment's page key or journal key.
//
// For AES, it follows the derivation of the encryption key in RFC 8452, section 4, with the page or
// transaction number as the nonce. It encrypts four blocks and uses half of each. Full blocks would
// be distinguishable from random, because a block cipher never repeats an output.
//
// For ChaCha20, it applies HChaCha20 to the number, as XChaCha20 does to derive its key.
type deriver struct {
	algorithm Algorithm
	secret    [KeyBytes]byte // for ChaCha20
	block     cipher.Block   // for AES
}

func newDeriver(a Algorithm, secret *[KeyBytes]byte) deriver {
	d := deriver{algorithm: a}
	if a == ChaCha20Poly1305 {
		d.secret = *secret
		return d
	}
	d.block = mustAES(secret[:])
	return d
}

// derive stores the key for number in s.key.
func (d *deriver) derive(s *scratch, number uint64) {
	clear(s.in[:])
	if d.algorithm == ChaCha20Poly1305 {
		binary.LittleEndian.PutUint64(s.in[:], number)
		key, err := chacha20.HChaCha20(d.secret[:], s.in[:])
		invariant.Assert(err == nil, "HChaCha20: %v", err)
		copy(s.key[:], key)
		wipe(key)
		return
	}
	binary.LittleEndian.PutUint64(s.in[4:], number)
	for i := range uint32(4) {
		// counters 0 and 1 yield RFC 8452's authentication key, which GCM does not need
		binary.LittleEndian.PutUint32(s.in[:], i+2)
		d.block.Encrypt(s.out[:], s.in[:])
		copy(s.key[8*i:], s.out[:8])
	}
	wipe(s.out[:])
}

// newAEAD returns the cipher for s.key, and wipes s.key.
func (k *Keys) newAEAD(s *scratch) cipher.AEAD {
	defer wipe(s.key[:])
	if k.algorithm == ChaCha20Poly1305 {
		aead, err := chacha20poly1305.New(s.key[:])
		invariant.Assert(err == nil, "ChaCha20-Poly1305: %v", err)
		return aead
	}
	block := mustAES(s.key[:])
	aead, err := cipher.NewGCM(block) // NewGCM copies the block cipher, so the original can be erased below
	invariant.Assert(err == nil, "GCM: %v", err)
	k.blockEraser.erase(block)
	return aead
}

func mustAES(key []byte) cipher.Block {
	block, err := aes.NewCipher(key)
	invariant.Assert(err == nil, "AES: %v", err)
	return block
}
