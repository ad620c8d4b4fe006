//go:build unix

package keyring_test

import (
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
)

// The program that supplies the master key is a shell script that waits for a child process. When
// the script times out, the child is killed too.
func TestProgram_IsStoppedWithItsChildren(t *testing.T) {
	dir := t.TempDir()
	script := "#!/bin/sh\nsleep 600 &\necho $! > " + dir + "/child\nwait\n"
	if err := os.WriteFile(dir+"/keeper", []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	opts := fileOptions(newDisk(t))
	opts.Master = keyring.MasterSource{Program: dir + "/keeper", Timeout: 500 * time.Millisecond}
	wantReason(t, openKeyring(t, opts).EnsureMasterKey(t.Context()), keyring.TimedOut, fault.Unavailable)
	text, err := os.ReadFile(dir + "/child")
	if err != nil {
		t.Skipf("the script timed out before it started its child: %v", err)
	}
	child, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	deadline := time.After(10 * time.Second) // killing a process takes a moment
	for ticker := time.NewTicker(5 * time.Millisecond); !isDead(child); {
		select {
		case <-ticker.C:
		case <-deadline:
			t.Fatalf("child process %d is still running after the timeout", child)
		}
	}
}

// isDead reports whether the process has exited, even if its parent has not reaped it yet. In
// /proc/PID/stat, such a process has the state Z (zombie) or X (dead).
func isDead(pid int) bool {
	if syscall.Kill(pid, 0) != nil {
		return true
	}
	stat, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return false // the process has just disappeared, or the system has no /proc
	}
	_, rest, _ := strings.Cut(string(stat), ") ")
	return strings.HasPrefix(rest, "Z") || strings.HasPrefix(rest, "X")
}
