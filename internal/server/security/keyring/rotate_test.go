package keyring_test

import (
	"encoding/base64"
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
)

var databaseNames = []string{"a", "b", "c"}

// createAll creates a key for each database in databaseNames, and returns the keys by database
// name.
func createAll(t *testing.T, k *keyring.Keyring) map[string][32]byte {
	t.Helper()
	keys := map[string][32]byte{}
	for _, name := range databaseNames {
		keys[name] = createKey(t, k, database(name, idA))
	}
	return keys
}

func wantKeys(t *testing.T, k *keyring.Keyring, want map[string][32]byte) {
	t.Helper()
	for name, key := range want {
		wantKey(t, k, database(name, idA), key)
	}
}

// After a rotation, all database keys are unchanged. That includes the key stored under the name
// "waiting" without a database ID: its database does not exist yet, so a database with any ID can
// load it.
func TestRotate_ChangesOnlyTheMasterKey(t *testing.T) {
	disk := newDisk(t)
	k := openKeyring(t, fileOptions(disk))
	keys := createAll(t, k)
	if err := k.Store(t.Context(), database("waiting", ""), sequentialKey(7)); err != nil {
		t.Fatal(err)
	}
	old := readFile(t, disk, "data/master.key")
	if err := k.Rotate(t.Context()); err != nil {
		t.Fatal(err)
	}
	if string(readFile(t, disk, "data/master.key")) == string(old) {
		t.Error("Rotate did not change the master key")
	}
	wantKeys(t, k, keys) // the open keyring still works
	reopened := openKeyring(t, fileOptions(disk))
	wantKeys(t, reopened, keys) // and so does a reopened one
	wantKey(t, reopened, database("waiting", idB), *sequentialKey(7))
	// The old master key no longer unwraps anything.
	opts := fileOptions(disk)
	opts.Master = keyring.MasterSource{Text: strings.TrimSpace(string(old))}
	_, err := loadKey(t, openKeyring(t, opts), database("a", idA))
	wantError[*keyring.WrongMasterKeyError](t, err, fault.Forbidden)
	if n := len(readFile(t, disk, "data/Databases/a/key")); n != 112 {
		t.Errorf("key file has %d bytes after Rotate, want 112 (one slot)", n)
	}
}

// After a power cut at any point, the key in the master key file unwraps every database key, and
// another rotation succeeds.
func TestRotate_SurvivesPowerCut(t *testing.T) {
	newDiskWithKeys := func(opts ...memfs.Option) (*memfs.FS, map[string][32]byte, int) {
		disk := newDisk(t, opts...)
		keys := createAll(t, openKeyring(t, fileOptions(disk)))
		return disk, keys, disk.OpCount()
	}
	_, _, setupOps := newDiskWithKeys()
	step := 1
	if testing.Short() {
		step = 9
	}
	for op := setupOps; ; op += step {
		disk, keys, _ := newDiskWithKeys(memfs.DieAtOp(op))
		err := keyring.New(fileOptions(disk)).Rotate(t.Context())
		for _, mode := range memfs.CrashModes() {
			crashedDisk := disk.AfterCrash(mode, uint64(op))
			k := openKeyring(t, fileOptions(crashedDisk))
			wantKeys(t, k, keys)
			if err := k.Rotate(t.Context()); err != nil {
				t.Errorf("op %d, %v: rotate again: %v", op, mode, err)
			}
			wantKeys(t, openKeyring(t, fileOptions(crashedDisk)), keys)
			if t.Failed() {
				t.Fatalf("checks failed after a power cut at operation %d, %v", op, mode)
			}
		}
		if err == nil {
			return
		}
	}
}

func TestRotate_SurvivesFailureOfAnyDiskOperation(t *testing.T) {
	for n := 0; ; n++ {
		disk := errorfs.New(newDisk(t))
		keys := createAll(t, openKeyring(t, fileOptions(disk)))
		opsBefore := disk.OpCount()
		disk.Fail(errorfs.Nth(n, syscall.EIO))
		err := openKeyring(t, fileOptions(disk)).Rotate(t.Context())
		noFaultInjected := disk.OpCount()-opsBefore <= n
		disk.Fail(nil)
		wantKeys(t, openKeyring(t, fileOptions(disk)), keys)
		if t.Failed() {
			t.Fatalf("keys are unusable after a failure at operation %d; Rotate() = %v", n, err)
		}
		if noFaultInjected {
			return
		}
		if !errors.Is(err, syscall.EIO) {
			t.Fatalf("operation %d: got %v, want EIO", n, err)
		}
	}
}

// This test rotates an externally managed master key. Between AddMasterKey and DropOtherMasterKeys,
// both the old and the new master key unwrap all keys.
func TestAddAndDropMasterKeys_RotateExternalKey(t *testing.T) {
	disk := newDisk(t)
	old, next, third := sequentialKey(1), sequentialKey(2), sequentialKey(3)
	k := openKeyring(t, textOptions(disk, old))
	keys := createAll(t, k)
	if err := k.Rotate(t.Context()); err == nil {
		t.Error("a master key that is not in a file was rotated")
	} else {
		wantError[*keyring.ReadOnlySourceError](t, err, fault.Invalid)
	}
	for range 2 { // AddMasterKey is idempotent
		if n, err := k.AddMasterKey(t.Context(), next); n != 3 || err != nil {
			t.Fatalf("rewrapped %d keys, %v, want 3, nil", n, err)
		}
		wantKeys(t, openKeyring(t, textOptions(disk, old)), keys)
		wantKeys(t, openKeyring(t, textOptions(disk, next)), keys)
	}
	// The keyring k still reads the old master key, so its DropOtherMasterKeys removes the new
	// master key again.
	if n, err := k.DropOtherMasterKeys(t.Context()); n != 3 || err != nil {
		t.Fatalf("rewrapped %d keys, %v, want 3, nil", n, err)
	}
	_, err := loadKey(t, openKeyring(t, textOptions(disk, next)), database("a", idA))
	wantError[*keyring.WrongMasterKeyError](t, err, fault.Forbidden)

	if _, err := k.AddMasterKey(t.Context(), next); err != nil {
		t.Fatal(err)
	}
	withNewMaster := openKeyring(t, textOptions(disk, next))
	if n, err := withNewMaster.DropOtherMasterKeys(t.Context()); n != 3 || err != nil {
		t.Fatalf("rewrapped %d keys, %v, want 3, nil", n, err)
	}
	wantKeys(t, withNewMaster, keys)
	for _, unusable := range []*[32]byte{old, third} {
		_, err := loadKey(t, openKeyring(t, textOptions(disk, unusable)), database("b", idA))
		wantError[*keyring.WrongMasterKeyError](t, err, fault.Forbidden)
	}
}

// A key file has one slot for each master key, which holds the database key wrapped with that
// master key. If one key file has no slot for the new master key, DropOtherMasterKeys fails and
// changes nothing, so the old master key still unwraps every key.
func TestDropOtherMasterKeys_RequiresAllKeysToUnwrap(t *testing.T) {
	disk := newDisk(t)
	old, next := sequentialKey(1), sequentialKey(2)
	k := openKeyring(t, textOptions(disk, old))
	keys := createAll(t, k)
	backup := readFile(t, disk, "data/Databases/b/key")
	if _, err := k.AddMasterKey(t.Context(), next); err != nil {
		t.Fatal(err)
	}
	writeFile(t, disk, "data/Databases/b/key", backup) // restored from an earlier backup
	_, err := openKeyring(t, textOptions(disk, next)).DropOtherMasterKeys(t.Context())
	wantError[*keyring.WrongMasterKeyError](t, err, fault.Forbidden)
	if wrongMaster, _ := errors.AsType[*keyring.WrongMasterKeyError](err); wrongMaster.Name != "b" {
		t.Errorf("error = %+v, want Name b", wrongMaster)
	}
	wantKeys(t, openKeyring(t, textOptions(disk, old)), keys)
}

func TestRotate_SucceedsWithoutDatabases(t *testing.T) {
	disk := memfs.New()
	if err := disk.MkdirAll("data"); err != nil {
		t.Fatal(err)
	}
	if err := openKeyring(t, fileOptions(disk)).Rotate(t.Context()); err != nil {
		t.Fatal(err)
	}
	text, err := vfs.ReadFile(disk, "data/master.key")
	if _, decodeErr := base64.StdEncoding.DecodeString(strings.TrimSpace(string(text))); err != nil || decodeErr != nil {
		t.Errorf("master key file = %q, %v, want valid base64", text, err)
	}
}
