//go:build faults

package launch

import (
	"bytes"
	"cmp"
	"encoding/json"
	"os"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/slowfs"
	"github.com/rookerydb/rookery/internal/server/node"
)

const faultPollInterval = 100 * time.Millisecond

// faults describes the faults that tests cannot cause from outside without affecting the whole
// machine.
type faults struct {
	DiskDelay          time.Duration // added to each write and sync
	DiskSpeed          slowfs.Speed
	ClockOffset        time.Duration
	ClockGain          int // seconds that the clock has gained in each second since the start
	LeakBytesPerSecond int // 0 frees the leaked memory
}

// faultInjector applies the faults in a JSON file, which may change at any time.
type faultInjector struct {
	start   time.Time
	current atomic.Pointer[faults]
	leaked  [][]byte
}

// injectFaults makes the node follow the file in ROOKERY_TEST_FAULTS, if that variable is set,
// until the process exits.
func injectFaults(o *node.Options) {
	file := os.Getenv("ROOKERY_TEST_FAULTS")
	if file == "" {
		return
	}
	f := &faultInjector{start: time.Now()}
	f.current.Store(&faults{})
	f.load(file)
	disk := errorfs.New(slowfs.New(cmp.Or(o.FS, vfs.OS()), f.diskSpeed))
	disk.Fail(f.delay)
	o.FS, o.Now = disk, f.now
	go func() {
		for range time.Tick(faultPollInterval) {
			f.load(file)
			f.leak()
		}
	}()
}

// load reads the current faults. A missing or half-written file changes nothing.
func (f *faultInjector) load(file string) {
	var next faults
	if text, err := os.ReadFile(file); err == nil && json.Unmarshal(text, &next) == nil {
		f.current.Store(&next)
	}
}

func (f *faultInjector) diskSpeed() slowfs.Speed { return f.current.Load().DiskSpeed }

func (f *faultInjector) now() time.Time {
	now, current := time.Now(), f.current.Load()
	return now.Add(current.ClockOffset + now.Sub(f.start)*time.Duration(current.ClockGain))
}

// delay also delays writes, because a journal is opened so that each write includes a sync.
func (f *faultInjector) delay(op errorfs.Op) error {
	if f.current.Load().DiskDelay == 0 || !op.HasKind(errorfs.WriteAt, errorfs.Sync, errorfs.SyncDir) {
		return nil
	}
	done := make(chan error)
	go func() {
		defer close(done)
		for start := time.Now(); time.Since(start) < f.current.Load().DiskDelay; {
			<-time.After(faultPollInterval)
		}
	}()
	return &errorfs.WaitError{Until: done}
}

func (f *faultInjector) leak() {
	size := f.current.Load().LeakBytesPerSecond / int(time.Second/faultPollInterval)
	if size == 0 {
		f.leaked = nil
		return
	}
	f.leaked = append(f.leaked, bytes.Repeat([]byte{1}, size))
}
