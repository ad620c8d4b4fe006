package keyring_test

import (
	"bytes"
	"encoding/base64"
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
)

// Database IDs.
var (
	idA = base64.RawStdEncoding.EncodeToString(sequentialKey(1)[:16])
	idB = base64.RawStdEncoding.EncodeToString(sequentialKey(2)[:16])
)

// sequentialKey returns a key whose bytes count up from first.
func sequentialKey(first byte) *[32]byte {
	var key [32]byte
	for i := range key {
		key[i] = first + byte(i)
	}
	return &key
}

func encodeKey(key *[32]byte) string { return base64.StdEncoding.EncodeToString(key[:]) }

func database(name, id string) keyring.Database {
	return keyring.Database{Name: name, ID: id, Dir: "data/Databases/" + name}
}

// clock is a fake clock that only advances when a test sets it.
type clock struct{ now time.Time }

func newClock() *clock { return &clock{now: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)} }

// fileOptions returns the options of a server whose master key is a file in its data directory.
func fileOptions(fsys vfs.FS) keyring.Options {
	return keyring.Options{
		FS: fsys, DatabasesDir: "data/Databases", Random: rand.NewChaCha8([32]byte{1}), Now: func() time.Time { return newClock().now },
		Master: keyring.MasterSource{Path: "data/master.key", CreateIfMissing: true},
	}
}

func newDisk(t *testing.T, opts ...memfs.Option) *memfs.FS {
	t.Helper()
	disk := memfs.New(opts...)
	if err := disk.MkdirAll("data/Databases"); err != nil {
		t.Fatal(err)
	}
	return disk
}

func openKeyring(t *testing.T, opts keyring.Options) *keyring.Keyring {
	t.Helper()
	k := keyring.New(opts)
	t.Cleanup(k.Close)
	return k
}

// textOptions is like fileOptions, but passes the given master key as text.
func textOptions(fsys vfs.FS, master *[32]byte) keyring.Options {
	opts := fileOptions(fsys)
	opts.Master = keyring.MasterSource{Text: encodeKey(master)}
	return opts
}

// createKey creates a key and returns it in plaintext.
func createKey(t *testing.T, k *keyring.Keyring, db keyring.Database) [32]byte {
	t.Helper()
	sealed, err := k.Create(t.Context(), db)
	if err != nil {
		t.Fatal(err)
	}
	defer sealed.Destroy()
	defer sealed.Close()
	return *sealed.Open()
}

// loadKey loads a key and returns it in plaintext.
func loadKey(t *testing.T, k *keyring.Keyring, db keyring.Database) ([32]byte, error) {
	t.Helper()
	sealed, err := k.Load(t.Context(), db)
	if err != nil {
		return [32]byte{}, err
	}
	defer sealed.Destroy()
	defer sealed.Close()
	return *sealed.Open(), nil
}

func wantKey(t *testing.T, k *keyring.Keyring, db keyring.Database, want [32]byte) {
	t.Helper()
	got, err := loadKey(t, k, db)
	if err != nil || got != want {
		t.Errorf("Load(%q) = %x, %v, want %x", db.Name, got, err, want)
	}
}

// wantError fails the test unless err is an E with the given kind.
func wantError[E error](t *testing.T, err error, kind fault.Kind) {
	t.Helper()
	if want, ok := errors.AsType[E](err); !ok || fault.Of(err) != kind {
		t.Fatalf("got %v of kind %v, want a %T of kind %v", err, fault.Of(err), want, kind)
	}
}

func readFile(t *testing.T, fsys vfs.FS, name string) []byte {
	t.Helper()
	b, err := vfs.ReadFile(fsys, name)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func writeFile(t *testing.T, fsys vfs.FS, name string, b []byte) {
	t.Helper()
	if err := vfs.WriteFileDurable(fsys, name, b); err != nil {
		t.Fatal(err)
	}
}

// containsKey reports whether b contains key, either raw or in base64.
func containsKey(b []byte, key [32]byte) bool {
	return bytes.Contains(b, key[:]) || bytes.Contains(b, []byte(encodeKey(&key)))
}
