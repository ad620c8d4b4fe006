package api_test

import (
	"fmt"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"weak"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// blockingCommand is a write that fills a batch and blocks the writer until release is closed.
type blockingCommand struct{ started, release chan struct{} }

func (blockingCommand) SizeBytes() int { return 1 << 29 }

func (blockingCommand) Traits() database.Traits { return database.Ordinary }

func (c blockingCommand) Run(*storage.WriteTx, *bundle.Store) error {
	c.started <- struct{}{}
	<-c.release
	return nil
}

// fillBufferPool replaces the pooled response buffers with large ones.
func fillBufferPool() (buffers []weak.Pointer[byte]) {
	emptyBufferPool()
	for range 16 {
		buf := make([]byte, web.PooledBytesMax)
		buffers = append(buffers, weak.Make(&buf[0]))
		web.PutBuffer(&buf, buf)
	}
	return buffers
}

// emptyBufferPool relies on sync.Pool dropping its contents within two collections.
func emptyBufferPool() {
	runtime.GC()
	runtime.GC()
}

// The test is not parallel, because it inspects the process's pool of response buffers.
func TestAdmission_RefusesWritesWithoutEffect(t *testing.T) {
	n := apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), api.NewWithOneQueuedRequest)
	db, err := n.Server.ClusterTx().DatabaseAt(t.Context(), "db1", 0)
	if err != nil {
		t.Fatal(err)
	}
	block := blockingCommand{started: make(chan struct{}, 1), release: make(chan struct{})}
	release := sync.OnceFunc(func() { close(block.release) })
	defer release()
	go func() { _ = db.Do(t.Context(), block) }()
	<-block.started
	deletes := &database.Batch{Commands: slices.Repeat([]database.Command{&database.Delete{ID: "x"}}, 16<<10)}
	go func() { _ = db.Do(t.Context(), deletes) }()
	for db.WritesQueued() == 0 {
		runtime.Gosched()
	}
	if !db.Congested() {
		t.Fatal("a batch of many small commands does not congest the writer")
	}

	// 32 writes may always run, two wait for admission, and one is refused.
	const running, accepted = 32, 34
	statuses := make(chan int, accepted+1)
	var pooled []weak.Pointer[byte]
	for i := range accepted + 1 {
		if i == running {
			pooled = fillBufferPool()
		}
		queued := db.WritesQueued()
		go func() { statuses <- n.Do("PUT", fmt.Sprint(apitest.DocsPath, "?id=", i), `{}`).Status }()
		for i < running && db.WritesQueued() == queued {
			runtime.Gosched()
		}
	}
	if got := <-statuses; got != http.StatusTooManyRequests {
		t.Fatalf("first status = %d, want 429", got)
	}
	emptyBufferPool()
	if slices.ContainsFunc(pooled, func(buf weak.Pointer[byte]) bool { return buf.Value() != nil }) {
		t.Error("a request that waits for admission holds a pooled response buffer")
	}

	// The connection survives the refusal of a large body, and reads and diagnosis still work.
	conn, body := n.Dial(t), "{}"+strings.Repeat(" ", 300<<10)
	conn.Send(fmt.Sprintf("PUT %s?id=a HTTP/1.1\r\nHost: h\r\nContent-Length: %d\r\n\r\n%s", apitest.DocsPath, len(body), body))
	if got := conn.Want(http.StatusTooManyRequests, "PUT").Header.Get("Retry-After"); got != "1" {
		t.Errorf("Retry-After = %q, want 1", got)
	}
	conn.Send("GET " + apitest.DocsPath + "?id=a HTTP/1.1\r\nHost: h\r\n\r\n")
	conn.Want(http.StatusNotFound, "GET")
	n.Want(http.StatusOK, "GET", "/databases/db1/debug/queries/running", "")

	release()
	for range accepted {
		if got := <-statuses; got != http.StatusCreated {
			t.Errorf("status = %d, want 201", got)
		}
	}
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, float64(accepted), "CountOfDocuments")
	n.Server.Monitor().Sampler().SampleNow(t.Context())
	if got := n.Want(http.StatusOK, "GET", "/metrics", "").Body; !strings.Contains(got, "requests_refused_total 2\n") {
		t.Errorf("the metrics do not count 2 refusals:\n%s", got)
	}
}

func TestAdmission_ExemptsNodesProbesAndOperators(t *testing.T) {
	t.Parallel()
	exempt := []web.RequestClass{web.ClassCluster, web.ClassAdmin, web.ClassOther, web.ClassBulk}
	for _, rt := range api.RouteTable(apitest.Start(t).Handler) {
		if rt.Needs.Processor && (slices.Contains(exempt, rt.Class) || strings.Contains(rt.Path, "/debug/")) {
			t.Errorf("%s %s can be refused", rt.Method, rt.Path)
		}
	}
}
