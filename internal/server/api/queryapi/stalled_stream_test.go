package queryapi_test

import (
	"errors"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// A stream keeps its snapshot open while its client does not read, and as long as the snapshot is
// open, the journals of later writes stay on the disk. The route debug/txinfo lists the stream as a
// reader, and the server aborts the stream once those journals exceed Storage.MaxHeldBackInMb.
func TestStreams_AbortWhenRetainingTooMuchDisk(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), apitest.NewHandler, "--Storage.MaxHeldBackInMb=16")
	letters, rng := make([]byte, 1<<20), rand.New(rand.NewPCG(5, 6))
	putRandom := func(id string) { // new random letters each time, which barely compress
		t.Helper()
		for i := range letters {
			letters[i] = 'A' + byte(rng.IntN(26))
		}
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+id, `{"Text":"`+string(letters)+`"}`)
	}
	putRandom("big")
	const path = "/databases/db1/streams/docs"
	client := &stalledClient{header: http.Header{}, blocked: make(chan struct{}), expired: make(chan struct{})}
	panicValue := make(chan any, 1)
	go func() {
		defer func() { panicValue <- recover() }()
		n.Handler.ServeHTTP(client, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
	}()
	<-client.blocked
	const txInfoPath = "/databases/db1/debug/txinfo"
	for range 4 {
		putRandom("big")
	}
	resp := n.Want(http.StatusOK, "GET", txInfoPath, "")
	if request, _ := resp.Get(t, "Readers", 0, "Request").(string); !strings.HasPrefix(request, "GET "+path) {
		t.Errorf("the reader is listed as %q, want the stream request", request)
	}
	for _, jsonPath := range [][]any{{"Readers", 0, "HeldBytes"}, {"Environments", 0, "Transactions", 0, "HeldBytes"}} {
		if retained, _ := resp.Get(t, jsonPath...).(float64); retained < 2<<20 || retained > 8<<20 {
			t.Errorf("%v = %v after 4 MiB were written, want 2 to 8 MiB", jsonPath, retained)
		}
	}
	select {
	case <-client.expired:
		t.Fatal("the stream was aborted after 4 MiB of writes, want it open below the limit of 16 MiB")
	default:
	}
	for range 40 {
		putRandom("more")
	}
	select {
	case <-client.expired:
	default:
		t.Fatal("the stream is still open after 44 MiB of writes, want it aborted above the limit of 16 MiB")
	}
	if abortErr, _ := (<-panicValue).(error); !errors.Is(abortErr, http.ErrAbortHandler) {
		t.Errorf("the handler ended with %v, want ErrAbortHandler", abortErr)
	}
	if readers, _ := n.Want(http.StatusOK, "GET", txInfoPath, "").Get(t, "Readers").([]any); len(readers) > 0 {
		t.Errorf("readers after the abort = %v, want none", readers)
	}
	if logText := n.GetArchive("/admin/logs/download")["log.txt"]; !strings.Contains(logText, "Storage.MaxHeldBackInMb") {
		t.Errorf("log = %s, want a mention of Storage.MaxHeldBackInMb", logText)
	}
}
