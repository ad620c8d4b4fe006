package crypt_test

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/crypt"
	"golang.org/x/crypto/chacha20poly1305"
)

// AppendWrapped and MasterID must produce the same bytes as an implementation with the library's
// HKDF and XChaCha20-Poly1305.
func TestAppendWrapped_IsXChaCha20Poly1305(t *testing.T) {
	master, key, nonce := [32]byte(sequentialBytes(32, 1)), [32]byte(sequentialBytes(32, 100)), [24]byte(sequentialBytes(24, 50))
	wrapping, err := hkdf.Key(sha256.New, master[:], nil, "rookery wrap 1", 32)
	if err != nil {
		t.Fatal(err)
	}
	aead, err := chacha20poly1305.NewX(wrapping)
	if err != nil {
		t.Fatal(err)
	}
	want := aead.Seal(nil, nonce[:], key[:], []byte("name"))
	if got := crypt.AppendWrapped(nil, &master, &key, &nonce, []byte("name")); !bytes.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
	id, err := hkdf.Key(sha256.New, master[:], nil, "rookery master id 1", 32)
	if err != nil {
		t.Fatal(err)
	}
	if got := crypt.MasterID(&master); !bytes.Equal(got[:], id[:8]) {
		t.Errorf("id: got %x, want %x", got, id[:8])
	}
	if got := hex.EncodeToString(want[:8]); got != "24e0ed6649cba561" {
		t.Errorf("the wrapped key starts with %s, which differs from the golden value: the format has changed", got)
	}
}

// Unwrap must fail if any bit of any input is flipped. The input that is labeled "name" is the
// associated data.
func TestUnwrap_DetectsEveryFlippedBit(t *testing.T) {
	master, key, nonce, associated := [32]byte(sequentialBytes(32, 1)), [32]byte(sequentialBytes(32, 100)), [24]byte(sequentialBytes(24, 50)), []byte("name")
	wrapped := crypt.AppendWrapped(nil, &master, &key, &nonce, associated)
	unwrap := func() bool {
		got := [32]byte(sequentialBytes(32, 7))
		ok := crypt.Unwrap(&got, &master, &nonce, slices.Clone(wrapped), associated)
		if ok && got != key || !ok && got != [32]byte{} {
			t.Errorf("Unwrap = %v with key %x, want the key on success and zeros on failure", ok, got)
		}
		return ok
	}
	for partName, part := range map[string][]byte{"master": master[:], "nonce": nonce[:], "wrapped": wrapped, "name": associated} {
		for bit := range len(part) * 8 {
			part[bit/8] ^= 1 << (bit % 8)
			if unwrap() {
				t.Errorf("flipped bit %d of the %s was not detected", bit, partName)
			}
			part[bit/8] ^= 1 << (bit % 8)
		}
	}
	if !unwrap() {
		t.Error("Unwrap failed on unmodified input")
	}
}

// TestWrap_LeavesNoKeyInTheHeap is TestKeys_StayOutOfTheHeap for master keys.
func TestWrap_LeavesNoKeyInTheHeap(t *testing.T) {
	prepareHeapSearch(t)
	const mask = 0x5A
	master, key, nonce := new([32]byte), new([32]byte), [24]byte{}
	// Unlike ChaCha8, this generator does not buffer its output, which would leave a copy of the
	// keys in the heap.
	random := rand.New(rand.NewPCG(1, 2))
	for i := range master {
		master[i], key[i] = byte(random.Uint32()), byte(random.Uint32())
	}
	secrets := map[string][]byte{"master key": maskedCopy(master[:], mask), "key": maskedCopy(key[:], mask)}
	crypt.AddIntermediateWrapSecrets(secrets, master, &nonce, func(b []byte) []byte { return maskedCopy(b, mask) })
	wrapped := crypt.AppendWrapped(nil, master, key, &nonce, nil)
	if len(findInHeap(t, secrets, mask)) != 2 {
		t.Error("before they are cleared, the search must find exactly the master key and the unwrapped key in the heap")
	}
	if !crypt.Unwrap(key, master, &nonce, wrapped, nil) {
		t.Error("Unwrap failed on unmodified input")
	}
	crypt.MasterID(master)
	clear(master[:])
	clear(key[:])
	if found := findInHeap(t, secrets, mask); found != nil {
		t.Errorf("%q are in the heap", found)
	}
}
