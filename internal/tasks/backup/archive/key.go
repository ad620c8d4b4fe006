package archive

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"golang.org/x/crypto/chacha20poly1305"
)

// KeyBytes is the length of a user's key, and of a database's.
const KeyBytes = crypt.KeyBytes

// What is derived from a user's key, which encrypts nothing itself: the info of HKDF.
const (
	rootInfo = "rookery backup 1"
	fileInfo = "rookery backup file 1"
	wrapInfo = "rookery backup database key 1"
)

// Key is the user's key of a backup. It keeps only what is derived from it, so a database's key that is used for backups does not stay
// in the heap. A nil *Key means no encryption. Many goroutines may use one.
type Key struct {
	root [KeyBytes]byte
	id   [crypt.MasterIDBytes]byte
}

// NewKey returns the key with these bytes, and does not keep them.
func NewKey(b *[KeyBytes]byte) *Key {
	k := &Key{}
	root := derive(b, nil, rootInfo)
	copy(k.root[:], root)
	clear(root)
	k.id = crypt.MasterID(&k.root)
	return k
}

// ParseKey reads 32 bytes in base64. Its error never quotes the text.
func ParseKey(text string) (*Key, error) {
	b, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	defer clear(b)
	if err != nil || len(b) != KeyBytes {
		return nil, fault.Errorf(fault.Invalid,
			"a backup's encryption key must be 32 random bytes in base64 (44 characters); `openssl rand -base64 32` makes one")
	}
	return NewKey((*[KeyBytes]byte)(b)), nil
}

// ID names the key without telling anything about it. That of nil is empty.
func (k *Key) ID() string {
	if k == nil {
		return ""
	}
	return hex.EncodeToString(k.id[:])
}

// Format prints the ID, whatever the verb, so that no log can show the key.
func (k *Key) Format(f fmt.State, _ rune) { fmt.Fprint(f, "key ", k.ID()) }

// Wrap returns a database's key, encrypted for Manifest.DatabaseKey.
func (k *Key) Wrap(databaseKey *[KeyBytes]byte) []byte {
	var nonce [crypt.WrapNonceBytes]byte
	fill(nil, nonce[:])
	return crypt.AppendWrapped(append([]byte(nil), nonce[:]...), &k.root, databaseKey, &nonce, []byte(wrapInfo))
}

// Unwrap puts the key that Wrap encrypted into databaseKey. The caller clears it after use.
func (k *Key) Unwrap(databaseKey *[KeyBytes]byte, wrapped []byte) error {
	const n = crypt.WrapNonceBytes
	if k == nil || len(wrapped) != n+crypt.WrappedBytes || !crypt.Unwrap(databaseKey, &k.root, (*[n]byte)(wrapped), wrapped[n:], []byte(wrapInfo)) {
		return fault.Errorf(fault.Invalid,
			"the backup does not contain the database's key, or the backup's key does not open it")
	}
	return nil
}

// cipherFor returns the cipher of one file. No two files have the same salt, so a nonce has to be unique only within a file.
func (k *Key) cipherFor(a crypt.Algorithm, salt []byte) cipher.AEAD {
	key := derive(&k.root, salt, fileInfo)
	defer clear(key)
	if a == crypt.ChaCha20Poly1305 {
		aead, err := chacha20poly1305.New(key)
		invariant.Assert(err == nil, "ChaCha20-Poly1305: %v", err)
		return aead
	}
	block, err := aes.NewCipher(key)
	invariant.Assert(err == nil, "AES: %v", err)
	aead, err := cipher.NewGCM(block)
	invariant.Assert(err == nil, "GCM: %v", err)
	return aead
}

func derive(from *[KeyBytes]byte, salt []byte, info string) []byte {
	key, err := hkdf.Key(sha256.New, from[:], salt, info, KeyBytes)
	invariant.Assert(err == nil, "HKDF: %v", err)
	return key
}

// fill draws from random, or from the system if that is nil or fails.
func fill(random io.Reader, b []byte) {
	if random != nil {
		if _, err := io.ReadFull(random, b); err == nil {
			return
		}
	}
	_, _ = rand.Read(b) // it never fails
}
