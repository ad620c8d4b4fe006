package storagetest

import (
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// Encryption returns encryption settings with a key that all tests share, and nonces generated from
// seed. Each call returns a new value, so that two openings do not share a random generator.
func Encryption(algorithm crypt.Algorithm, seed byte) *storage.Encryption {
	key := [secret.KeyBytes]byte{1, 2, 3}
	sealed, err := secret.Seal(&key, rand.NewChaCha8([32]byte{1}), secret.Options{})
	if err != nil {
		panic(err) // with these arguments, Seal fails only if the system is out of memory
	}
	return &storage.Encryption{
		Key: sealed, Memory: secret.NewArena(secret.Options{}), Algorithm: algorithm,
		Random: &sharedRandom{random: rand.NewChaCha8([32]byte{seed})},
	}
}

// sharedRandom is a seeded random source that, like crypto/rand, is safe for concurrent use.
type sharedRandom struct {
	mu     sync.Mutex // guards random
	random *rand.ChaCha8
}

func (s *sharedRandom) Read(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.random.Read(p)
}

// SkipIfEncrypted skips the test in builds with the tag "encrypted", in which the helpers of this
// package create encrypted environments. It is for tests that count something that encryption
// changes.
func SkipIfEncrypted(t testing.TB, reason string) {
	t.Helper()
	if Encrypted {
		t.Skip(reason)
	}
}
