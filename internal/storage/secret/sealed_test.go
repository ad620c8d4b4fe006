package secret_test

import (
	"bytes"
	"errors"
	"io"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/secret"
)

// newKey returns the same 32 nonzero bytes on every call.
func newKey() *[secret.KeyBytes]byte {
	var key [secret.KeyBytes]byte
	for i := range key {
		key[i] = byte(i + 1)
	}
	return &key
}

// fixedPad returns a deterministic replacement for a source of randomness.
func fixedPad() io.Reader { return bytes.NewReader(bytes.Repeat([]byte{0xA5}, secret.KeyBytes)) }

func newSealed(t *testing.T) *secret.Sealed {
	t.Helper()
	s, err := secret.Seal(newKey(), fixedPad(), secret.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Destroy)
	return s
}

// wantPanic fails the test unless f panics.
func wantPanic(t *testing.T, misuse string, f func()) {
	t.Helper()
	defer func() {
		if recover() == nil {
			t.Errorf("%s: got no panic", misuse)
		}
	}()
	f()
}

func TestSealed_HoldsPlaintextOnlyWhileOpen(t *testing.T) {
	s := newSealed(t)
	memory, pad := s.Memory()
	hasPlaintext := func() bool { return bytes.Contains(memory, newKey()[:]) || bytes.Contains(pad[:], newKey()[:]) }
	if hasPlaintext() {
		t.Error("plaintext key present before Open")
	}
	key := s.Open()
	if *key != *newKey() {
		t.Errorf("got %x, want %x", *key, *newKey())
	}
	secondKey := s.Open() // a second user, which keeps the key open longer
	s.Close()
	if *secondKey != *newKey() || !hasPlaintext() {
		t.Error("key wiped while still open")
	}
	s.Close()
	if hasPlaintext() {
		t.Error("plaintext key present after the last Close")
	}
	if key := s.Open(); *key != *newKey() {
		t.Errorf("key after reopening = %x, want the original key", *key)
	}
	s.Close()
}

func TestSeal_WipesSourceKey(t *testing.T) {
	key := newKey()
	s, err := secret.Seal(key, fixedPad(), secret.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Destroy()
	if *key != [secret.KeyBytes]byte{} {
		t.Errorf("source key = %x after Seal, want zeros", *key)
	}
	key = newKey()
	if _, err := secret.Seal(key, bytes.NewReader([]byte{1}), secret.Options{}); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("Seal with too few random bytes = %v, want ErrUnexpectedEOF", err)
	}
	if *key != [secret.KeyBytes]byte{} {
		t.Errorf("source key = %x after Seal failed, want zeros", *key)
	}
}

func TestDestroy_IsDeferredUntilLastClose(t *testing.T) {
	s := newSealed(t)
	key := s.Open()
	s.Destroy()
	if *key != *newKey() {
		t.Error("Destroy wiped a key that is still open")
	}
	wantPanic(t, "open after Destroy", func() { s.Open() })
	s.Close()
	_, pad := s.Memory()
	if !s.IsReleased() || *pad != [secret.KeyBytes]byte{} {
		t.Error("the destroyed key's memory or pad remains after the last Close")
	}
	s.Destroy() // Destroy is idempotent
	wantPanic(t, "one Close too many", s.Close)
}

func TestSealed_IsSafeForConcurrentUse(t *testing.T) {
	s := newSealed(t)
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for range 1000 {
				if key := s.Open(); *key != *newKey() {
					t.Errorf("Open = %x, want the original key", *key)
				}
				s.Close()
			}
		})
	}
	wg.Wait()
	if memory, _ := s.Memory(); bytes.Contains(memory, newKey()[:]) {
		t.Error("plaintext key present after the last Close")
	}
}
