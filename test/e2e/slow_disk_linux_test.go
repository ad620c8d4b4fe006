package e2e_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

const (
	throttledBytesPerSecond = 8 << 10 // the write rate of the slow disk
	// stallingBytes is the size requested from randomText for the stalling document. randomText
	// caps it at fillPayloadMax, which still takes many seconds to write at that rate.
	stallingBytes  = 1 << 20
	warningTimeout = 20 * time.Second // far longer than it takes to report a slow disk
	cachedReads    = 200              // documents that are read repeatedly
)

// throttle is a blkio cgroup that limits the write rate to one disk.
type throttle struct{ dir, device string }

// newThrottle creates an empty cgroup that limits writes to the disk of dir to
// throttledBytesPerSecond. It skips the test if that is not permitted.
func newThrottle(t *testing.T, dir string) throttle {
	t.Helper()
	var stat syscall.Stat_t
	if err := syscall.Stat(dir, &stat); err != nil {
		t.Fatal(err)
	}
	device := uint64(stat.Dev) //nolint:unconvert // the width differs between architectures
	cgroup := throttle{
		dir:    filepath.Join("/sys/fs/cgroup/blkio", "rookery-e2e-"+strconv.Itoa(os.Getpid())),
		device: fmt.Sprintf("%d:%d", unix.Major(device), unix.Minor(device)),
	}
	if err := os.Mkdir(cgroup.dir, 0o755); err != nil {
		t.Skipf("cannot create a cgroup: %v", err)
	}
	t.Cleanup(func() {
		if err := os.Remove(cgroup.dir); err != nil {
			t.Errorf("remove the cgroup: %v", err)
		}
	})
	if err := cgroup.setWriteRate(throttledBytesPerSecond); err != nil {
		t.Skipf("cannot throttle disk %s: %v", cgroup.device, err)
	}
	return cgroup
}

// setWriteRate limits the rate at which the cgroup may write to the disk; 0 means no limit.
func (g throttle) setWriteRate(bytesPerSecond int) error {
	return os.WriteFile(filepath.Join(g.dir, "blkio.throttle.write_bps_device"), fmt.Appendf(nil, "%s %d", g.device, bytesPerSecond), 0)
}

// add moves a process into the group.
func (g throttle) add(pid int) error {
	return os.WriteFile(filepath.Join(g.dir, "cgroup.procs"), []byte(strconv.Itoa(pid)), 0)
}

// While a write is stalled on the disk, the server still serves reads from memory. It reports the
// slow disk in the log and as a performance hint, before the write has finished. The write is
// durable once it is acknowledged.
func TestServer_ServesReadsAndWarnsOnSlowDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the real binary")
	}
	dir := t.TempDir()
	cgroup := newThrottle(t, dir)
	s := startServer(t, dir, "--Logs.Mode=Operations")
	s.createDatabase(t, "Peak")
	s.putBatch(t, 0, 0, cachedReads)
	normalLatency := measure(func() { s.putValue(t, "before", "x") })
	if err := cgroup.add(s.PID()); err != nil {
		t.Skipf("cannot move a process into the cgroup: %v", err)
	}

	removeLimit := func() { _ = cgroup.setWriteRate(0) }
	defer removeLimit() // also if the test fails, because a process that is blocked on the disk cannot be killed
	stallStart := time.Now()
	text := randomText(rand.New(rand.NewPCG(5, 0)), stallingBytes)
	writeDone := make(chan time.Duration, 1)
	go func() { writeDone <- measure(func() { s.putValue(t, "stalling", text) }) }()
	readLatencies, loggedAfter, hintedAfter := s.readWhileSlow(t, stallStart, writeDone)
	removeLimit()
	took := <-writeDone
	if len(readLatencies) == 0 || loggedAfter == 0 || hintedAfter == 0 {
		t.Fatalf("%d reads while the disk was slow, which was reported after %v in the log and after %v as a hint (0s means never); want at least one read and both reports\n%s", len(readLatencies), loggedAfter, hintedAfter, tail(s.Log()))
	}
	slices.Sort(readLatencies)
	t.Logf("writes: %v before, %v on the slow disk; %d cached reads meanwhile, p50 %v, p99 %v; reported after %v in the log, %v as a hint",
		normalLatency, took, len(readLatencies), readLatencies[len(readLatencies)/2], readLatencies[len(readLatencies)*99/100], loggedAfter, hintedAfter)
	s.Kill()
	s = startServer(t, dir)
	if got, _ := loadValueFrom(t, s, "Peak", "stalling"); got != text {
		t.Errorf("the document written on the slow disk differs after a restart: got %d bytes, want %d", len(got), len(text))
	}
}

// putValue stores a document with value in its field V in the database "Peak".
func (s *server) putValue(t *testing.T, id, value string) {
	t.Helper()
	resp, err := s.request(t.Context(), "PUT", "/databases/Peak/docs?id="+id, fmt.Sprintf(`{"V":%q}`, value))
	if err != nil || resp.status != 201 {
		t.Errorf("PUT %s: error %v, status %d, want 201: %.300s", id, err, resp.status, resp.body)
	}
}

// readWhileSlow reads documents until the server has reported the slow disk both in the log and as
// a performance hint, or until warningTimeout. It returns the read latencies, and the time from
// stallStart until each report, which is 0 if there was no report. It fails the test if the stalled
// write finishes first, as signaled on writeDone.
func (s *server) readWhileSlow(t *testing.T, stallStart time.Time, writeDone chan time.Duration) (readLatencies []time.Duration, loggedAfter, hintedAfter time.Duration) {
	t.Helper()
	for i := 0; (loggedAfter == 0 || hintedAfter == 0) && time.Since(stallStart) < warningTimeout; i++ {
		readLatencies = append(readLatencies, measure(func() {
			s.mustRequest(t, "GET", fmt.Sprintf("/databases/Peak/docs?id=small/0-0-%d", i%cachedReads), "")
		}))
		if loggedAfter == 0 && strings.Contains(s.Log(), "disk operation is stalled") {
			loggedAfter = time.Since(stallStart)
		}
		hints := s.mustRequest(t, "GET", "/databases/Peak/debug/performance-hints", "")
		if hintedAfter == 0 && strings.Contains(string(hints.body), `"SlowIO"`) {
			hintedAfter = time.Since(stallStart)
		}
		if len(writeDone) > 0 {
			t.Error("the write finished before the server reported the slow disk")
			return readLatencies, loggedAfter, hintedAfter
		}
	}
	return readLatencies, loggedAfter, hintedAfter
}

// measure returns how long fn takes.
func measure(fn func()) time.Duration {
	start := time.Now()
	fn()
	return time.Since(start).Round(10 * time.Microsecond)
}
