package slowfs_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/slowfs"
)

func TestFS_DelaysWritesAndSyncs(t *testing.T) {
	const ms = time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		// A block takes one millisecond.
		speed := slowfs.Speed{BytesPerSecond: 1000 * vfs.AlignBytes, SyncTime: 20 * ms}
		disk := slowfs.New(vfs.OS(), func() slowfs.Speed { return speed })
		dir := t.TempDir()
		open := func(name string, mode vfs.Mode) vfs.File {
			file, err := disk.Open(dir+"/"+name, vfs.Write|vfs.Create|mode)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { file.Close() })
			return file
		}
		write := func(file vfs.File, blocks int) func() error {
			return func() error {
				_, err := file.WriteAt(vfs.AlignedBytes(blocks*vfs.AlignBytes), 0)
				return err
			}
		}
		f := func(name string, want time.Duration, operation func() error) {
			start := time.Now()
			err := operation()
			if got := time.Since(start); err != nil || got != want {
				t.Errorf("%s took %v with error %v, want %v", name, got, err, want)
			}
		}
		data, journal := open("data", 0), open("journal", vfs.WriteThrough)
		f("a write", 40*ms, write(data, 40))
		f("a durable write", 21*ms, write(journal, 1))
		f("a sync", 20*ms, data.Sync)
		f("a directory sync", 20*ms, func() error { return disk.SyncDir(dir) })

		var wg sync.WaitGroup
		wg.Go(func() { f("an interrupted write", (40+21)*ms, write(data, 40)) })
		synctest.Wait()
		f("a durable write behind one request", (16+21)*ms, write(journal, 1))
		wg.Wait()

		speed = slowfs.Speed{}
		f("a write without limits", 0, write(journal, 40))
	})
}
