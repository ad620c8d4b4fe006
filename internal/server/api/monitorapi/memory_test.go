package monitorapi_test

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/config"
)

// The node has no server.Options.Machine, so it uses the memory profile of a large machine, which
// limits a group commit to 16 MiB (Profile.Batch). It does not monitor memory either, so Severity
// never changes.
func TestMemoryStats_ReportBreakdown(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	resp := n.Want(http.StatusOK, "GET", "/admin/debug/memory/stats", "")
	resp.WantField(t, "normal", "Severity")
	resp.WantField(t, "HeapInUse", "Parts", 0, "Name")
	resp.WantField(t, true, "Parts", 0, "InMemory")
	resp.WantField(t, "db1", "Databases", 0, "Name")
	resp.WantField(t, false, "AddressSpace", "Warning")
	if heap, _ := resp.Get(t, "Parts", 0, "Bytes").(float64); heap < 1 {
		t.Errorf("HeapInUse = %v, want more than 0", heap)
	}
	parts, _ := resp.Get(t, "Parts").([]any)
	sum := 0.0
	for _, p := range parts {
		if part, _ := p.(map[string]any); part["InMemory"] == true {
			bytes, _ := part["Bytes"].(float64)
			sum += bytes
		}
	}
	untouched, _ := resp.Get(t, "Untouched").(float64)
	if explained, _ := resp.Get(t, "Explained").(float64); explained != sum-untouched || len(parts) != 10 {
		t.Errorf("%d parts with %v bytes in memory, Explained = %v; want 10 parts, and Explained to be their sum minus Untouched", len(parts), sum, explained)
	}
	if batch, _ := resp.Get(t, "Profile", "Batch").(float64); batch != 16<<20 {
		t.Errorf("Profile.Batch = %v, want 16 MiB", batch)
	}
	if list, ok := resp.Get(t, "Changes").([]any); !ok || len(list) != 0 {
		t.Errorf("Changes = %v, want an empty array", list)
	}
}

func TestStatsHistory_ReportsProcessSamples(t *testing.T) {
	t.Parallel()
	cfg, _, err := config.Parse([]string{"--DataDir=data"}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	machine := memory.Detect(os.DirFS("/"))
	n := apitest.StartWithOptions(t, apitest.NewHandler, server.Options{Config: cfg, FS: memfs.New(memfs.WithoutCrashTracking()), Machine: &machine})
	n.Server.Monitor().Sampler().SampleNow(t.Context())
	resp := n.Want(http.StatusOK, "GET", "/admin/stats/history", "")
	// CPU usage is relative to the previous sample, and there is none
	resp.WantField(t, nil, "Results", 0, "Process")
	heap, _ := resp.Get(t, "Results", 0, "Heap").(float64)
	goroutines, _ := resp.Get(t, "Results", 0, "Goroutines").(float64)
	if heap < 1<<16 || goroutines < 2 {
		t.Errorf("first sample = %s, want a heap of at least 64 KiB and at least 2 goroutines", resp.Body)
	}
}

func TestMemoryStats_NameHolders(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, name := range []string{"index A", "index B", "index B"} {
		account := n.Server.Memory().Open(memory.Holder{Kind: memory.Job, Database: "other", Name: name})
		defer account.Close()
		account.ForceGrow(100e6)
	}
	resp := n.Want(http.StatusOK, "GET", "/admin/debug/memory/stats", "")
	resp.WantField(t, "index B", "Budget", "Holders", 0, "Name")
	resp.WantField(t, 2.0, "Budget", "Holders", 0, "Count")
	resp.WantField(t, 200e6, "Budget", "Holders", 0, "Held")

	n.Server.Monitor().Sampler().SampleNow(t.Context())
	body := n.Want(http.StatusOK, "GET", "/metrics", "").Body
	for _, want := range []string{`memory_held_bytes{kind="job"} 3`, `memory_database_held_bytes{database="other"} 3`} {
		if !strings.Contains(body, want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
}
