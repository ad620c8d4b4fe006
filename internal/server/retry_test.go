package server_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// A database that failed to open because the disk was full opens by itself once there is space,
// without another request or a restart. The tests in this file sleep for 3 seconds, which is longer
// than the server's retryInterval.
func TestServer_RetriesOpenAfterDiskFull(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		disk := errorfs.New(memfs.New())
		s := mustOpen(t, testOptions(disk))
		mustCreate(t, s, "Shop")
		setEnabled := func(enabled bool) {
			t.Helper()
			if _, err := s.SetDisabled(t.Context(), "", state.SetDisabled{Names: []string{"Shop"}, Disabled: !enabled}); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		setEnabled(false)
		disk.Fail(func(op errorfs.Op) error {
			if op.HasKind(errorfs.Open) && strings.Contains(op.Name, "Databases/") {
				return vfs.ErrNoSpace
			}
			return nil
		})
		setEnabled(true)
		_, err := s.Database(t.Context(), "Shop")
		wantError[*replica.LoadError](t, err, fault.Unavailable)
		if !errors.As(err, new(*storage.DiskFullError)) {
			t.Errorf("open on a full disk: %v, want *storage.DiskFullError in it", err)
		}
		disk.Fail(nil)
		time.Sleep(3 * time.Second) //nolint:forbidigo // virtual time
		synctest.Wait()
		mustDatabase(t, s, "Shop")
	})
}

// A database for which the disk has no space is refused immediately, and does not appear when space
// becomes available. The test leaves 16 KiB free, which is less than a new database needs, and
// later removes the limit by setting it to 0.
func TestCreateDatabase_CreatesNothingOnAFullDisk(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		disk := memfs.New()
		s := mustOpen(t, testOptions(disk))
		mustCreate(t, s, "Shop")
		disk.SetSizeBytesMax(disk.UsedBytes() + 16<<10)
		_, err := s.CreateDatabase(t.Context(), "", state.CreateDatabase{Name: "Refused"})
		wantError[*storage.DiskFullError](t, err, fault.Unavailable)
		disk.SetSizeBytesMax(0)
		time.Sleep(3 * time.Second) //nolint:forbidigo // virtual time
		synctest.Wait()
		_, err = s.Database(t.Context(), "Refused")
		wantError[*state.DatabaseMissingError](t, err, fault.NotFound)
		mustCreate(t, s, "Refused")
	})
}

// A database is disabled and enabled during a long read. It fails to open while the reader still
// holds the lock on its files, and opens by itself when the read has ended.
func TestServer_RetriesOpenAfterLastReaderEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := mustOpen(t, testOptions(memfs.New()))
		db := mustCreate(t, s, "Shop")
		reading, finish := make(chan struct{}), make(chan struct{})
		ended := make(chan error, 1)
		go func() {
			ended <- db.View(func(*storage.ReadTx) error {
				close(reading)
				<-finish
				return nil
			})
		}()
		<-reading
		for _, disabled := range []bool{true, false} {
			if _, err := s.SetDisabled(t.Context(), "", state.SetDisabled{Names: []string{"Shop"}, Disabled: disabled}); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		_, err := s.Database(t.Context(), "Shop")
		wantError[*replica.LoadError](t, err, fault.Unavailable)
		close(finish)
		if err := <-ended; err != nil {
			t.Error(err)
		}
		time.Sleep(3 * time.Second) //nolint:forbidigo // virtual time
		synctest.Wait()
		mustDatabase(t, s, "Shop")
	})
}
