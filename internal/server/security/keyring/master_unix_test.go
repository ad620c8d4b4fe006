//go:build unix

package keyring_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
)

// A master key file that other users can read is rejected, with an error that explains the fix.
func TestMasterFile_RejectsGroupOrOtherAccess(t *testing.T) {
	dir := filepath.ToSlash(t.TempDir())
	opts := fileOptions(vfs.OS())
	opts.DatabasesDir, opts.Master.Path = dir+"/Databases", dir+"/master.key"
	if err := openKeyring(t, opts).EnsureMasterKey(t.Context()); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(opts.Master.Path)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("new master key file has mode %v, %v, want 0600", info.Mode(), err)
	}
	for mode, wantRejected := range map[os.FileMode]bool{0o600: false, 0o400: false, 0o644: true, 0o640: true, 0o604: true, 0o660: true} {
		if err := os.Chmod(opts.Master.Path, mode); err != nil {
			t.Fatal(err)
		}
		err := openKeyring(t, opts).EnsureMasterKey(t.Context())
		if wantRejected {
			wantReason(t, err, keyring.ReadableByOthers, fault.Invalid, "chmod 600", "master.key")
		} else if err != nil {
			t.Errorf("mode %v: Ready() = %v, want nil", mode, err)
		}
	}
}
