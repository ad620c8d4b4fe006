package keyring_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/keyring"
)

func TestCreate_KeySurvivesRestart(t *testing.T) {
	disk := newDisk(t)
	k := open(t, options(disk))
	a, b := create(t, k, database("a", idA)), create(t, k, database("b", idB))
	if a == b || a == [32]byte{} {
		t.Errorf("created keys %x and %x, want two distinct nonzero keys", a, b)
	}
	again := open(t, options(disk))
	wantKey(t, again, database("a", idA), a)
	wantKey(t, again, database("b", idB), b)
	for _, name := range disk.Files() {
		if bytes := readFile(t, disk, name); containsKey(bytes, a) || containsKey(bytes, b) {
			t.Errorf("%s contains a plaintext key", name)
		}
	}
}

func TestCreate_NeverReplacesAKey(t *testing.T) {
	disk := newDisk(t)
	k := open(t, options(disk))
	key := create(t, k, database("a", idA))
	_, err := k.Create(t.Context(), database("a", idA))
	wantError[*keyring.KeyExistsError](t, err, fault.Conflict)
	err = k.Store(t.Context(), database("a", ""), sequentialKey(7))
	wantError[*keyring.KeyExistsError](t, err, fault.Conflict)
	wantKey(t, k, database("a", idA), key)
}

func TestStore_BindsKeyOnFirstLoad(t *testing.T) {
	k := open(t, options(newDisk(t)))
	if err := k.Store(t.Context(), database("a", ""), sequentialKey(7)); err != nil {
		t.Fatal(err)
	}
	wantKey(t, k, database("a", ""), *sequentialKey(7)) // loading without an ID does not bind the key
	wantKey(t, k, database("a", idA), *sequentialKey(7))
	// From now on, the key is bound to that database.
	_, err := load(t, k, database("a", idB))
	wantError[*keyring.OtherDatabaseError](t, err, fault.Conflict)
	other, _ := errors.AsType[*keyring.OtherDatabaseError](err)
	if other.Found != idA || other.Want != idB {
		t.Errorf("error = %+v, want it to describe the key file as it is on disk", other)
	}
	wantKey(t, k, database("a", idA), *sequentialKey(7))
	// An operator can unbind the key by replacing it.
	if err := k.Replace(t.Context(), database("a", ""), sequentialKey(7)); err != nil {
		t.Fatal(err)
	}
	wantKey(t, k, database("a", idB), *sequentialKey(7))
}

func TestLoad_WithoutAKey(t *testing.T) {
	k := open(t, options(newDisk(t)))
	_, err := load(t, k, database("a", idA))
	wantError[*keyring.KeyMissingError](t, err, fault.Unavailable)
	if has, err := k.Has(database("a", idA)); has || err != nil {
		t.Errorf("Has() = %v, %v, want false before Create and true after", has, err)
	}
	create(t, k, database("a", idA))
	if has, err := k.Has(database("a", idA)); !has || err != nil {
		t.Errorf("Has() = %v, %v, want false before Create and true after", has, err)
	}
}

func TestLoad_WithTheWrongMasterKey(t *testing.T) {
	disk := newDisk(t)
	right, wrong := sequentialKey(1), sequentialKey(2)
	key := create(t, open(t, withText(disk, right)), database("a", idA))
	before := readFile(t, disk, "data/Databases/a/key")

	k := open(t, withText(disk, wrong))
	_, err := load(t, k, database("a", idA))
	wantError[*keyring.WrongMasterError](t, err, fault.Forbidden)
	refused, _ := errors.AsType[*keyring.WrongMasterError](err)
	if len(refused.Want) != 1 || refused.Have == refused.Want[0] || !strings.Contains(err.Error(), `"a"`) {
		t.Errorf("error = %v, want it to name database a and one other master key", err)
	}
	create(t, k, database("b", idB)) // other databases are not affected
	if after := readFile(t, disk, "data/Databases/a/key"); string(before) != string(after) {
		t.Error("a failed Load modified the key file")
	}
	wantKey(t, open(t, withText(disk, right)), database("a", idA), key)
}

// A modified key file is rejected. It never yields a different key.
func TestLoad_DetectsEveryFlippedBit(t *testing.T) {
	disk := newDisk(t)
	k := open(t, options(disk))
	key := create(t, k, database("a", idA))
	const name = "data/Databases/a/key"
	whole := readFile(t, disk, name)
	if len(whole) != 112 {
		t.Errorf("key file has %d bytes, want 112", len(whole))
	}
	for bit := range len(whole) * 8 {
		disk.Corrupt(name, func(b []byte) []byte { b[bit/8] ^= 1 << (bit % 8); return b })
		got, err := load(t, k, database("a", idA))
		if bit/8 >= 11 && bit/8 < 16 { // the five reserved bytes
			if err != nil || got != key {
				t.Errorf("flipped reserved bit %d: Load error = %v, want the original key", bit, err)
			}
		} else if err == nil {
			t.Errorf("flipped bit %d was not detected", bit)
		}
		writeFile(t, disk, name, whole)
	}
	for n := range len(whole) {
		writeFile(t, disk, name, whole[:n])
		_, err := load(t, k, database("a", idA))
		wantError[*keyring.KeyFileError](t, err, fault.Corrupt)
	}
	writeFile(t, disk, name, append([]byte(nil), whole...))
	wantKey(t, k, database("a", idA), key)
}

func TestLoad_RejectsCopiedOrNewerKeyFile(t *testing.T) {
	disk := newDisk(t)
	k := open(t, options(disk))
	create(t, k, database("a", idA))
	create(t, k, database("b", idA))
	// A key file copied from another directory is rejected, even if the database ID is the same.
	writeFile(t, disk, "data/Databases/b/key", readFile(t, disk, "data/Databases/a/key"))
	_, err := load(t, k, database("b", idA))
	wantError[*keyring.KeyFileError](t, err, fault.Corrupt)
	// A key file with a newer format version is rejected too.
	disk.Corrupt("data/Databases/a/key", func(b []byte) []byte { b[8] = 2; return b })
	_, err = load(t, k, database("a", idA))
	wantError[*keyring.NewerFormatError](t, err, fault.Invalid)
	if newer, _ := errors.AsType[*keyring.NewerFormatError](err); newer.Found != 2 {
		t.Errorf("error = %+v, want it to describe the key file as it is on disk", newer)
	}
}

// If any disk operation fails, Create returns its error and leaves no partial state. It succeeds
// once the disk works again.
func TestCreate_AnyStepMayFail(t *testing.T) {
	for n := 0; ; n++ {
		disk := errorfs.New(newDisk(t))
		steps := disk.OpCount()
		disk.Fail(errorfs.Nth(n, syscall.EIO))
		_, err := keyring.New(options(disk)).Create(t.Context(), database("a", idA))
		done := disk.OpCount()-steps <= n
		disk.Fail(nil)
		if done {
			if err != nil {
				t.Fatal(err)
			}
			return
		}
		if !errors.Is(err, syscall.EIO) {
			t.Fatalf("operation %d: got %v, want EIO", n, err)
		}
		k := open(t, options(disk))
		if has, _ := k.Has(database("a", idA)); has { // the write took effect even though it reported an error
			if _, err := load(t, k, database("a", idA)); err != nil {
				t.Fatalf("failure at operation %d: key file exists, but Load fails: %v", n, err)
			}
			continue
		}
		create(t, k, database("a", idA))
	}
}

// A key that Create has returned can be loaded after a power cut.
func TestCreate_SurvivesPowerCut(t *testing.T) {
	tiertest.SkipUnderRace(t)
	for op := 0; ; op++ {
		disk := newDisk(t)
		start := disk.OpCount()
		disk = memfs.New(memfs.DieAtOp(start + op))
		_ = disk.MkdirAll("data/Databases")
		var key [32]byte
		sealed, err := keyring.New(options(disk)).Create(t.Context(), database("a", idA))
		if err == nil {
			key = *sealed.Open()
		}
		for _, mode := range memfs.CrashModes() {
			k := open(t, options(disk.AfterCrash(mode, uint64(op))))
			got, loadErr := load(t, k, database("a", idA))
			switch {
			case err == nil && (loadErr != nil || got != key):
				t.Fatalf("op %d, %v: got %x, %v, want %x", op, mode, got, loadErr, key)
			case loadErr != nil: // Create did not succeed, so the key may be missing and can be created again
				wantError[*keyring.KeyMissingError](t, loadErr, fault.Unavailable)
				create(t, k, database("a", idA))
			}
		}
		if err == nil {
			return
		}
	}
}

func TestKeyring_ConcurrentUse(t *testing.T) {
	disk := newDisk(t)
	k := open(t, options(disk))
	var users sync.WaitGroup
	for _, name := range []string{"a", "b", "c", "d", "e", "f"} {
		users.Go(func() {
			key := create(t, k, database(name, idA))
			for range 20 {
				wantKey(t, k, database(name, idA), key)
			}
		})
	}
	users.Go(func() {
		for range 5 {
			if err := k.Rotate(t.Context()); err != nil {
				t.Error(err)
			}
		}
	})
	users.Wait()
}

func TestKeyring_HonorsCanceledContext(t *testing.T) {
	k := open(t, options(newDisk(t)))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	// select chooses randomly between the free lock and the canceled context. Either way, Load must
	// return an ordinary error.
	for range 20 {
		if _, err := k.Load(ctx, database("a", idA)); err == nil || fault.Of(err) == fault.Internal {
			t.Errorf("Load with a canceled context = %v, want an error that is not fault.Internal", err)
		}
	}
}
