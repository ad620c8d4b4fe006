package storage_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

var algorithms = []crypt.Algorithm{crypt.AESGCM, crypt.ChaCha20Poly1305}

// encryptedOptions returns storagetest.Options with encryption enabled.
func encryptedOptions(disk vfs.FS, algorithm crypt.Algorithm) storage.Options {
	opts := storagetest.Options(disk)
	opts.Encryption = storagetest.Encryption(algorithm, 7)
	return opts
}

// No file of the environment may contain plaintext at any time.
func TestEncrypted_NoFileContainsPlaintext(t *testing.T) {
	const marker = "Quoth the rook, for evermore"
	for _, algorithm := range algorithms {
		disk := memfs.New()
		opts := encryptedOptions(disk, algorithm)
		opts.CompressAboveBytes = -1
		env, err := storage.Open(opts)
		must(t, err)
		for i := range 50 {
			must(t, put(env, fmt.Sprint(marker, i), strings.Repeat(marker, 1+i*20)))
			if i%7 == 0 {
				must(t, env.Flush())
			}
			if i%20 == 0 {
				must(t, env.Sync())
			}
			wantNoPlaintext(t, disk, marker)
		}
		must(t, env.Close())
		wantNoPlaintext(t, disk, marker)
	}
}

func wantNoPlaintext(t *testing.T, disk *memfs.FS, marker string) {
	t.Helper()
	files := 0
	for _, name := range disk.Files() {
		data, err := vfs.ReadFile(disk, name)
		must(t, err)
		if bytes.Contains(data, []byte(marker)) {
			t.Fatalf("%s contains the plaintext", name)
		}
		files++
	}
	if files < 4 {
		t.Fatalf("checked %d files, want at least 4", files)
	}
}

// Each mismatch between the key and the files has its own error message, and leaves the files
// unchanged.
func TestEncrypted_RejectsKeyMismatch(t *testing.T) {
	wantKeyError := func(created, opened *storage.Encryption, want string) {
		t.Helper()
		disk := memfs.New(memfs.Record())
		opts := storagetest.Options(disk)
		opts.Encryption = created
		env, err := storage.Open(opts)
		must(t, err)
		must(t, put(env, "key", "value"))
		must(t, env.Close())
		before := disk.OpCount()

		opts.Encryption = opened
		_, err = storage.Open(opts)
		var keyErr *storage.KeyError
		if !errors.As(err, &keyErr) || fault.Of(err) != fault.Forbidden || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want *KeyError with %q", err, want)
		}
		for _, op := range disk.Ops()[before:] {
			if strings.HasPrefix(op.String(), "write") {
				t.Errorf("the rejected Open performed %v, want no writes", op)
			}
		}
		opts.Encryption = created
		env, err = storage.Open(opts)
		must(t, err)
		must(t, env.View(func(tx *storage.ReadTx) error { get(t, tx, "key"); return nil }))
		must(t, env.Close())
	}
	key := storagetest.Encryption(crypt.AESGCM, 1)
	wantKeyError(key, nil, "no key was given")
	wantKeyError(nil, key, "not encrypted")
	wantKeyError(key, otherKey(t), "not the key")
}

// otherKey returns encryption settings with a different key. storagetest.Encryption always uses the
// same key; its seed only affects the nonces.
func otherKey(t *testing.T) *storage.Encryption {
	t.Helper()
	e := storagetest.Encryption(0, 1)
	key := [secret.KeyBytes]byte{9, 9, 9}
	sealed, err := secret.Seal(&key, rand.NewChaCha8([32]byte{2}), secret.Options{})
	must(t, err)
	e.Key = sealed
	return e
}

// For each page, the test flips a bit, substitutes another page, substitutes an older version, and
// truncates the file there. Reads must then return either the correct data or an error.
func TestEncrypted_DetectsTampering(t *testing.T) {
	const seed = 11
	for _, algorithm := range algorithms {
		disk := memfs.New()
		env, err := storage.Open(encryptedOptions(disk, algorithm))
		must(t, err)
		w := storagetest.NewWorkload(seed)
		for range 30 {
			must(t, w.Commit(env))
		}
		must(t, env.Flush())
		must(t, env.Sync())
		older := fileBytes(t, disk, dataFile)
		for range 30 {
			must(t, w.Commit(env))
		}
		must(t, env.Close())
		intact := fileBytes(t, disk, dataFile)
		random := rand.New(rand.NewPCG(seed, 1))
		step := page.SizeBytes
		if testing.Short() {
			step *= 7
		}
		detected, changes := 0, 0
		for at := 0; at < len(intact); at += step {
			for _, changed := range tamper(random, at, intact, older) {
				disk.Corrupt(dataFile, func([]byte) []byte { return changed })
				changes++
				if !readsCorrectly(t, disk, algorithm, w.Digest()) {
					detected++
				}
			}
		}
		if detected < changes/3 { // the other changes hit free pages or have no effect
			t.Errorf("%v: %d of %d changes were detected, want at least a third", algorithm, detected, changes)
		}
	}
}

func fileBytes(t *testing.T, disk *memfs.FS, name string) []byte {
	t.Helper()
	b, err := vfs.ReadFile(disk, name)
	must(t, err)
	return bytes.Clone(b)
}

// tamper returns variants of the intact file, each with one change to the page at offset at.
func tamper(random *rand.Rand, at int, intact, older []byte) [][]byte {
	withPage := func(p []byte) []byte {
		b := bytes.Clone(intact)
		copy(b[at:at+page.SizeBytes], p)
		return b
	}
	flipped := bytes.Clone(intact[at : at+page.SizeBytes])
	flipped[random.IntN(len(flipped))] ^= 1 << random.IntN(8)
	other := random.IntN(len(intact)/page.SizeBytes) * page.SizeBytes
	files := [][]byte{withPage(flipped), withPage(intact[other:]), bytes.Clone(intact[:at+random.IntN(page.SizeBytes)])}
	if at < len(older) {
		files = append(files, withPage(older[at:]))
	}
	return files
}

// readsCorrectly opens the environment read-only, and returns true if all data was read correctly,
// or false if opening, checking or reading reported an error. Wrong data without an error fails the
// test.
//
// In general, an older version of a page can go undetected if the structures remain consistent,
// because it is indistinguishable from a lost write. With the test's fixed seed, no such case
// changes the data.
func readsCorrectly(t *testing.T, disk *memfs.FS, algorithm crypt.Algorithm, want uint64) bool {
	t.Helper()
	opts := encryptedOptions(disk, algorithm)
	opts.ReadOnly = true
	// This runs after env.Close. Each call has its own memory for decrypted pages, and leaking that
	// hundreds of times would take half a gigabyte.
	defer opts.Encryption.Memory.Close()
	env, err := storage.Open(opts)
	if err != nil {
		return false
	}
	defer env.Close()
	var digest uint64
	err = env.View(func(tx *storage.ReadTx) error {
		for problem := range storage.Check(tx) {
			return problem
		}
		digest, err = storagetest.ReadDigest(tx)
		return err
	})
	if err == nil && digest != want {
		t.Fatal("read wrong data without an error")
	}
	return err == nil
}

// While the environment is idle, its derived keys are not in memory, and neither are any decrypted
// pages.
func TestEncrypted_WipesKeysWhenIdle(t *testing.T) {
	opts := encryptedOptions(memfs.New(), crypt.AESGCM)
	env := storagetest.OpenWith(t, opts)
	must(t, put(env, "key", "value"))
	must(t, env.Flush())
	tx, err := env.Read()
	must(t, err)
	if get(t, tx, "key") != "value" {
		t.Error("read the wrong value")
	}
	if held := opts.Encryption.Memory.Stats().UsedBytes; held == 0 {
		t.Error("a transaction that read pages has no memory for them")
	}
	tx.Close()
	if held := opts.Encryption.Memory.Stats().UsedBytes; held != 0 {
		t.Errorf("%d bytes of pages are in memory while idle, want 0", held)
	}
	if env.KeysOpen() {
		t.Error("the keys are in memory while idle")
	}
}

// Unseal returns the plaintext only for unmodified input with the same associated data.
func TestSealer_RoundTripsAndDetectsTampering(t *testing.T) {
	env := storagetest.OpenWith(t, encryptedOptions(memfs.New(), crypt.AESGCM))
	s, isEncrypted := env.Sealer()
	if !isEncrypted {
		t.Fatal("Sealer reports that the environment is not encrypted")
	}
	plain, associated := []byte("dictionary"), []byte("dictionaries.one")
	sealed, err := s.Seal([]byte("before"), plain, associated)
	must(t, err)
	if bytes.Contains(sealed, plain) {
		t.Error("the sealed data contains the plaintext")
	}
	sealed = sealed[len("before"):]
	if got, err := s.Unseal([]byte("a "), sealed, associated); err != nil || string(got) != "a dictionary" {
		t.Errorf("Unseal = %q, %v, want the plaintext for intact input and only an error otherwise", got, err)
	}
	wantRejected := func(sealed, associated []byte) {
		t.Helper()
		if got, err := s.Unseal(nil, sealed, associated); err == nil || len(got) > 0 {
			t.Errorf("Unseal = %q, %v, want the plaintext for intact input and only an error otherwise", got, err)
		}
	}
	for i := range sealed {
		changed := bytes.Clone(sealed)
		changed[i] ^= 1
		wantRejected(changed, associated)
		wantRejected(sealed[:i], associated)
	}
	wantRejected(sealed, []byte("dictionaries.two"))
}
