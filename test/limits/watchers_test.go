package limits

import (
	"bytes"
	"context"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/base/ctxsync"
)

const watcherCount = 5000

func startWatchedNode(t *testing.T) *node {
	t.Helper()
	n := newNode(t, *binaryFlag)
	n.settings = []string{fmt.Sprint("--Http.MaxWebSockets=", watcherCount)}
	n.start()
	for _, name := range []string{probeDatabase, "watched"} {
		n.must(t, "", "PUT /admin/databases?name="+name, `{"DatabaseName":"`+name+`"}`)
	}
	return n
}

// Idle watchers take memory that no account holds. However much they leave, the largest batches are
// served or refused.
func TestWatchers_LeaveLessForBatches(t *testing.T) {
	// The sizes are the largest that an empty node with 512 MiB accepts.
	bodyMiB := map[string]int{"batch of deletes": 63, "batch for the cluster": 50}
	for _, c := range writeCases() {
		if bodyMiB[c.name] == 0 {
			continue
		}
		c.database = "watched"
		for count := 0; count <= 4000; count += 1000 {
			t.Run(fmt.Sprint(c.name, " ", count), func(t *testing.T) {
				n := startWatchedNode(t)
				for range count {
					n.watch(t)
				}
				c.mayBeRefused = count > 0
				n.runRound(t, &c, 1, c.body(bodyMiB[c.name]<<20))
			})
		}
	}
}

// One commit gives every watcher much to read. None is disconnected, and small requests are served meanwhile.
func TestWatchers_LargeCommit(t *testing.T) {
	n := startWatchedNode(t)
	var watchers []<-chan error
	for range 1000 {
		watchers = append(watchers, n.watch(t))
	}
	// The notifications fit into the memory that the watchers of a node with 512 MiB share.
	put := `{"Type":"PUT","Id":"` + strings.Repeat("a", 480) + `/","Document":{}},`
	body := `{"Commands":[` + strings.Repeat(put, 900) + `{"Type":"PUT","Id":"first","Document":{}}]}`
	disconnected := 0
	o := n.observe(func() {
		n.must(t, "", "POST /databases/watched/bulk_docs", body)
		for _, received := range watchers {
			if <-received != nil {
				disconnected++
			}
		}
	})
	t.Logf("%d MiB, slowest probe %v", o.peakBytes>>20, o.slowestProbe)
	if disconnected > 0 || o.probeErr != nil || o.slowestProbe > probeTimeMax {
		t.Errorf("%d watchers were disconnected; the slowest probe took %v; probe error: %v", disconnected, o.slowestProbe, o.probeErr)
	}
}

// Watchers stay idle, then all receive a change, and then stop reading during many writes.
func TestWatchers(t *testing.T) {
	n := startWatchedNode(t)
	phase := func(name string, work func()) {
		o := n.observe(work)
		t.Logf("%s: %d MiB, slowest probe %v", name, o.peakBytes>>20, o.slowestProbe)
		if o.probeErr != nil {
			t.Fatal(o.probeErr)
		}
	}
	var watchers []<-chan error
	phase("idle", func() {
		for range watcherCount {
			watchers = append(watchers, n.watch(t))
		}
	})
	phase("one change", func() {
		n.must(t, "", "PUT /databases/watched/docs?id=first", "{}")
		for _, received := range watchers {
			if err := <-received; err != nil {
				t.Fatal(err)
			}
		}
	})
	phase("stalled", func() {
		put := `{"Type":"PUT","Id":"users/","Document":{}}`
		for range 500 {
			n.must(t, "", "POST /databases/watched/bulk_docs", `{"Commands":[`+strings.Repeat(put+",", 19)+put+`]}`)
		}
	})
}

// watch connects a watcher, which reads until the document "first" changes, and then sends its result.
// A watcher that does not read cannot answer the server's pings, and is disconnected.
func (n *node) watch(t *testing.T) <-chan error {
	t.Helper()
	conn, _, err := websocket.Dial(t.Context(), n.process.URL+"/databases/watched/changes", nil) //nolint:bodyclose // The library owns it.
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.CloseNow() })
	conn.SetReadLimit(1 << 20)
	if err := conn.Write(t.Context(), websocket.MessageText, []byte(`{"CommandId":1,"Command":"watch-docs"}`)); err != nil {
		t.Fatal(err)
	}
	if err := awaitMessage(t.Context(), conn, "Confirm"); err != nil {
		t.Fatal(err)
	}
	received := make(chan error, 1)
	go func() { received <- awaitMessage(t.Context(), conn, `"first"`) }()
	return received
}

// readerTurn keeps all but one of the busy watchers out of the scheduler's queue. The probes run in this
// process too, and would otherwise measure its delays instead of the node's.
var readerTurn ctxsync.Mutex

func awaitMessage(ctx context.Context, conn *websocket.Conn, part string) error {
	var text bytes.Buffer
	for {
		_, message, err := conn.Reader(ctx)
		if err != nil {
			return err
		}
		readerTurn.Lock()
		runtime.Gosched()
		readerTurn.Unlock()
		text.Reset()
		if _, err := text.ReadFrom(message); err != nil || bytes.Contains(text.Bytes(), []byte(part)) {
			return err
		}
	}
}
