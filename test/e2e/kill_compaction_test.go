package e2e_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// Killing a compaction at any point loses no data, and the next compaction succeeds. After each
// kill, the test also overwrites an existing document, which shows that the database accepts writes
// and leaves the number of documents unchanged.
func TestCompact_KilledLeavesDatabaseIntact(t *testing.T) {
	const seed, batches = 11, 40
	rng := rand.New(rand.NewPCG(seed, 0))
	dir := t.TempDir()
	s := startServer(t, dir)
	s.createDatabase(t, "Shop")
	for batch := range batches {
		s.mustRequest(t, "POST", "/databases/Shop/bulk_docs", newBatchBody(batch, rng))
	}
	want := s.mustRequest(t, "GET", "/databases/Shop/stats", "").documentCount(t)
	if code := s.Stop(t); code != 0 {
		t.Fatalf("exit code after an interrupt = %d, want 0", code)
	}
	stateCounts := map[string]int{}
	for range killLoops(t) {
		killCompaction(t, dir, time.Duration(rng.IntN(900))*time.Millisecond)
		stateCounts[compactionState(filepath.Join(dir, "Databases", "shop"))]++
		s = startServer(t, dir)
		if got := s.mustRequest(t, "GET", "/databases/Shop/stats", "").documentCount(t); got != want {
			t.Fatalf("%d documents after the killed compaction, want %d (seed %d; the kills so far left %v)", got, want, seed, stateCounts)
		}
		s.mustRequest(t, "PUT", "/databases/Shop/docs?id=users/0-0", `{"again":true}`)
		if code := s.Stop(t); code != 0 {
			t.Fatalf("exit code after an interrupt = %d, want 0", code)
		}
	}
	t.Logf("seed %d: kills left %v", seed, stateCounts)
	if code, out := runBinary(t, "compact", dir, "Shop"); code != 0 {
		t.Errorf("compact: exit code %d, want 0\n%s", code, out)
	}
	if code, out := runBinary(t, "check", dir); code != 0 {
		t.Errorf("check: exit code %d, want 0\n%s", code, out)
	}
}

// newBatchBody returns a batch request with 100 poorly compressible documents of about 2 KiB each.
func newBatchBody(batch int, rng *rand.Rand) string {
	var commands []string
	for i := range 100 {
		pad := make([]byte, 2000)
		for j := range pad {
			pad[j] = byte('a' + rng.IntN(26))
		}
		commands = append(commands, fmt.Sprintf(`{"Type":"PUT","Id":"users/%d-%d","Document":{"pad":"%s"}}`, batch, i, pad))
	}
	return `{"Commands":[` + strings.Join(commands, ",") + `]}`
}

// killCompaction starts to compact the database Shop, and kills the process after the given delay,
// unless it has finished by then.
func killCompaction(t *testing.T, dir string, delay time.Duration) {
	t.Helper()
	cmd := binaryCommand(t, "compact", dir, "Shop")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	timer := time.AfterFunc(delay, func() { _ = cmd.Process.Kill() })
	defer timer.Stop()
	_ = cmd.Wait()
}

// compactionState describes what a killed compaction left in the database's directory, for the
// test's log. A compaction first copies the database into the subdirectory "compact", and then
// creates the marker file "swap" while it replaces the old files with the copy.
func compactionState(dir string) string {
	exists := func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	}
	switch {
	case exists("swap"):
		return "the swap marker"
	case exists("compact"):
		return "a partial copy"
	}
	return "nothing"
}

// documentCount returns the number of documents in a statistics response.
func (r httpResponse) documentCount(t *testing.T) (n int64) {
	t.Helper()
	var stats struct{ CountOfDocuments int64 }
	r.decode(t, &stats)
	return stats.CountOfDocuments
}
