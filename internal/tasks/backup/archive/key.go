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

// KeyBytes is the length of the key that the user provides for a backup, and of a database's key.
const KeyBytes = crypt.KeyBytes

// These strings separate the uses of a key. The user's key itself encrypts nothing: HKDF derives
// the root key from it with rootInfo, and the key of each file from the root key with fileInfo.
// wrapInfo is the associated data with which the root key wraps a database's key.
const (
	rootInfo = "rookery backup 1"
	fileInfo = "rookery backup file 1"
	wrapInfo = "rookery backup database key 1"
)

// Key is the user's encryption key for a backup. It stores only key material that is derived from
// the user's key. That matters if the user's key is the database's own encryption key, which must
// not stay on the heap. A nil *Key means no encryption. A Key is safe for concurrent use.
type Key struct {
	root [KeyBytes]byte
	id   [crypt.MasterIDBytes]byte
}

// NewKey returns the Key for the given bytes. It does not retain b.
func NewKey(b *[KeyBytes]byte) *Key {
	k := &Key{}
	root := deriveKey(b, nil, rootInfo)
	copy(k.root[:], root)
	clear(root)
	k.id = crypt.MasterID(&k.root)
	return k
}

// ParseKey parses a key of 32 bytes in base64. Its error never quotes the text.
func ParseKey(text string) (*Key, error) {
	b, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	defer clear(b)
	if err != nil || len(b) != KeyBytes {
		return nil, fault.Errorf(fault.Invalid,
			"a backup's encryption key must be 32 random bytes in base64 (44 characters); `openssl rand -base64 32` makes one")
	}
	return NewKey((*[KeyBytes]byte)(b)), nil
}

// ID returns an identifier that reveals nothing about the key. The ID of a nil Key is empty.
func (k *Key) ID() string {
	if k == nil {
		return ""
	}
	return hex.EncodeToString(k.id[:])
}

// Format prints the ID for every verb, so that the key cannot leak into a log.
func (k *Key) Format(f fmt.State, _ rune) { fmt.Fprint(f, "key ", k.ID()) }

// Wrap returns a database's key, encrypted for Manifest.DatabaseKey.
func (k *Key) Wrap(databaseKey *[KeyBytes]byte) []byte {
	var nonce [crypt.WrapNonceBytes]byte
	fillRandom(nil, nonce[:])
	return crypt.AppendWrapped(append([]byte(nil), nonce[:]...), &k.root, databaseKey, &nonce, []byte(wrapInfo))
}

// Unwrap decrypts the result of Wrap into databaseKey. The caller clears databaseKey after use.
func (k *Key) Unwrap(databaseKey *[KeyBytes]byte, wrapped []byte) error {
	const n = crypt.WrapNonceBytes
	if k == nil || len(wrapped) != n+crypt.WrappedBytes ||
		!crypt.Unwrap(databaseKey, &k.root, (*[n]byte)(wrapped), wrapped[n:], []byte(wrapInfo)) {
		return fault.Errorf(fault.Invalid,
			"the backup does not contain the database's key, or the backup's key does not open it")
	}
	return nil
}

// fileCipher returns the cipher of one file. Callers pass the file's header, up to its checksum, as
// salt. That header contains random bytes, so each file has a key of its own, and a nonce has to be
// unique only within a file.
func (k *Key) fileCipher(a crypt.Algorithm, salt []byte) cipher.AEAD {
	key := deriveKey(&k.root, salt, fileInfo)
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

func deriveKey(from *[KeyBytes]byte, salt []byte, info string) []byte {
	key, err := hkdf.Key(sha256.New, from[:], salt, info, KeyBytes)
	invariant.Assert(err == nil, "HKDF: %v", err)
	return key
}

// fillRandom fills b from random, or from crypto/rand if random is nil or fails.
func fillRandom(random io.Reader, b []byte) {
	if random != nil {
		if _, err := io.ReadFull(random, b); err == nil {
			return
		}
	}
	_, _ = rand.Read(b) // it never fails
}
