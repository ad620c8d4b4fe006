package objstore_test

import (
	"bytes"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

var (
	workloadNames   = []string{"chain/pages/1", "chain/pages/2", "chain/manifest", "readme"}
	workloadContent = objstore.Bytes(targettest.Random(1, 9000))
)

// runWorkload puts each file and then removes the first. It returns how many of these steps
// succeeded.
func runWorkload(t *testing.T, disk vfs.FS) (int, error) {
	t.Helper()
	folder := objstore.NewFolder(disk, "/backups")
	for i, name := range workloadNames {
		if err := folder.Put(t.Context(), name, workloadContent, time.Time{}); err != nil {
			return i, err
		}
	}
	if err := folder.Remove(t.Context(), workloadNames[0]); err != nil {
		return len(workloadNames), err
	}
	return len(workloadNames) + 1, nil
}

// wantWorkload checks that all files are complete, and that the steps of runWorkload that succeeded
// are durable. confirmed is the number of those steps. Every file whose Put succeeded must exist,
// except for the first, which the last step removes: it must be gone if that step succeeded, and
// may or may not exist if that step failed.
func wantWorkload(t *testing.T, disk vfs.FS, confirmed int) {
	t.Helper()
	folder := objstore.NewFolder(disk, "/backups")
	var names []string
	for o, err := range folder.List(t.Context(), "") {
		b, readErr := objstore.ReadAll(t.Context(), folder, o.Name)
		if errors.Join(err, readErr) != nil || !bytes.Equal(b, targettest.Random(1, 9000)) {
			t.Fatalf("%q is incomplete: %v", o.Name, errors.Join(err, readErr))
		}
		names = append(names, o.Name)
	}
	for i, name := range workloadNames[:min(confirmed, len(workloadNames))] {
		removalWasInterrupted := i == 0 && confirmed == len(workloadNames)
		if want := i > 0 || confirmed < len(workloadNames); !removalWasInterrupted && slices.Contains(names, name) != want {
			t.Fatalf("files after %d confirmed steps = %q, want every confirmed step to be durable", confirmed, names)
		}
	}
}

// TestFolder_SurvivesPowerCut cuts the power at each file system operation of the workload in turn,
// until a run completes before the cut.
func TestFolder_SurvivesPowerCut(t *testing.T) {
	for op := 0; ; op++ {
		disk := memfs.New(memfs.DieAtOp(op))
		confirmed, err := runWorkload(t, disk)
		for _, mode := range memfs.CrashModes() {
			after := disk.AfterCrash(mode, uint64(op))
			wantWorkload(t, after, confirmed)

			// The same uploads succeed afterwards, and a sweep leaves no other files. The map gives
			// the number of entries that each directory should have: /backups has "chain" and
			// "readme", "chain" has "pages" and "manifest", and "pages" has the file "2".
			if _, err := runWorkload(t, after); err != nil {
				t.Fatalf("power cut at op %d, mode %v: rerunning the workload failed: %v", op, mode, err)
			}
			must(t, objstore.NewFolder(after, "/backups").Sweep(t.Context(), time.Now().Add(time.Hour)))
			for dir, want := range map[string]int{"/backups": 2, "/backups/chain": 2, "/backups/chain/pages": 1} {
				if names, _ := after.List(dir); len(names) != want {
					t.Fatalf("power cut at op %d, mode %v: %s contains %q after Sweep, want only the workload's files", op, mode, dir, names)
				}
			}
		}
		if err == nil {
			return
		}
	}
}

// TestFolder_IsDurableWhenAFailedPutIsRetried makes each file system operation of the workload fail
// in turn with a full disk, and repeats the Put that failed. The file must then survive a power
// cut, even if the first attempt had already given it its final name.
func TestFolder_IsDurableWhenAFailedPutIsRetried(t *testing.T) {
	counting := errorfs.New(memfs.New())
	_, err := runWorkload(t, counting)
	must(t, err)
	for op := range counting.OpCount() {
		disk := memfs.New()
		failing := errorfs.New(disk)
		failing.Fail(errorfs.Nth(op, vfs.ErrNoSpace))
		confirmed, err := runWorkload(t, failing)
		if err != nil && (fault.Of(err) != fault.Unavailable || !strings.Contains(err.Error(), "Free some space")) {
			t.Fatalf("disk full at op %d: got error %v, want an Unavailable error that advises freeing space", op, err)
		}
		if confirmed < len(workloadNames) {
			must(t, objstore.NewFolder(disk, "/backups").Put(t.Context(), workloadNames[confirmed], workloadContent, time.Time{}))
			confirmed++
		}
		for _, mode := range memfs.CrashModes() {
			wantWorkload(t, disk.AfterCrash(mode, uint64(op)), confirmed)
		}
	}
}

// TestFolder_SweepsOnlyItsOwnOldFiles checks that Sweep keeps the temporary file of another
// program, a file that has only the prefix of a temporary name, and a recent temporary file.
func TestFolder_SweepsOnlyItsOwnOldFiles(t *testing.T) {
	disk, now := memfs.New(), time.Now()
	must(t, disk.MkdirAll("/b"))
	kept := []string{"2020.ravendb-full-backup.in-progress", "rookery-1-x", objstore.TemporaryName(now)}
	for _, name := range append(kept, objstore.TemporaryName(now.Add(-2*time.Hour))) {
		must(t, vfs.WriteFileDurable(disk, "/b/"+name, nil))
	}
	must(t, objstore.NewFolder(disk, "/b").Sweep(t.Context(), now.Add(-time.Hour)))
	if names, _ := disk.List("/b"); !slices.Equal(names, kept) {
		t.Errorf("files after Sweep = %q, want %q", names, kept)
	}
}

func TestFolder_ReportsMissingPermission(t *testing.T) {
	disk := errorfs.New(memfs.New())
	disk.Fail(errorfs.From(0, fs.ErrPermission))
	_, err := runWorkload(t, disk)
	wantError[*objstore.RefusedError](t, err, "/backups", "Give the user")
}
