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
func (c *keyCache) acquire() *crypt.Keys {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.refs++; c.refs == 1 {
		c.keys = crypt.NewKeys(c.algorithm, c.key.Open()[:], c.env[:])
		c.key.Close()
	}
	return c.keys
}

func (c *keyCache) release() {
	c.mu.Lock()
	defer c.mu.Unlock()
	invariant.Assert(c.refs > 0, "keys released twice")
	if c.refs--; c.refs == 0 {
		c.keys.Wipe()
		c.keys = nil
	}
}

// headerMAC returns the MAC of the encoded header b.
func (c *keyCache) headerMAC(b []byte) [crypt.TagBytes]byte {
	defer c.release()
	return c.acquire().HeaderMAC(b)
}

// SealRecord encrypts the payload of a journal record; see journal.Cipher.
func (c *keyCache) SealRecord(payload []byte, tag *[crypt.TagBytes]byte, nonce [crypt.NonceBytes]byte, tx uint64, associated []byte) {
	defer c.release()
	c.acquire().SealRecord(payload, tag, nonce, tx, associated)
}

// OpenRecord decrypts a payload that SealRecord encrypted; see journal.Cipher.
func (c *keyCache) OpenRecord(payload []byte, tag [crypt.TagBytes]byte, nonce [crypt.NonceBytes]byte, tx uint64, associated []byte) error {
	defer c.release()
	return c.acquire().OpenRecord(payload, tag, nonce, tx, associated)
}

// Nonce returns a random nonce, for a journal record, a Sealer or a page of a new environment.
func (c *keyCache) Nonce() (nonce [crypt.NonceBytes]byte, err error) {
	_, err = io.ReadFull(c.random, nonce[:])
	return nonce, err
}

// Algorithm returns the algorithm number that is stored in record headers.
func (c *keyCache) Algorithm() uint8 { return uint8(c.algorithm) }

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
// *crypt.TamperError if the sealed or associated data has changed.
func (s *Sealer) Unseal(dst, sealed, associated []byte) ([]byte, error) {
	defer s.keyCache.release()
	return s.keyCache.acquire().OpenSidecar(dst, sealed, associated)
}

// secretMemory allocates memory for decrypted pages from a secret.Arena.
type secretMemory struct{ arena *secret.Arena }

func (m secretMemory) alloc(bytes int) ([]byte, error) { return m.arena.Alloc(bytes) }

func (m secretMemory) free(data []byte) { m.arena.Free(data) }
