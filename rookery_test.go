package rookery_test

import (
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery"
	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

type tea struct {
	ID   string `json:"-" rookery:"id"`
	Name string
}

func Example() {
	ctx := context.Background()
	node, err := rookery.Open(rookery.Options{}) // set Dir to keep the data on disk
	if err != nil {
		panic(err)
	}
	defer func() { _ = node.Close() }()
	store, err := node.Store(ctx, "shop")
	if err != nil {
		panic(err)
	}
	s := store.Session()
	if err := s.Store(ctx, &tea{Name: "Assam"}, "teas/assam"); err != nil {
		panic(err)
	}
	if err := s.SaveChanges(ctx); err != nil {
		panic(err)
	}
	t, ok, err := client.Load[tea](ctx, store.Session(), "teas/assam")
	fmt.Println(t.Name, ok, err)
	// Output: Assam true <nil>
}

// Saved documents survive a restart, and only one node at a time can open the directory.
func TestOpen_PersistsDataInDir(t *testing.T) {
	o := rookery.Options{Dir: t.TempDir()}
	node := openNode(t, o)
	store, err := node.Store(t.Context(), "shop")
	must(t, err)
	saveTea(t, store, "teas/1", "Assam")
	if second, err := rookery.Open(o); err == nil {
		t.Error("a second node opened the same directory, want an error", second.Close())
	}
	must(t, node.Close())
	must(t, node.Close()) // Close is idempotent

	node = openNode(t, o)
	store, err = node.Store(t.Context(), "shop")
	must(t, err)
	got, ok, err := client.Load[tea](t.Context(), store.Session(), "teas/1")
	must(t, err)
	if !ok || got.Name != "Assam" {
		t.Errorf("Load(teas/1) after a restart = %v, %v, want Assam, true", got, ok)
	}
	must(t, node.Close())
}

func TestOpen_RefusesUnknownSettings(t *testing.T) {
	_, err := rookery.Open(rookery.Options{Settings: map[string]string{"DataDri": "1"}})
	if want := `unknown setting "DataDri" (settings of the program): did you mean DataDir?`; err == nil || err.Error() != want {
		t.Errorf("Open() error = %v, want %s", err, want)
	}
}

// An embedding program may pass the master key as a setting, because its settings are not visible
// outside the process and the environment is not read.
func TestOpen_AcceptsMasterKey(t *testing.T) {
	node, err := rookery.Open(rookery.Options{Settings: map[string]string{
		"Master.Key": base64.StdEncoding.EncodeToString(make([]byte, 32)), "Security.UnsecuredEncryption.Allowed": "true",
	}})
	must(t, err)
	defer func() { must(t, node.Close()) }()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://node/admin/databases?name=secret", strings.NewReader(`{"Encrypted":true}`))
	must(t, err)
	resp, err := node.HTTPClient().Do(request)
	must(t, err)
	defer func() { must(t, resp.Body.Close()) }()
	if resp.StatusCode != http.StatusCreated {
		body, _ := io.ReadAll(resp.Body)
		t.Errorf("creating an encrypted database returned %d %s, want 201", resp.StatusCode, body)
	}
}

// Concurrent requests with large request and response bodies must not deadlock the in-memory pipe.
func TestNode_ServesConcurrentRequests(t *testing.T) {
	store := rookerytest.New(t)
	large := fmt.Sprintf("%0200000d", 7)
	var wg sync.WaitGroup
	for i := range 32 {
		wg.Go(func() {
			id := fmt.Sprint("teas/", i)
			saveTea(t, store, id, large)
			got, ok, err := client.Load[tea](t.Context(), store.Session(), id)
			if err != nil || !ok || got.Name != large {
				t.Errorf("Load(%s): found = %v, error = %v, want the saved document", id, ok, err)
			}
		})
	}
	wg.Wait()
}

// The in-memory pipe supports connections that are upgraded from HTTP.
func TestNode_SupportsWebSocket(t *testing.T) {
	node := rookerytest.Node(t)
	store := rookerytest.Open(t, node, client.Config{})
	conn, resp, err := websocket.Dial(t.Context(), "http://any.invalid/databases/test/changes", &websocket.DialOptions{HTTPClient: node.HTTPClient()})
	if resp != nil && resp.Body != nil {
		_ = resp.Body.Close()
	}
	must(t, err)
	defer func() { _ = conn.CloseNow() }()
	must(t, conn.Write(t.Context(), websocket.MessageText, []byte(`{"CommandId":1,"Command":"watch-docs"}`)))
	_, _, err = conn.Read(t.Context()) // the server first sends its capabilities
	must(t, err)
	_, confirmed, err := conn.Read(t.Context())
	must(t, err)
	saveTea(t, store, "teas/1", "Assam")
	_, change, err := conn.Read(t.Context())
	must(t, err)
	if !strings.Contains(string(confirmed), `"Confirm"`) || !strings.Contains(string(change), `"teas/1"`) {
		t.Errorf("received %s, then %s, want a confirmation, then a change of teas/1", confirmed, change)
	}
}

// After Close, a request fails instead of hanging.
func TestNode_RequestFailsAfterClose(t *testing.T) {
	node := openNode(t, rookery.Options{})
	resp, err := node.HTTPClient().Get("http://any.invalid/build/version")
	must(t, err)
	_, err = io.Copy(io.Discard, resp.Body)
	must(t, err)
	must(t, resp.Body.Close())
	must(t, node.Close())
	if resp, err := node.HTTPClient().Get("http://any.invalid/build/version"); err == nil {
		t.Error("request to a closed node succeeded, want an error", resp.Body.Close())
	}
}

// BenchmarkNew measures how long a test waits for a new database.
func BenchmarkNew(b *testing.B) {
	for b.Loop() {
		node, err := rookery.Open(rookery.Options{})
		must(b, err)
		_, err = node.Store(b.Context(), "test")
		must(b, err)
		must(b, node.Close())
	}
}

// BenchmarkGet compares an in-memory request with the same request over loopback.
func BenchmarkGet(b *testing.B) {
	node := rookerytest.Node(b)
	store := rookerytest.Open(b, node, client.Config{})
	saveTea(b, store, "teas/1", "Assam")
	for name, transport := range map[string]struct {
		client *http.Client
		url    string
	}{"memory": {node.HTTPClient(), "http://any.invalid"}, "loopback": {&http.Client{}, rookerytest.URL(b, node)}} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				resp, err := transport.client.Get(transport.url + "/databases/test/docs?id=teas/1")
				must(b, err)
				_, _ = io.Copy(io.Discard, resp.Body)
				_ = resp.Body.Close()
			}
		})
	}
}

func openNode(tb testing.TB, o rookery.Options) *rookery.Node {
	tb.Helper()
	node, err := rookery.Open(o)
	must(tb, err)
	return node
}

func saveTea(tb testing.TB, store *client.Store, id, name string) {
	tb.Helper()
	s := store.Session()
	if err := s.Store(tb.Context(), &tea{Name: name}, id); err != nil {
		tb.Error(err)
		return
	}
	if err := s.SaveChanges(tb.Context()); err != nil {
		tb.Error(err)
	}
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}
