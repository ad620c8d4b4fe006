package e2e_test

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// memoryStats is the part of the memory statistics that the tests use. Sizes are in bytes.
type memoryStats struct {
	// Resident is all memory of the process that is in RAM, and Anonymous is the part that no file
	// backs. Explained is the sum of the parts that the server can account for, which should be
	// close to Resident.
	Resident, Explained, Anonymous int64
	// TimesGivenBack counts how often the server has released memory to the system.
	TimesGivenBack int
	Limit          struct {
		Bytes  int64
		Source string
	}
	// Profile holds storage thresholds that the server derives from its memory limit.
	Profile   struct{ FlushAbove, MaxUnflushed int64 }
	DataFiles []struct{ Path string }
}

func (s *server) memoryStats(t *testing.T) memoryStats {
	t.Helper()
	var stats memoryStats
	s.mustRequest(t, "GET", "/admin/debug/memory/stats", "").decode(t, &stats)
	return stats
}

// putLarge writes documents of 4 MiB to the database "Peak" from several clients at once, the given
// number from each client. It returns the peak anonymous memory during the writes, in bytes.
func (s *server) putLarge(t *testing.T, clients, documents int) (peak int64) {
	t.Helper()
	text := strings.Repeat("x", 4<<20)
	var writers sync.WaitGroup
	for c := range clients {
		writers.Go(func() {
			for i := range documents {
				resp, err := s.request(t.Context(), "PUT", fmt.Sprintf("/databases/Peak/docs?id=large/%d-%d", c, i), `{"Text":"`+text+`"}`)
				if err != nil || resp.status != 201 {
					t.Errorf("PUT: error %v, status %d, want 201: %.200s", err, resp.status, resp.body)
					return
				}
			}
		})
	}
	done := make(chan struct{})
	go func() { writers.Wait(); close(done) }()
	for {
		peak = max(peak, s.memoryStats(t).Anonymous)
		select {
		case <-done:
			return peak
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// The server returns memory to the system soon after a peak: within a minute with the default idle
// time of 15 seconds, which this test lowers to one second. The statistics account for the memory
// that remains.
func TestServer_ReleasesMemoryAfterPeak(t *testing.T) {
	s := startServer(t, t.TempDir(), "--Memory.GiveBackAfterIdleInSec=1")
	if s.memoryStats(t).Resident == 0 {
		t.Skip("this system does not report the memory of a process")
	}
	s.createDatabase(t, "Peak")
	before := s.memoryStats(t)
	peak := s.putLarge(t, 12, 4)
	if peak < before.Anonymous+64<<20 {
		t.Fatalf("anonymous memory was %d bytes at the peak and %d before, want a rise of at least 64 MiB for a meaningful test", peak, before.Anonymous)
	}
	var after memoryStats
	for deadline := time.Now().Add(45 * time.Second); time.Now().Before(deadline); time.Sleep(time.Second) {
		if after = s.memoryStats(t); after.Anonymous < before.Anonymous+24<<20 && after.TimesGivenBack > 0 {
			break
		}
	}
	if after.Anonymous >= before.Anonymous+24<<20 || after.TimesGivenBack == 0 {
		t.Errorf("anonymous memory: %d before, %d at the peak, %d after it, released %d times; want it back within 24 MiB of the start",
			before.Anonymous, peak, after.Anonymous, after.TimesGivenBack)
	}
	if difference := after.Explained - after.Resident; difference > after.Resident/10 || difference < -after.Resident/10 {
		t.Errorf("the statistics account for %d of %d resident bytes, want them within a tenth", after.Explained, after.Resident)
	}
	if len(after.DataFiles) == 0 {
		t.Error("the memory statistics list no mapped data file, want at least one")
	}
	t.Logf("anonymous: %d before, %d at the peak, %d after; resident %d, explained %d",
		before.Anonymous, peak, after.Anonymous, after.Resident, after.Explained)
}

func TestServer_DerivesFlushThresholdsFromMemoryLimit(t *testing.T) {
	s := startServer(t, t.TempDir(), "--Memory.LimitInMb=128")
	got := s.memoryStats(t)
	if got.Limit.Bytes != 128<<20 || got.Limit.Source != "setting" || got.Profile.FlushAbove != 4<<20 || got.Profile.MaxUnflushed != 32<<20 {
		t.Errorf("memory statistics = %+v, want a limit of 128 MiB from the setting, FlushAbove 4 MiB and MaxUnflushed 32 MiB", got)
	}
}

// smallMemoryBytes returns the memory limit for the low-memory tests: ROOKERY_SMALL_MIB, or 256
// MiB.
func smallMemoryBytes(t *testing.T) int64 {
	t.Helper()
	text := os.Getenv("ROOKERY_SMALL_MIB")
	if text == "" {
		return 256 << 20
	}
	mib, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return mib << 20
}

// A server with a low memory limit stays within it while several clients write batches of small
// documents, write large documents and read large responses. It also keeps all acknowledged writes.
// "make small" runs this test with a configurable limit.
func TestServer_WorksWithinLittleMemory(t *testing.T) {
	limit := smallMemoryBytes(t)
	dir := t.TempDir()
	arg := fmt.Sprintf("--Memory.LimitInMb=%d", limit>>20)
	s := startServer(t, dir, arg)
	s.createDatabase(t, "Peak")
	const clients, batches, batchDocs = 4, 20, 200
	var writers sync.WaitGroup
	for c := range clients {
		writers.Go(func() {
			for b := range batches {
				s.putBatch(t, c, b, batchDocs)
			}
		})
	}
	writers.Wait()
	peak := s.putLarge(t, 2, 8)
	s.mustRequest(t, "GET", "/databases/Peak/docs?pageSize=1000", "")
	if stats := s.memoryStats(t); stats.Resident > 0 && max(peak, stats.Anonymous) > limit {
		t.Errorf("anonymous memory was %d bytes at the peak and is %d now, want at most %d", peak, stats.Anonymous, limit)
	}
	t.Logf("%d MiB of anonymous memory at the peak while writing large documents; the limit is %d MiB", peak>>20, limit>>20)
	s.Kill()
	s = startServer(t, dir, arg)
	var stats struct{ CountOfDocuments int }
	s.mustRequest(t, "GET", "/databases/Peak/stats", "").decode(t, &stats)
	if want := clients*batches*batchDocs + 2*8; stats.CountOfDocuments != want {
		t.Errorf("%d documents after a kill, want %d", stats.CountOfDocuments, want)
	}
}

// putBatch writes count documents of about 1 KB to the database "Peak" in one request. Their IDs
// are small/<client>-<batch>-<i>, so calls with a different client or batch write different
// documents.
func (s *server) putBatch(t *testing.T, client, batch, count int) {
	t.Helper()
	var body strings.Builder
	body.WriteString(`{"Commands":[`)
	for i := range count {
		if i > 0 {
			body.WriteString(",")
		}
		fmt.Fprintf(&body, `{"Type":"PUT","Id":"small/%d-%d-%d","Document":{"Text":%q,"@metadata":{"@collection":"Small"}}}`,
			client, batch, i, strings.Repeat("y", 1000))
	}
	body.WriteString("]}")
	resp, err := s.request(t.Context(), "POST", "/databases/Peak/bulk_docs", body.String())
	if err != nil || resp.status != 201 {
		t.Errorf("bulk_docs: error %v, status %d, want 201: %.300s", err, resp.status, resp.body)
	}
}
