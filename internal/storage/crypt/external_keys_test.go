package crypt_test

import (
	"bytes"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/crypt"
	"golang.org/x/crypto/chacha20"
	"golang.org/x/crypto/chacha20poly1305"
)

func newExternalKeys(t *testing.T, databaseKey [32]byte, id string) *crypt.ExternalKeys {
	t.Helper()
	keys := crypt.NewExternalKeys(&databaseKey, id)
	t.Cleanup(keys.Wipe)
	return keys
}

// An independent implementation with the library ciphers must produce the same bytes. The key
// stream for a name starts at block 1, because AppendName takes it from an AEAD, which uses block 0
// for its own tag.
func TestExternalKeys_MatchReferenceImplementation(t *testing.T) {
	key, nonce := [32]byte(sequentialBytes(32, 1)), [24]byte(sequentialBytes(24, 50))
	deriveKey := func(info string) []byte {
		t.Helper()
		k, err := hkdf.Key(sha256.New, key[:], []byte("an id"), info, 32)
		if err != nil {
			t.Fatal(err)
		}
		return k
	}
	keys := newExternalKeys(t, key, "an id")

	aead, err := chacha20poly1305.NewX(deriveKey("rookery outside value 1"))
	if err != nil {
		t.Fatal(err)
	}
	want := append([]byte("x"), aead.Seal(slices.Clone(nonce[:]), nonce[:], []byte("value"), []byte("name"))...)
	if got := keys.AppendValue([]byte("x"), []byte("value"), &nonce, []byte("name")); !bytes.Equal(got, want) {
		t.Errorf("value: got %x, want %x", got, want)
	}

	mac := hmac.New(sha256.New, deriveKey("rookery outside name tag 1"))
	_, _ = mac.Write([]byte("users/1"))
	tag := mac.Sum(nil)[:16]
	stream, err := chacha20.NewUnauthenticatedCipher(deriveKey("rookery outside name text 1"), append(slices.Clone(tag), make([]byte, 8)...))
	if err != nil {
		t.Fatal(err)
	}
	stream.SetCounter(1)
	text := make([]byte, 7)
	stream.XORKeyStream(text, []byte("users/1"))
	if got, want := keys.AppendName(nil, []byte("users/1")), append(tag, text...); !bytes.Equal(got, want) {
		t.Errorf("name: got %x, want %x", got, want)
	}
}

// Sealed names and values must round-trip, and must fail to open after any change. The string
// "name" is the associated data of the values. The shortest valid sealed name has 16 bytes, and the
// shortest valid sealed value 40. The helper wantRejected skips a sealed name or value that is nil.
func TestExternalKeys_DetectTampering(t *testing.T) {
	key, nonce := [32]byte(sequentialBytes(32, 1)), [24]byte(sequentialBytes(24, 50))
	keys := newExternalKeys(t, key, "an id")
	for _, length := range []int{0, 1, 15, 64, 65, 1000} {
		plain := sequentialBytes(length, 3)
		sealedName, sealedValue := keys.AppendName(nil, plain), keys.AppendValue(nil, plain, &nonce, []byte("name"))
		if got, ok := keys.OpenName([]byte("x"), sealedName); !ok || !bytes.Equal(got, append([]byte("x"), plain...)) {
			t.Errorf("OpenName for %d bytes = %x, %v, want the plaintext", length, got, ok)
		}
		if got, ok := keys.OpenValue([]byte("x"), sealedValue, []byte("name")); !ok || !bytes.Equal(got, append([]byte("x"), plain...)) {
			t.Errorf("OpenValue for %d bytes = %x, %v, want the plaintext", length, got, ok)
		}
	}
	sealedName, sealedValue := keys.AppendName(nil, []byte("users/1")), keys.AppendValue(nil, []byte("Ada"), &nonce, []byte("name"))
	wantRejected := func(caseName string, keys *crypt.ExternalKeys, sealedName, sealedValue, associated []byte) {
		t.Helper()
		if got, ok := keys.OpenName([]byte("x"), sealedName); sealedName != nil && (ok || string(got) != "x") {
			t.Errorf("%s: OpenName = %q, want failure with dst unchanged", caseName, got)
		}
		if got, ok := keys.OpenValue([]byte("x"), sealedValue, associated); sealedValue != nil && (ok || string(got) != "x") {
			t.Errorf("%s: OpenValue = %q, want failure with dst unchanged", caseName, got)
		}
	}
	wantRejected("another key", newExternalKeys(t, [32]byte(sequentialBytes(32, 2)), "an id"), sealedName, sealedValue, []byte("name"))
	wantRejected("another database", newExternalKeys(t, key, "no id"), sealedName, sealedValue, []byte("name"))
	wantRejected("other associated data", keys, nil, sealedValue, []byte("eman"))
	wantRejected("too short", keys, sealedName[:15], sealedValue[:39], []byte("name"))
	wantRejected("truncated", keys, sealedName[:len(sealedName)-1], sealedValue[:len(sealedValue)-1], []byte("name"))
	for bit := range len(sealedName) * 8 {
		changed := slices.Clone(sealedName)
		changed[bit/8] ^= 1 << (bit % 8)
		wantRejected("a flipped bit", keys, changed, nil, nil)
	}
	for bit := range len(sealedValue) * 8 {
		changed := slices.Clone(sealedValue)
		changed[bit/8] ^= 1 << (bit % 8)
		wantRejected("a flipped bit", keys, nil, changed, []byte("name"))
	}
}
