package e2e_test

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// An idle server that has used its keys has neither the database key nor the master key anywhere in
// its memory. To know the database key, the test generates and stores it in advance; the first
// start of the server only creates the data directory for that.
func TestEncrypted_IdleServerHasNoKeyInMemory(t *testing.T) {
	dir := t.TempDir()
	stopServer(t, startServer(t, dir))
	key := mustRun(t, "", nil, "key", "generate")
	mustRun(t, key, nil, "key", "store", "Secret", "--DataDir="+dir)
	master, err := os.ReadFile(filepath.Join(dir, "master.key"))
	if err != nil {
		t.Fatal(err)
	}
	// Disable asynchronous preemption: a preemption signal that arrives while a key is being copied
	// would save registers, and thus key bytes, in the frame of the signal handler.
	t.Setenv("GODEBUG", "asyncpreemptoff=1")
	s := startServer(t, dir, encryptionArgs...)
	createEncryptedDatabase(t, s, "Secret")
	wantDocumentReadable(t, s, "Secret")
	// Send a request that uses no keys, to make sure that the previous transaction has ended.
	s.mustRequest(t, "GET", "/build/version", "")
	for name, text := range map[string]string{"database key": key, "master key": string(master)} {
		text = strings.TrimSpace(text)
		raw, err := base64.StdEncoding.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		for form, needle := range map[string]string{"raw": string(raw), "base64": text} {
			if found := findInMemory(t, s.PID(), needle); found != "" {
				t.Errorf("the %s (%s) is in the memory mapping %s", name, form, found)
			}
		}
	}
	if findInMemory(t, s.PID(), "DatabaseDoesNotExistException") == "" {
		t.Error("the scan misses a string that is known to be in memory")
	}
	stopServer(t, s)
}

// findInMemory returns the line of /proc/PID/maps for the first mapping of process pid that
// contains needle, or "" if there is none. It skips mappings that are unreadable or larger than 1
// GiB.
func findInMemory(t *testing.T, pid int, needle string) string {
	t.Helper()
	maps, err := os.Open(fmt.Sprintf("/proc/%d/maps", pid))
	if err != nil {
		t.Skipf("cannot inspect other processes: %v", err)
	}
	defer maps.Close()
	memory, err := os.Open(fmt.Sprintf("/proc/%d/mem", pid))
	if err != nil {
		t.Skipf("cannot inspect other processes: %v", err)
	}
	defer memory.Close()
	for lines := bufio.NewScanner(maps); lines.Scan(); {
		var from, to int64
		var perms string
		if n, _ := fmt.Sscanf(lines.Text(), "%x-%x %s", &from, &to, &perms); n != 3 || perms[0] != 'r' || to-from > 1<<30 {
			continue
		}
		region := make([]byte, to-from)
		if n, _ := memory.ReadAt(region, from); strings.Contains(string(region[:n]), needle) {
			return lines.Text()
		}
	}
	return ""
}
