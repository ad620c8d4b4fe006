package storage

import (
	"fmt"
	"io"
	"sync"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// Encryption holds the options of an encrypted environment.
type Encryption struct {
	// Key is the database's encryption key. It is unsealed only while needed, and must not be
	// destroyed before the environment is closed.
	Key *secret.Sealed
	// Memory holds decrypted pages. Several environments may share it.
	Memory *secret.Arena
	// Algorithm is used when the environment is created; an existing environment keeps its own.
	// Zero selects the algorithm that suits the CPU.
	Algorithm crypt.Algorithm
	// Random is the source of nonces. It must be cryptographically secure: crypto/rand, except in
	// tests.
	Random io.Reader
}

// KeyError reports that an encrypted environment was opened with the wrong key or with none, or
// that an unencrypted environment was opened with a key.
type KeyError struct {
	Dir    string
	Reason string // in lower case
}

func (*KeyError) Kind() fault.Kind { return fault.Forbidden }

func (e *KeyError) Error() string { return fmt.Sprintf("environment %q: %s", e.Dir, e.Reason) }

// keyCache holds the derived keys of an encrypted environment while they are in use. It counts
// references, and wipes the keys when the last one is released.
type keyCache struct {
	key       *secret.Sealed
	algorithm crypt.Algorithm
	env       journal.EnvID
	random    io.Reader

	mu   sync.Mutex // guards the fields below
	refs int
	keys *crypt.Keys
}

func newKeyCache(e *Encryption, algorithm crypt.Algorithm, env journal.EnvID) *keyCache {
	return &keyCache{key: e.Key, algorithm: algorithm, env: env, random: e.Random}
}

// acquire returns the keys, deriving them if necessary. They are valid until the matching call to
// release.
func (v *keyCache) acquire() *crypt.Keys {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.refs++; v.refs == 1 {
		v.keys = crypt.NewKeys(v.algorithm, v.key.Open()[:], v.env[:])
		v.key.Close()
	}
	return v.keys
}

func (v *keyCache) release() {
	v.mu.Lock()
	defer v.mu.Unlock()
	invariant.Assert(v.refs > 0, "keys released twice")
	if v.refs--; v.refs == 0 {
		v.keys.Wipe()
		v.keys = nil
	}
}

// headerMAC returns the MAC of the encoded header b.
func (v *keyCache) headerMAC(b []byte) [crypt.TagBytes]byte {
	defer v.release()
	return v.acquire().HeaderMAC(b)
}

// SealRecord encrypts the payload of a journal record; see journal.Cipher.
func (v *keyCache) SealRecord(payload []byte, tag *[crypt.TagBytes]byte, nonce [crypt.NonceBytes]byte, tx uint64, associated []byte) {
	defer v.release()
	v.acquire().SealRecord(payload, tag, nonce, tx, associated)
}

// OpenRecord decrypts a payload that SealRecord encrypted; see journal.Cipher.
func (v *keyCache) OpenRecord(payload []byte, tag [crypt.TagBytes]byte, nonce [crypt.NonceBytes]byte, tx uint64, associated []byte) error {
	defer v.release()
	return v.acquire().OpenRecord(payload, tag, nonce, tx, associated)
}

// Nonce returns a random nonce for a journal record.
func (v *keyCache) Nonce() (nonce [crypt.NonceBytes]byte, err error) {
	_, err = io.ReadFull(v.random, nonce[:])
	return nonce, err
}

// Algorithm returns the algorithm number that is stored in record headers.
func (v *keyCache) Algorithm() uint8 { return uint8(v.algorithm) }

// A Sealer encrypts data that belongs to an encrypted environment but is stored in separate files.
type Sealer struct{ keyCache *keyCache }

// Sealer returns the environment's Sealer. If the environment is not encrypted, it returns false,
// and related files are stored unencrypted too.
func (e *Env) Sealer() (s *Sealer, encrypted bool) {
	return &Sealer{keyCache: e.keyCache}, e.keyCache != nil
}

// Seal encrypts plain and appends the result to dst: a random nonce, the tag, and len(plain) bytes
// of ciphertext. Unseal must be given the same associated data.
func (s *Sealer) Seal(dst, plain, associated []byte) ([]byte, error) {
	nonce, err := s.keyCache.Nonce()
	if err != nil {
		return dst, err
	}
	defer s.keyCache.release()
	return s.keyCache.acquire().SealSidecar(dst, plain, associated, nonce), nil
}

// Unseal decrypts the output of Seal and appends the plaintext to dst. It returns a
// *crypt.TamperError if sealed or associated has changed.
func (s *Sealer) Unseal(dst, sealed, associated []byte) ([]byte, error) {
	defer s.keyCache.release()
	return s.keyCache.acquire().OpenSidecar(dst, sealed, associated)
}

// secretMemory allocates memory for decrypted pages from a secret.Arena.
type secretMemory struct{ arena *secret.Arena }

func (m secretMemory) alloc(bytes int) ([]byte, error) { return m.arena.Alloc(bytes) }

func (m secretMemory) free(data []byte) { m.arena.Free(data) }
