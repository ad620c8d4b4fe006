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

// While a client does not read, its snapshot keeps later writes in the journals. The reader is
// listed in the transaction info, and its stream is aborted once it retains too much.
func TestStreams_EndWhenTheyHoldBackTheDisk(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.StartWith(t, memfs.New(memfs.WithoutCrashes()), apitest.NewHandler, "--Storage.MaxHeldBackInMb=16")
	letters, chance := make([]byte, 1<<20), rand.New(rand.NewPCG(5, 6))
	store := func(id string) { // new random letters each time, which barely compress
		t.Helper()
		for i := range letters {
			letters[i] = 'A' + byte(chance.IntN(26))
		}
		n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+id, `{"Text":"`+string(letters)+`"}`)
	}
	store("big")
	const path = "/databases/db1/streams/docs"
	client := &stuckClient{header: http.Header{}, waits: make(chan struct{}), over: make(chan struct{})}
	ended := make(chan any, 1)
	go func() {
		defer func() { ended <- recover() }()
		n.Handler.ServeHTTP(client, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
	}()
	<-client.waits
	const info = "/databases/db1/debug/txinfo"
	for range 4 {
		store("big")
	}
	told := n.Want(http.StatusOK, "GET", info, "")
	if request, _ := told.Get(t, "Readers", 0, "Request").(string); !strings.HasPrefix(request, "GET "+path) {
		t.Errorf("the reader is listed as %q", request)
	}
	for _, place := range [][]any{{"Readers", 0, "HeldBytes"}, {"Environments", 0, "Transactions", 0, "HeldBytes"}} {
		if held, _ := told.Get(t, place...).(float64); held < 2<<20 || held > 8<<20 {
			t.Errorf("%v is %v after 4 MiB were written", place, held)
		}
	}
	select {
	case <-client.over:
		t.Fatal("the stream was aborted too soon")
	default:
	}
	for range 40 {
		store("more")
	}
	select {
	case <-client.over:
	default:
		t.Fatal("the stream was not aborted")
	}
	if how, _ := (<-ended).(error); !errors.Is(how, http.ErrAbortHandler) {
		t.Errorf("the handler ended with %v, want ErrAbortHandler", how)
	}
	if left, _ := n.Want(http.StatusOK, "GET", info, "").Get(t, "Readers").([]any); len(left) > 0 {
		t.Errorf("still listed: %v", left)
	}
	if said := n.GetArchive("/admin/logs/download")["log.txt"]; !strings.Contains(said, "Storage.MaxHeldBackInMb") {
		t.Errorf("the log does not say why: %s", said)
	}
}
