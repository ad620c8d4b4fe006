package diagnosis

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/monitor/ringfile"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// faultyFS calls hooks before each Allocate and Sync.
type faultyFS struct {
	vfs.FS
	allocate, sync func() error
}

type faultyFile struct {
	vfs.File
	fs *faultyFS
}

func (fs *faultyFS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	f, err := fs.FS.Open(name, mode)
	return faultyFile{f, fs}, err
}

func (f faultyFile) Allocate(off, length int64) error {
	if f.fs.allocate != nil {
		return f.fs.allocate()
	}
	return f.File.Allocate(off, length)
}

func (f faultyFile) Sync() error {
	if f.fs.sync != nil {
		return f.fs.sync()
	}
	return f.File.Sync()
}

// smallRing has room for three records of testRecord, and one more slot.
func smallRing(fs vfs.FS) ring {
	r := newRing(fs, "metrics")
	r.Slots = 10
	return r
}

func testRecord(letter byte) []byte { return bytes.Repeat([]byte{letter}, 2*dataBytes+1) }

// appendRecord opens the ring like a restarted server, and writes one record.
func appendRecord(fs vfs.FS, letter byte) error {
	_, last, err := smallRing(fs).list()
	if err != nil {
		return err
	}
	w := ringfile.Writer{File: smallRing(fs).File}
	defer w.Close()
	return w.Write(last+1, encodeRecord(last+1, time.Unix(int64(letter), 0), testRecord(letter)))
}

func wantRecords(t *testing.T, fs vfs.FS, want ...string) {
	t.Helper()
	data, err := smallRing(fs).readNewest(recordBytesMax)
	must(t, err)
	got := string(slices.Compact(slices.Clone(data)))
	if !slices.Contains(want, got) || len(data) != len(got)*len(testRecord(0)) {
		t.Errorf("records = %q in %d bytes, want complete records %q", got, len(data), want)
	}
}

func TestRing_SurvivesFullDiskPowerCutAndDamage(t *testing.T) {
	disk := memfs.New()
	must(t, appendRecord(disk, 'a'))
	full := &faultyFS{FS: disk, allocate: func() error { return vfs.ErrNoSpace }}
	for _, letter := range []byte("bcd") {
		must(t, appendRecord(full, letter))
	}
	wantRecords(t, disk, "bcd")

	must(t, appendRecord(&faultyFS{FS: disk, sync: func() error { return nil }}, 'e'))
	for _, mode := range memfs.CrashModes() {
		for seed := range uint64(8) {
			image := disk.AfterCrash(mode, seed)
			wantRecords(t, image, "bcd", "cd", "cde")
			must(t, appendRecord(image, 'f'))
			wantRecords(t, image, "cdf", "df", "def")
		}
	}

	disk.Corrupt("metrics", func(b []byte) []byte {
		b[100] ^= 1
		return b
	})
	wantRecords(t, disk, "ce")
}

func TestRecorder_SavesWhatPrecedesACrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var history atomic.Pointer[metrics.History]
		history.Store(&metrics.History{})
		var stalled atomic.Bool
		disk := &faultyFS{FS: memfs.New(memfs.WithoutCrashTracking()), sync: func() error {
			if stalled.Load() {
				<-t.Context().Done()
			}
			return nil
		}}
		opts := Options{FS: disk, RingPath: "metrics", Metrics: history.Load, Logger: slog.New(slog.DiscardHandler)}
		s := New(opts)
		ctx, stop := context.WithCancel(t.Context())
		stopped := make(chan struct{})
		go func() {
			s.RunRecorder(ctx)
			close(stopped)
		}()
		<-time.After(time.Second / 2)
		run := func(seconds int, mib float64, alert string, wantRecords int) {
			t.Helper()
			for range seconds {
				next := &metrics.Snapshot{At: time.Now()}
				next.AddValue(metrics.MemoryBytes, metrics.Labels{"heap"}, mib*(1<<20))
				next.AddValue(metrics.AlertActive, metrics.Labels{alert}, 1)
				history.Store(history.Load().Add(next))
				<-time.After(time.Second)
			}
			if headers, _, _ := s.ring.list(); len(headers) != wantRecords {
				t.Errorf("the ring has %d records, want %d", len(headers), wantRecords)
			}
		}
		run(130, 100, "NoBackup", 3)
		run(2, 100, "LowMemory", 4)
		stalled.Store(true)
		run(2, 900, "LowMemory", 5)
		stop()
		<-stopped // although the disk hangs

		opts.Events = []eventlog.Event{
			{At: time.Now(), Kind: eventlog.NodeEvent, Severity: eventlog.Warning, Node: "A", Text: "Node A started"},
		}
		var next metrics.Snapshot
		next.AddValue(metrics.UncleanStartsTotal, metrics.Labels{}, 1)
		New(opts).Annotate(nil, &next)
		if got := next.Series[metrics.UncleanStartsTotal][0].Note; !strings.Contains(got, "900 MiB used") {
			t.Errorf("note = %q, want the last memory use", got)
		}
	})
}

// FuzzRing gives its input valid checksums, because random input would never get past them.
func FuzzRing(f *testing.F) {
	f.Add(encodeRecord(1, time.Unix(1, 0), testRecord('a')))
	f.Fuzz(func(t *testing.T, data []byte) {
		slots := make([]byte, 3*ringfile.SlotBytes)
		copy(slots, data)
		for i := range 3 {
			ringfile.Seal(slots[i*ringfile.SlotBytes:][:ringfile.SlotBytes], ringFormat, uint64(i+1))
		}
		r := smallRing(memfs.New(memfs.WithoutCrashTracking()))
		must(t, (&ringfile.Writer{File: r.File}).Write(1, slots))
		if got, err := r.readNewest(recordBytesMax); err != nil || len(got) > 3*dataBytes {
			t.Errorf("read %d bytes from three slots, error %v", len(got), err)
		}
	})
}
