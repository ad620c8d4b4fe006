package salvage

import (
	"errors"

	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// KeyBytes is the length of a database key.
const KeyBytes = crypt.KeyBytes

// WithKey returns a value for Options.Encryption that uses the given database key. The argument of
// the returned function is the ID of the environment. The cipher is found by trial, because the
// environment's header files, which name it, may be lost.
func WithKey(key [KeyBytes]byte) func(env [16]byte) (Opener, error) {
	return func(env [16]byte) (Opener, error) {
		k := &keyring{}
		for _, a := range []crypt.Algorithm{crypt.AESGCM, crypt.ChaCha20Poly1305} {
			keys := crypt.NewKeys(a, key[:], env[:])
			k.keys = append(k.keys, keys)
			k.decoders = append(k.decoders, &journal.Decoder{Cipher: recordCipher{keys}})
		}
		return k, nil
	}
}

// keyring is an Opener that tries the keys of all ciphers. Once a cipher has decrypted a page, only
// that cipher is used for pages.
type keyring struct {
	keys        []*crypt.Keys
	cipherKnown bool // keys[0] has decrypted a page
	decoders    []*journal.Decoder
}

// OpenPage decrypts a page with the first cipher that succeeds.
func (k *keyring) OpenPage(dst, src []byte, no page.No) (err error) {
	for i, keys := range k.keys {
		if err = keys.OpenPage(dst, src, no); err == nil {
			k.keys[0], k.keys[i] = k.keys[i], k.keys[0]
			k.cipherKnown = true
			return nil
		}
		if k.cipherKnown {
			return err
		}
	}
	return err
}

// OpenRecord decrypts a journal record with the first cipher that succeeds. A record names its
// cipher, so the decoders for the other ciphers reject it.
func (k *keyring) OpenRecord(src []byte) (r journal.Record, err error) {
	for _, d := range k.decoders {
		if r, err = d.Decode(src); err == nil {
			return r, nil
		}
	}
	return r, err
}

// OpenSidecar decrypts a sidecar file with the first cipher that succeeds.
func (k *keyring) OpenSidecar(dst, sealed, bound []byte) (_ []byte, err error) {
	for _, keys := range k.keys {
		if dst, err = keys.OpenSidecar(dst, sealed, bound); err == nil {
			return dst, nil
		}
	}
	return dst, err
}

// recordCipher is a journal cipher that can only decrypt.
type recordCipher struct{ *crypt.Keys }

func (c recordCipher) Algorithm() uint8 { return uint8(c.Keys.Algorithm()) }

func (c recordCipher) Nonce() ([journal.NonceBytes]byte, error) {
	return [journal.NonceBytes]byte{}, errReadOnly
}

var errReadOnly = errors.New("salvage writes no journals")

// Close wipes the keys and the decrypted data.
func (k *keyring) Close() error {
	for _, d := range k.decoders {
		d.Wipe()
	}
	for _, keys := range k.keys {
		keys.Wipe()
	}
	return nil
}
