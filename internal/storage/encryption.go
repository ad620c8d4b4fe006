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
type vault struct {
	key       *secret.Sealed
	algorithm crypt.Algorithm
	env       journal.EnvID
	random    io.Reader

	mu    sync.Mutex // guards the fields below
	users int
	keys  *crypt.Keys
}

func newVault(e *Encryption, algorithm crypt.Algorithm, env journal.EnvID) *vault {
	return &vault{key: e.Key, algorithm: algorithm, env: env, random: e.Random}
}

// acquire returns the keys, deriving them if necessary. They are valid until the matching call to
// release.
func (v *vault) open() *crypt.Keys {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.users++; v.users == 1 {
		v.keys = crypt.NewKeys(v.algorithm, v.key.Open()[:], v.env[:])
		v.key.Close()
	}
	return v.keys
}

func (v *vault) close() {
	v.mu.Lock()
	defer v.mu.Unlock()
	invariant.Assert(v.users > 0, "keys released twice")
	if v.users--; v.users == 0 {
		v.keys.Wipe()
		v.keys = nil
	}
}

// headerMAC returns the MAC of the encoded header b.
func (v *vault) headerMAC(b []byte) [crypt.TagBytes]byte {
	defer v.close()
	return v.open().HeaderMAC(b)
}

// SealRecord encrypts the payload of a journal record; see journal.Cipher.
func (v *vault) SealRecord(payload []byte, tag *[crypt.TagBytes]byte, nonce [crypt.NonceBytes]byte, tx uint64, associated []byte) {
	defer v.close()
	v.open().SealRecord(payload, tag, nonce, tx, associated)
}

// OpenRecord decrypts a payload that SealRecord encrypted; see journal.Cipher.
func (v *vault) OpenRecord(payload []byte, tag [crypt.TagBytes]byte, nonce [crypt.NonceBytes]byte, tx uint64, associated []byte) error {
	defer v.close()
	return v.open().OpenRecord(payload, tag, nonce, tx, associated)
}

// Nonce returns a random nonce for a journal record.
func (v *vault) Nonce() (nonce [crypt.NonceBytes]byte, err error) {
	_, err = io.ReadFull(v.random, nonce[:])
	return nonce, err
}

// Algorithm returns the algorithm number that is stored in record headers.
func (v *vault) Algorithm() uint8 { return uint8(v.algorithm) }

// A Sealer encrypts data that belongs to an encrypted environment but is stored in separate files.
type Sealer struct{ vault *vault }

// Sealer returns the environment's Sealer. If the environment is not encrypted, it returns false,
// and related files are stored unencrypted too.
func (e *Env) Sealer() (s *Sealer, encrypted bool) {
	return &Sealer{vault: e.vault}, e.vault != nil
}

// Seal encrypts plain and appends the result to dst: a random nonce, the tag, and len(plain) bytes
// of ciphertext. Unseal must be given the same associated data.
func (s *Sealer) Seal(dst, plain, bound []byte) ([]byte, error) {
	nonce, err := s.vault.Nonce()
	if err != nil {
		return dst, err
	}
	defer s.vault.close()
	return s.vault.open().SealBeside(dst, plain, bound, nonce), nil
}

// Unseal decrypts the output of Seal and appends the plaintext to dst. It returns a
// *crypt.TamperError if sealed or associated has changed.
func (s *Sealer) Unseal(dst, sealed, bound []byte) ([]byte, error) {
	defer s.vault.close()
	return s.vault.open().OpenBeside(dst, sealed, bound)
}

// secretMemory allocates memory for decrypted pages from a secret.Arena.
type secretMemory struct{ arena *secret.Arena }

func (m secretMemory) take(bytes int) ([]byte, error) { return m.arena.Take(bytes) }

func (m secretMemory) give(data []byte) { m.arena.Give(data) }
