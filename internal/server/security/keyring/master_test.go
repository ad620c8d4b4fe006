package keyring_test

import (
	"errors"
	"io"
	"strings"
	"syscall"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
	"github.com/rookerydb/rookery/internal/storage/crypt"
)

func TestMasterFile_IsCreatedOnce(t *testing.T) {
	disk := newDisk(t)
	k := openKeyring(t, fileOptions(disk))
	if len(disk.Files()) != 0 {
		t.Errorf("files were created before they were needed: %q", disk.Files())
	}
	if err := k.EnsureMasterKey(t.Context()); err != nil {
		t.Fatal(err)
	}
	text := readFile(t, disk, "data/master.key")
	if len(text) != 45 || text[44] != '\n' {
		t.Errorf("master key file = %q, want 44 characters and a newline", text)
	}
	key := createKey(t, k, database("a", idA))
	wantKey(t, openKeyring(t, fileOptions(disk)), database("a", idA), key)
	if got := readFile(t, disk, "data/master.key"); string(got) != string(text) {
		t.Error("the master key file was recreated")
	}
}

// A new master key would unwrap none of the existing keys, and would hide the loss of the old one.
func TestMasterFile_IsNotRecreatedWhenLost(t *testing.T) {
	disk := newDisk(t)
	createKey(t, openKeyring(t, fileOptions(disk)), database("a", idA))
	if err := disk.Remove("data/master.key"); err != nil {
		t.Fatal(err)
	}
	k := openKeyring(t, fileOptions(disk))
	_, err := loadKey(t, k, database("a", idA))
	wantReason(t, err, keyring.Missing, fault.Unavailable, `file "data/master.key"`, "restore the key")
	_, err = k.Create(t.Context(), database("b", idB))
	wantReason(t, err, keyring.Missing, fault.Unavailable)
}

func wantReason(t *testing.T, err error, reason keyring.Reason, kind fault.Kind, substrings ...string) {
	t.Helper()
	wantError[*keyring.SourceError](t, err, kind)
	got, _ := errors.AsType[*keyring.SourceError](err)
	if got.Reason != reason {
		t.Errorf("got reason %d, want %d: %v", got.Reason, reason, err)
	}
	for _, substring := range substrings {
		if !strings.Contains(err.Error(), substring) {
			t.Errorf("error = %v, want it to contain %q", err, substring)
		}
	}
}

// A path that the user has configured comes without CreateIfMissing, so a missing file is an error
// even if there are no keys yet.
func TestMasterFile_ExplicitPathMustExist(t *testing.T) {
	opts := fileOptions(newDisk(t))
	opts.Master = keyring.MasterSource{Path: "elsewhere.key"}
	wantReason(t, openKeyring(t, opts).EnsureMasterKey(t.Context()), keyring.Missing, fault.Unavailable, `"elsewhere.key"`)
}

func TestMasterFile_IsReadInEitherForm(t *testing.T) {
	disk := newDisk(t)
	master := sequentialKey(9)
	key := createKey(t, openKeyring(t, textOptions(disk, master)), database("a", idA))
	for _, text := range []string{string(master[:]), encodeKey(master), encodeKey(master) + "\n", encodeKey(master) + "\r\n"} {
		writeFile(t, disk, "data/master.key", []byte(text))
		wantKey(t, openKeyring(t, fileOptions(disk)), database("a", idA), key)
	}
}

// Each call to wantRejected gives the content of the file, the expected reason, and parts of the
// expected message.
func TestMasterFile_RejectsInvalidContent(t *testing.T) {
	wantRejected := func(text string, reason keyring.Reason, substrings ...string) {
		t.Helper()
		disk := newDisk(t)
		writeFile(t, disk, "data/master.key", []byte(text))
		wantReason(t, openKeyring(t, fileOptions(disk)).EnsureMasterKey(t.Context()), reason, fault.Invalid, append(substrings, "data/master.key")...)
	}
	valid := encodeKey(sequentialKey(1))
	wantRejected("", keyring.TooShort, "0 bytes")
	wantRejected(strings.Repeat("x", 31), keyring.TooShort, "31 bytes")
	wantRejected(valid[:43]+"\n", keyring.WrongLength, "44 bytes")
	wantRejected(valid+"=", keyring.TooLong, "45 bytes")
	wantRejected(valid+"\n\n", keyring.TooLong)
	wantRejected(strings.Repeat("x", 5000), keyring.TooLong)
	wantRejected(strings.Repeat("!", 44), keyring.NotBase64, "base64")
	wantRejected(valid[:42]+"h=", keyring.NotBase64)         // nonzero padding bits
	wantRejected(strings.Repeat("x", 44), keyring.NotBase64) // valid base64, but of 33 bytes
}

func TestMasterText_RejectsShortKeyWithoutRevealingIt(t *testing.T) {
	opts := fileOptions(newDisk(t))
	opts.Master = keyring.MasterSource{Text: "secret but short"}
	err := openKeyring(t, opts).EnsureMasterKey(t.Context())
	wantReason(t, err, keyring.TooShort, fault.Invalid, "Master.Key")
	if strings.Contains(err.Error(), "secret but short") {
		t.Errorf("the error reveals the configured key: %v", err)
	}
}

func TestMasterFile_ReturnsIOErrors(t *testing.T) {
	for n := range 3 {
		disk := errorfs.New(newDisk(t))
		writeFile(t, disk, "data/master.key", sequentialKey(1)[:])
		disk.Fail(errorfs.Nth(n, syscall.EIO))
		err := openKeyring(t, fileOptions(disk)).EnsureMasterKey(t.Context())
		if err == nil {
			continue // reading the file takes fewer than n+1 operations, so none failed
		}
		wantReason(t, err, keyring.Unreadable, fault.Unavailable)
		if !errors.Is(err, syscall.EIO) {
			t.Errorf("failure at operation %d: Ready() = %v, want EIO", n, err)
		}
	}
}

func TestKeyring_FailsWithoutEntropy(t *testing.T) {
	opts := fileOptions(newDisk(t))
	opts.Random = strings.NewReader("")
	if err := openKeyring(t, opts).EnsureMasterKey(t.Context()); !errors.Is(err, io.EOF) {
		t.Errorf("Ready() = %v, want io.EOF", err)
	}
	if _, err := openKeyring(t, opts).Create(t.Context(), database("a", idA)); !errors.Is(err, io.EOF) {
		t.Errorf("Create() = %v, want io.EOF", err)
	}
}

func TestMasterID_DiffersBetweenKeys(t *testing.T) {
	if crypt.MasterID(sequentialKey(1)) == crypt.MasterID(sequentialKey(2)) {
		t.Error("two different master keys have the same ID")
	}
}
