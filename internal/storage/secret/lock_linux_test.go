package secret_test

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"unsafe"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"golang.org/x/sys/unix"
)

// mappingFlags returns the kernel's two-letter flags of the mapping that contains b. Among them,
// "dd" means excluded from core dumps, and "lo" means locked in memory.
func mappingFlags(t *testing.T, b []byte) string {
	t.Helper()
	flags := flagsAtAddress(t, uintptr(unsafe.Pointer(unsafe.SliceData(b))))
	if flags == "" {
		t.Fatal("the memory is in no mapping")
	}
	return flags
}

// flagsAtAddress returns the kernel's flags of the mapping that contains address, or "" if the
// address is not mapped. Every flag in the result has a space on both sides, so that callers can
// search for " dd ".
func flagsAtAddress(t *testing.T, address uintptr) string {
	t.Helper()
	maps, err := os.Open("/proc/self/smaps")
	if err != nil {
		t.Skipf("cannot read the process's mappings: %v", err)
	}
	defer maps.Close()
	inside := false
	for lines := bufio.NewScanner(maps); lines.Scan(); {
		var from, to uintptr
		if n, _ := fmt.Sscanf(lines.Text(), "%x-%x ", &from, &to); n == 2 {
			inside = from <= address && address < to
		}
		if flags, ok := strings.CutPrefix(lines.Text(), "VmFlags:"); ok && inside {
			return flags + " "
		}
	}
	return ""
}

func TestMemory_IsLockedAndExcludedFromCoreDumps(t *testing.T) {
	tiertest.SkipUnderEmulator(t)
	a, s := newArena(t), newSealed(t)
	b := mustAlloc(t, a, frameBytes)
	defer a.Free(b)
	key, _ := s.Memory()
	for name, memory := range map[string][]byte{"frame": b, "key": key} {
		flags := mappingFlags(t, memory)
		if !strings.Contains(flags, " dd ") {
			t.Errorf("%s: would be in a core dump:%s", name, flags)
		}
		if got, want := strings.Contains(flags, " lo "), s.Locked() && a.Stats().LockedBytes > 0; got != want {
			t.Errorf("%s: the kernel reports locked=%v, the package reports %v:%s", name, got, want, flags)
		}
	}
}

// A key is wiped even if its owner forgets to call Destroy, or cannot know when its last user is
// done. The test takes the key's memory as released once no mapping with the flag "dd" contains its
// address, because the process may reuse the address for an ordinary mapping.
func TestSealed_IsDestroyedWhenUnreachable(t *testing.T) {
	address := func() uintptr {
		s, err := secret.Seal(newKey(), fixedPad(), secret.Options{})
		if err != nil {
			t.Fatal(err)
		}
		memory, _ := s.Memory()
		return uintptr(unsafe.Pointer(unsafe.SliceData(memory)))
	}()
	for range 1000 { // cleanups run asynchronously, so this can take several GC cycles
		runtime.GC()
		if !strings.Contains(flagsAtAddress(t, address), " dd ") {
			return
		}
	}
	t.Error("the memory of the unreachable key is still mapped")
}

// TestMemory_WithLowLockLimit runs each of the TestChild tests below in a process that may lock
// little or no memory.
func TestMemory_WithLowLockLimit(t *testing.T) {
	tiertest.SkipUnderEmulator(t)
	for _, name := range []string{"TestChild_WorksWithoutLocking", "TestChild_FailsWithMustLock", "TestChild_LeavesHeadroomForKeys"} {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+name+"$", "-test.v")
		child.Env = append(os.Environ(), "ROOKERY_TEST_LOCK=little")
		out, err := child.CombinedOutput()
		if err != nil || !strings.Contains(string(out), "--- PASS: "+name) {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}

// limitLockedMemory skips the test unless it runs in a child process of
// TestMemory_WithLowLockLimit. In such a process, it limits the memory that may be locked, and
// drops the capability that lets root ignore the limit. Capabilities are per thread, so it locks
// the test to its thread.
func limitLockedMemory(t *testing.T, bytes uint64) {
	t.Helper()
	if os.Getenv("ROOKERY_TEST_LOCK") != "little" {
		t.Skip("runs in a child process")
	}
	runtime.LockOSThread()
	if err := unix.Setrlimit(unix.RLIMIT_MEMLOCK, &unix.Rlimit{Cur: bytes, Max: bytes}); err != nil {
		t.Fatal(err)
	}
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var capabilities [2]unix.CapUserData
	if err := unix.Capget(&header, &capabilities[0]); err != nil {
		t.Fatal(err)
	}
	capabilities[unix.CAP_IPC_LOCK/32].Effective &^= 1 << (unix.CAP_IPC_LOCK % 32)
	if err := unix.Capset(&header, &capabilities[0]); err != nil {
		t.Fatal(err)
	}
}

// If no memory may be locked, an arena still obtains its chunk, with no locked bytes and one lock
// failure, and a key still works.
func TestChild_WorksWithoutLocking(t *testing.T) {
	limitLockedMemory(t, 0)
	a, s := newArena(t), newSealed(t)
	b := mustAlloc(t, a, frameBytes)
	defer a.Free(b)
	if got := a.Stats(); got.LockedBytes != 0 || got.LockFailures != 1 || got.Bytes != secret.ChunkBytes {
		t.Errorf("Stats() = %+v, want Bytes %d, LockedBytes 0 and LockFailures 1", got, secret.ChunkBytes)
	}
	if *s.Open() != *newKey() || s.Locked() {
		t.Errorf("Locked() = %v, want an intact key that is not locked", s.Locked())
	}
	s.Close()
}

// If no memory may be locked, Alloc and Seal fail with an error that says what to do. The arena
// keeps no memory and counts one lock failure.
func TestChild_FailsWithMustLock(t *testing.T) {
	limitLockedMemory(t, 0)
	a := secret.NewArena(secret.Options{MustLock: true})
	defer a.Close()
	_, allocErr := a.Alloc(frameBytes)
	key := newKey()
	_, sealErr := secret.Seal(key, fixedPad(), secret.Options{MustLock: true})
	for _, err := range []error{allocErr, sealErr} {
		var lockErr *secret.LockError
		if !errors.As(err, &lockErr) || fault.Of(err) != fault.Unavailable || lockErr.Bytes == 0 {
			t.Fatalf("got %v, want *LockError", err)
		}
		for _, hint := range []string{"ulimit -l", "LimitMEMLOCK", "Security.DoNotConsiderMemoryLockFailureAsCatastrophicError"} {
			if !strings.Contains(err.Error(), hint) {
				t.Errorf("%v: does not mention %s", err, hint)
			}
		}
	}
	if got := a.Stats(); got != (secret.Stats{LockFailures: 1}) {
		t.Errorf("Stats() = %+v, want LockFailures 1 and all else zero", got)
	}
	if *key != [secret.KeyBytes]byte{} {
		t.Errorf("source key = %x after Seal failed, want zeros", *key)
	}
}

// Decrypted pages never use up the locked memory quota, so that another database's key can still be
// locked. Of the four chunks, only the first stays locked, and the other three count as lock
// failures. After that, 60 keys must still be locked; the arena's headroom is sized for 64.
func TestChild_LeavesHeadroomForKeys(t *testing.T) {
	limitLockedMemory(t, 2*secret.ChunkBytes+100<<10) // two chunks would fit, but leave too little headroom
	a := newArena(t)
	for range 4 {
		defer a.Free(mustAlloc(t, a, secret.ChunkBytes))
	}
	if got := a.Stats(); got.Bytes != 4*secret.ChunkBytes || got.LockedBytes != secret.ChunkBytes || got.LockFailures != 3 {
		t.Errorf("Stats() = %+v, want Bytes %d, LockedBytes %d and LockFailures 3", got, 4*secret.ChunkBytes, secret.ChunkBytes)
	}
	for range 60 {
		s, err := secret.Seal(newKey(), fixedPad(), secret.Options{MustLock: true})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Destroy()
	}
}
