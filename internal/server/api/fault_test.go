package api_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestFault_FailedJournalRejectsWritesButServesReads(t *testing.T) {
	t.Parallel()
	disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
	n := apitest.StartOn(t, disk)
	n.CloseMayFail = true
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{"DatabaseName":"db2"}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`)
	n.Want(http.StatusNoContent, "GET", "/databases/db1/healthcheck", "")
	disk.Fail(func(op errorfs.Op) error {
		if op.HasKind(errorfs.WriteAt) && strings.Contains(op.Name, "Databases/db1/journals") {
			return errors.New("input/output error")
		}
		return nil
	})
	wantUnrecoverableError := func(method, path, body string) {
		t.Helper()
		n.Want(http.StatusInternalServerError, method, path, body).WantError(t, "VoronUnrecoverableErrorException", "no more writes")
	}
	wantUnrecoverableError("PUT", apitest.DocsPath+"?id=a", `{"v":2}`)
	disk.Fail(nil) // The journal stays failed, because its contents are unknown.
	wantUnrecoverableError("PUT", apitest.DocsPath+"?id=a", `{"v":2}`)
	wantUnrecoverableError("DELETE", apitest.DocsPath+"?id=a", "")
	wantUnrecoverableError("POST", apitest.BulkDocsPath, `{"Commands":[{"Type":"PUT","Id":"b","Document":{}}]}`)
	wantUnrecoverableError("GET", "/databases/db1/hilo/next?tag=users", "")
	wantUnrecoverableError("GET", "/databases/db1/healthcheck", "")
	// Reads still work.
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").WantField(t, 1.0, "Results", 0, "v")
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=b", "")
	n.Want(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from @all_docs"}`).WantField(t, 1.0, "TotalResults")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, 1.0, "LastDatabaseEtag")
	// Other databases are not affected.
	n.Want(http.StatusCreated, "PUT", "/databases/db2/docs?id=a", `{}`)
	n.Want(http.StatusNoContent, "GET", "/databases/db2/healthcheck", "")
}

// The test fills the disk with documents until a write is refused, and then frees space by removing
// the disk's size limit (a limit of 0 means none). It does so twice; stored counts the writes that
// succeeded. After a refused write, a database reports itself as unhealthy for a while before it
// checks for space again, so the test advances the clock.
func TestFault_FullDiskRejectsWritesUntilSpaceIsFreed(t *testing.T) {
	t.Parallel()
	disk := memfs.New(memfs.WithoutCrashTracking())
	n := apitest.StartOn(t, disk)
	body := `{"s":"` + incompressibleText(100_000) + `"}`
	stored := 0
	for range 2 {
		disk.SetSizeBytesMax(disk.UsedBytes() + 2<<20)
		var resp apitest.Response
		for resp.Status = http.StatusCreated; resp.Status == http.StatusCreated && stored < 1000; stored++ {
			resp = n.Do("PUT", fmt.Sprint(apitest.DocsPath, "?id=doc/", stored), body)
		}
		stored--
		if resp.Status != http.StatusInternalServerError {
			t.Fatalf("PUT on a full disk returned %d %s, want 500", resp.Status, resp.Body)
		}
		resp.WantError(t, "DiskFullException", "disk full")
		n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=doc/0", "")
		n.Want(http.StatusNotFound, "GET", fmt.Sprint(apitest.DocsPath, "?id=doc/", stored), "")
		n.Want(http.StatusInternalServerError, "GET", "/databases/db1/healthcheck", "").WantError(t, "DiskFullException", "disk full")
		disk.SetSizeBytesMax(0)
		n.ClockOffset.Add(int64(time.Minute))
		// healthy again even before the next write
		n.Want(http.StatusNoContent, "GET", "/databases/db1/healthcheck", "")
		n.Want(http.StatusCreated, "PUT", fmt.Sprint(apitest.DocsPath, "?id=doc/", stored), body)
		stored++
	}
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, float64(stored), "CountOfDocuments")
	n.CheckStorage()
}

// incompressibleText returns n pseudo-random characters that need no escaping in a JSON string. A
// xorshift32 generator picks them from the 75 characters '0' to 'z', with '!' in place of the
// backslash.
func incompressibleText(n int) string {
	b := make([]byte, n)
	x := uint32(1)
	for i := range b {
		x ^= x << 13
		x ^= x >> 17
		x ^= x << 5
		b[i] = '0' + byte(x%75)
		if b[i] == '\\' {
			b[i] = '!'
		}
	}
	return string(b)
}
