package crypt_test

import (
	"bytes"
	"crypto/aes"
	"encoding/binary"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/crypt"
	"golang.org/x/crypto/chacha20poly1305"
)

// TestErase_SupportsCurrentCipherTypes fails if a new version of Go or x/crypto changes its cipher
// types so that they cannot be cleared. erase.go must then be updated; until it is, page keys would
// remain in garbage memory.
func TestErase_SupportsCurrentCipherTypes(t *testing.T) {
	forEachAlgorithm(t, func(t *testing.T, k *crypt.Keys) {
		t.Helper()
		memory, erase := k.SealingCipher(7)
		if len(memory) < crypt.KeyBytes {
			t.Fatalf("the eraser covers %d bytes of the cipher, want at least KeyBytes", len(memory))
		}
		wantErased(t, memory, erase)
		if k.Algorithm() != crypt.AESGCM {
			return
		}
		key := [32]byte(sequentialBytes(32, 50))
		memory, erase = k.BlockCipher(key)
		if !bytes.Contains(memory, key[:]) && !bytes.Contains(memory, swapWordBytes(key[:])) {
			t.Error("the key is not in the memory that is erased")
		}
		wantErased(t, memory, erase)
	})
}

// swapWordBytes returns b with the bytes of each 32-bit word reversed, as key schedules store them
// on some CPUs.
func swapWordBytes(b []byte) []byte {
	var s []byte
	for i := 0; i < len(b); i += 4 {
		s = binary.BigEndian.AppendUint32(s, binary.LittleEndian.Uint32(b[i:]))
	}
	return s
}

// wantErased checks that memory holds key material, which it assumes if at most half of the bytes
// are zero, and that erase zeroes all of it.
func wantErased(t *testing.T, memory []byte, erase func()) {
	t.Helper()
	if bytes.Count(memory, []byte{0}) > len(memory)/2 {
		t.Errorf("memory before erasing = %x, want key material", memory)
	}
	erase()
	if bytes.Count(memory, []byte{0}) != len(memory) {
		t.Errorf("memory after erasing = %x, want all zeros", memory)
	}
}

func TestWipe_LeavesNoKey(t *testing.T) {
	forEachAlgorithm(t, func(t *testing.T, k *crypt.Keys) {
		t.Helper()
		for name, memory := range k.Secrets() {
			if len(memory) < crypt.KeyBytes || bytes.Count(memory, []byte{0}) > len(memory)/2 {
				t.Errorf("%s before Wipe = %x, want key material", name, memory)
			}
		}
		secrets := k.Secrets()
		k.Wipe()
		for name, memory := range secrets {
			if bytes.Count(memory, []byte{0}) != len(memory) {
				t.Errorf("%s after Wipe = %x, want all zeros", name, memory)
			}
		}
	})
}

// TestKeys_StayOutOfTheHeap dumps the heap, including garbage, and searches it for the database
// key, the two intermediate values of key derivation, and the key of a page that was sealed and
// opened. It also searches for the environment's three keys, which it must find before Wipe, and
// must not find afterwards.
func TestKeys_StayOutOfTheHeap(t *testing.T) {
	forEachAlgorithm(t, func(t *testing.T, k *crypt.Keys) {
		t.Helper()
		prepareHeapSearch(t)
		// the search patterns are masked, so that they do not put the keys in the heap themselves
		const mask = 0x5A
		random := rand.New(rand.NewPCG(1, uint64(k.Algorithm())))
		databaseKey := make([]byte, 32)
		for i := range databaseKey {
			databaseKey[i] = byte(random.Uint32())
		}
		keys := crypt.NewKeys(k.Algorithm(), databaseKey, sequentialBytes(16, 1))
		secrets := map[string][]byte{"database key": maskedCopy(databaseKey, mask)}
		crypt.AddIntermediateSecrets(secrets, databaseKey, sequentialBytes(16, 1), func(b []byte) []byte { return maskedCopy(b, mask) })
		clear(databaseKey)
		addPageKey(secrets, keys, mask)
		if len(secrets) != 4 {
			t.Fatal("cannot find the key of page 7 in the cipher's memory")
		}
		run := sealedRun(keys, 7, 1)
		if err := keys.OpenPage(run, run, 7); err != nil {
			t.Fatal(err)
		}
		if found := findInHeap(t, secrets, mask); found != nil {
			t.Errorf("after OpenPage: %q are in the heap", found)
		}
		keys.HeaderMAC(run)
		if found := findInHeap(t, secrets, mask); found != nil {
			t.Errorf("after HeaderMAC: %q are in the heap", found)
		}
		for name, memory := range keys.Secrets() {
			secrets[name] = maskedCopy(memory[:32], mask)
		}
		if len(findInHeap(t, secrets, mask)) != 3 {
			t.Error("before Wipe, the search must find exactly the environment's three keys in the heap")
		}
		keys.Wipe()
		if found := findInHeap(t, secrets, mask); found != nil {
			t.Errorf("after Wipe: %q are in the heap", found)
		}
	})
}

// addPageKey adds the key of page 7 to secrets, in the form in which the cipher stores it. It takes
// the first 32 bytes in the cipher's memory that look random, meaning that fewer than four of them
// are zero.
func addPageKey(secrets map[string][]byte, k *crypt.Keys, mask byte) {
	memory, erase := k.SealingCipher(7)
	for off := 0; off+32 <= min(len(memory), 64); off += 8 { // the cipher may have a few fields before the key
		part := memory[off : off+32]
		if bytes.Count(part, []byte{0}) < 4 {
			secrets["key of page 7"] = maskedCopy(part, mask)
			break
		}
	}
	erase()
}

func maskedCopy(b []byte, mask byte) []byte {
	masked := make([]byte, len(b))
	for i := range b {
		masked[i] = b[i] ^ mask
	}
	return masked
}

// prepareHeapSearch keeps garbage in the heap until the test ends, so that a dump includes it. It
// also leaves one processor, which awaitPreemption needs.
func prepareHeapSearch(t *testing.T) {
	t.Helper()
	percent, processors := debug.SetGCPercent(-1), runtime.GOMAXPROCS(1)
	t.Cleanup(func() {
		debug.SetGCPercent(percent)
		runtime.GOMAXPROCS(processors)
	})
}

// awaitPreemption spins until the runtime has preempted the caller. That stores the current vector
// registers in the heap, in place of those from any earlier preemption.
func awaitPreemption() {
	var isPreempted atomic.Bool
	go isPreempted.Store(true)
	for !isPreempted.Load() {
		continue
	}
}

// findInHeap returns the names of the secrets that occur in the heap or in the vector registers.
func findInHeap(t *testing.T, secrets map[string][]byte, mask byte) (found []string) {
	t.Helper()
	awaitPreemption()
	file, err := os.Create(filepath.Join(t.TempDir(), "heap"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	debug.WriteHeapDump(file.Fd())
	dump, err := os.ReadFile(file.Name())
	if err != nil {
		t.Fatal(err)
	}
	defer clear(dump) // the next dump must not contain this one
	for i := range dump {
		dump[i] ^= mask
	}
	for name, secret := range secrets {
		if bytes.Contains(dump, secret) {
			found = append(found, name)
		}
	}
	return found
}

// The size constants must match the cipher libraries.
func TestKeyBytes_MatchesCiphers(t *testing.T) {
	if _, err := aes.NewCipher(make([]byte, crypt.KeyBytes)); err != nil {
		t.Error(err)
	}
	if chacha20poly1305.KeySize != crypt.KeyBytes || chacha20poly1305.Overhead != crypt.TagBytes || chacha20poly1305.NonceSize != crypt.NonceBytes {
		t.Error("the key, tag or nonce size of ChaCha20-Poly1305 differs from this package's constants")
	}
}
