package keyring_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
)

func TestCreate_KeySurvivesRestart(t *testing.T) {
	disk := newDisk(t)
	k := openKeyring(t, fileOptions(disk))
	a, b := createKey(t, k, database("a", idA)), createKey(t, k, database("b", idB))
	if a == b || a == [32]byte{} {
		t.Errorf("created keys %x and %x, want two distinct nonzero keys", a, b)
	}
	reopened := openKeyring(t, fileOptions(disk))
	wantKey(t, reopened, database("a", idA), a)
	wantKey(t, reopened, database("b", idB), b)
	for _, name := range disk.Files() {
		if content := readFile(t, disk, name); containsKey(content, a) || containsKey(content, b) {
			t.Errorf("%s contains a plaintext key", name)
		}
	}
}

func TestCreate_NeverReplacesAKey(t *testing.T) {
	disk := newDisk(t)
	k := openKeyring(t, fileOptions(disk))
	key := createKey(t, k, database("a", idA))
	_, err := k.Create(t.Context(), database("a", idA))
	wantError[*keyring.KeyExistsError](t, err, fault.Conflict)
	err = k.Store(t.Context(), database("a", ""), sequentialKey(7))
	wantError[*keyring.KeyExistsError](t, err, fault.Conflict)
	wantKey(t, k, database("a", idA), key)
}

func TestStore_BindsKeyOnFirstLoad(t *testing.T) {
	k := openKeyring(t, fileOptions(newDisk(t)))
	if err := k.Store(t.Context(), database("a", ""), sequentialKey(7)); err != nil {
		t.Fatal(err)
	}
	wantKey(t, k, database("a", ""), *sequentialKey(7)) // loading without an ID does not bind the key
	wantKey(t, k, database("a", idA), *sequentialKey(7))
	// From now on, the key is bound to that database.
	_, err := loadKey(t, k, database("a", idB))
	wantError[*keyring.DatabaseMismatchError](t, err, fault.Conflict)
	other, _ := errors.AsType[*keyring.DatabaseMismatchError](err)
	if other.Found != idA || other.Want != idB {
		t.Errorf("error = %+v, want Found to be the value in the key file", other)
	}
	wantKey(t, k, database("a", idA), *sequentialKey(7))
	// An operator can unbind the key by replacing it.
	if err := k.Replace(t.Context(), database("a", ""), sequentialKey(7)); err != nil {
		t.Fatal(err)
	}
	wantKey(t, k, database("a", idB), *sequentialKey(7))
}

func TestLoad_ReportsMissingKey(t *testing.T) {
	k := openKeyring(t, fileOptions(newDisk(t)))
	_, err := loadKey(t, k, database("a", idA))
	wantError[*keyring.KeyMissingError](t, err, fault.Unavailable)
	if has, err := k.Has(database("a", idA)); has || err != nil {
		t.Errorf("Has() = %v, %v, want false before Create", has, err)
	}
	createKey(t, k, database("a", idA))
	if has, err := k.Has(database("a", idA)); !has || err != nil {
		t.Errorf("Has() = %v, %v, want true after Create", has, err)
	}
}

func TestLoad_RejectsWrongMasterKey(t *testing.T) {
	disk := newDisk(t)
	right, wrong := sequentialKey(1), sequentialKey(2)
	key := createKey(t, openKeyring(t, textOptions(disk, right)), database("a", idA))
	before := readFile(t, disk, "data/Databases/a/key")

	k := openKeyring(t, textOptions(disk, wrong))
	_, err := loadKey(t, k, database("a", idA))
	wantError[*keyring.WrongMasterKeyError](t, err, fault.Forbidden)
	wrongMaster, _ := errors.AsType[*keyring.WrongMasterKeyError](err)
	if len(wrongMaster.Required) != 1 || wrongMaster.Configured == wrongMaster.Required[0] || !strings.Contains(err.Error(), `"a"`) {
		t.Errorf("error = %v, want it to name database a and one other master key", err)
	}
	createKey(t, k, database("b", idB)) // other databases are not affected
	if after := readFile(t, disk, "data/Databases/a/key"); string(before) != string(after) {
		t.Error("a failed Load modified the key file")
	}
	wantKey(t, openKeyring(t, textOptions(disk, right)), database("a", idA), key)
}

// A key file with a flipped bit, or a truncated one, is rejected. It never yields a different key.
// Only the reserved bytes of the header are not checked.
func TestLoad_DetectsEveryFlippedBit(t *testing.T) {
	disk := newDisk(t)
	k := openKeyring(t, fileOptions(disk))
	key := createKey(t, k, database("a", idA))
	const name = "data/Databases/a/key"
	original := readFile(t, disk, name)
	if len(original) != 112 {
		t.Errorf("key file has %d bytes, want 112 (the header and one slot)", len(original))
	}
	for bit := range len(original) * 8 {
		disk.Corrupt(name, func(b []byte) []byte { b[bit/8] ^= 1 << (bit % 8); return b })
		got, err := loadKey(t, k, database("a", idA))
		if bit/8 >= 11 && bit/8 < 16 { // the five reserved bytes
			if err != nil || got != key {
				t.Errorf("flipped reserved bit %d: Load error = %v, want the original key", bit, err)
			}
		} else if err == nil {
			t.Errorf("flipped bit %d was not detected", bit)
		}
		writeFile(t, disk, name, original)
	}
	for n := range len(original) {
		writeFile(t, disk, name, original[:n])
		_, err := loadKey(t, k, database("a", idA))
		wantError[*keyring.KeyFileError](t, err, fault.Corrupt)
	}
	writeFile(t, disk, name, append([]byte(nil), original...))
	wantKey(t, k, database("a", idA), key)
}

func TestLoad_RejectsCopiedOrNewerKeyFile(t *testing.T) {
	disk := newDisk(t)
	k := openKeyring(t, fileOptions(disk))
	createKey(t, k, database("a", idA))
	createKey(t, k, database("b", idA))
	// A key file copied from another directory is rejected, even if the database ID is the same.
	writeFile(t, disk, "data/Databases/b/key", readFile(t, disk, "data/Databases/a/key"))
	_, err := loadKey(t, k, database("b", idA))
	wantError[*keyring.KeyFileError](t, err, fault.Corrupt)
	// A key file with a newer format version is rejected too.
	disk.Corrupt("data/Databases/a/key", func(b []byte) []byte { b[8] = 2; return b })
	_, err = loadKey(t, k, database("a", idA))
	wantError[*keyring.NewerFormatError](t, err, fault.Invalid)
	if newer, _ := errors.AsType[*keyring.NewerFormatError](err); newer.Found != 2 {
		t.Errorf("error = %+v, want Found to be the value in the key file", newer)
	}
}

// If any disk operation fails, Create returns its error and leaves no partial state. It succeeds
// once the disk works again.
func TestCreate_RecoversFromFailureOfAnyDiskOperation(t *testing.T) {
	for n := 0; ; n++ {
		disk := errorfs.New(newDisk(t))
		opsBefore := disk.OpCount()
		disk.Fail(errorfs.Nth(n, syscall.EIO))
		_, err := keyring.New(fileOptions(disk)).Create(t.Context(), database("a", idA))
		noFaultInjected := disk.OpCount()-opsBefore <= n
		disk.Fail(nil)
		if noFaultInjected {
			if err != nil {
				t.Fatal(err)
			}
			return
		}
		if !errors.Is(err, syscall.EIO) {
			t.Fatalf("operation %d: got %v, want EIO", n, err)
		}
		k := openKeyring(t, fileOptions(disk))
		if has, _ := k.Has(database("a", idA)); has { // the write took effect even though it reported an error
			if _, err := loadKey(t, k, database("a", idA)); err != nil {
				t.Fatalf("failure at operation %d: key file exists, but Load fails: %v", n, err)
			}
			continue
		}
		createKey(t, k, database("a", idA))
	}
}

// A key that Create has returned can be loaded after a power cut. In each round, the first disk
// only serves to count the operations of the setup, so that the power is cut at operation op of
// Create.
func TestCreate_SurvivesPowerCut(t *testing.T) {
	for op := 0; ; op++ {
		disk := newDisk(t)
		start := disk.OpCount()
		disk = memfs.New(memfs.DieAtOp(start + op))
		_ = disk.MkdirAll("data/Databases")
		var key [32]byte
		sealed, err := keyring.New(fileOptions(disk)).Create(t.Context(), database("a", idA))
		if err == nil {
			key = *sealed.Open()
		}
		for _, mode := range memfs.CrashModes() {
			k := openKeyring(t, fileOptions(disk.AfterCrash(mode, uint64(op))))
			got, loadErr := loadKey(t, k, database("a", idA))
			switch {
			case err == nil && (loadErr != nil || got != key):
				t.Fatalf("op %d, %v: got %x, %v, want %x", op, mode, got, loadErr, key)
			case loadErr != nil: // Create did not succeed, so the key may be missing and can be created again
				wantError[*keyring.KeyMissingError](t, loadErr, fault.Unavailable)
				createKey(t, k, database("a", idA))
			}
		}
		if err == nil {
			return
		}
	}
}

func TestKeyring_CreatesAndLoadsDuringRotation(t *testing.T) {
	disk := newDisk(t)
	k := openKeyring(t, fileOptions(disk))
	var wg sync.WaitGroup
	for _, name := range []string{"a", "b", "c", "d", "e", "f"} {
		wg.Go(func() {
			key := createKey(t, k, database(name, idA))
			for range 20 {
				wantKey(t, k, database(name, idA), key)
			}
		})
	}
	wg.Go(func() {
		for range 5 {
			if err := k.Rotate(t.Context()); err != nil {
				t.Error(err)
			}
		}
	})
	wg.Wait()
}

func TestLoad_CanceledContextIsNotInternalError(t *testing.T) {
	k := openKeyring(t, fileOptions(newDisk(t)))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	// The select in Load chooses randomly between the free lock and the canceled context, so Load
	// either finds that the key is missing or reports the cancellation. Neither may be an internal
	// error.
	for range 20 {
		if _, err := k.Load(ctx, database("a", idA)); err == nil || fault.Of(err) == fault.Internal {
			t.Errorf("Load with a canceled context = %v, want an error that is not fault.Internal", err)
		}
	}
}
