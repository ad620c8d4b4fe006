package client_test

import (
	"context"
	"errors"
	"io"
	"iter"
	"net/http"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

// socketRecorder is an http.RoundTripper that records the latest WebSocket, so that a test can
// break it.
type socketRecorder struct {
	http.RoundTripper
	socket io.Closer
}

func (r *socketRecorder) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := r.RoundTripper.RoundTrip(req)
	if err == nil && resp.StatusCode == http.StatusSwitchingProtocols {
		r.socket = resp.Body
	}
	return resp, err
}

// changeReader pulls changes from a Changes iterator.
type changeReader struct {
	t    *testing.T
	next func() (client.Change, error, bool) // from iter.Pull2
}

// want reads the next change, and fails the test unless it equals the argument. Change vectors are
// not compared, but every change other than Watching must have one.
func (r changeReader) want(want client.Change) {
	r.t.Helper()
	got, err, ok := r.next()
	if err != nil || !ok {
		r.t.Fatalf("next change: error = %v, iteration continues = %v, want the change %+v", err, ok, want)
	}
	if got.ChangeVector == "" && got.Type != client.Watching {
		r.t.Errorf("%+v has no change vector", got)
	}
	got.ChangeVector = ""
	if got != want {
		r.t.Fatalf("got %+v, want %+v", got, want)
	}
}

// Only watched changes are reported, in order. A lost connection is reestablished and reported as
// Watching. The counter is incremented by 2 and then by 3, so its changes carry the values 2 and 5.
func TestChanges_ReportsWatchedWritesAndReconnects(t *testing.T) {
	node := rookerytest.Node(t)
	transport := &socketRecorder{RoundTripper: node.HTTPClient().Transport}
	store := rookerytest.Open(t, node, client.Config{})
	watcher := rookerytest.Open(t, node, client.Config{URLs: []string{"http://rookery.invalid"}, HTTPClient: &http.Client{Transport: transport}})
	next, stop := iter.Pull2(watcher.Changes(t.Context(), client.Documents("users/"), client.Collection("Companies"),
		client.CountersOf("users/1"), client.TimeSeriesOf("")))
	defer stop()
	changes := changeReader{t, next}
	changes.want(client.Change{Type: client.Watching})
	putDocuments(t, store, map[string]any{"things/1": &map[string]any{}})
	putDocuments(t, store, map[string]any{"users/1": &user{}})
	changes.want(client.Change{Type: client.DocumentPut, ID: "users/1", Collection: "Users"})
	putDocuments(t, store, map[string]any{"c/1": &company{}})
	changes.want(client.Change{Type: client.DocumentPut, ID: "c/1", Collection: "companies"})

	_ = transport.socket.Close()
	changes.want(client.Change{Type: client.Watching})
	s := store.Session()
	must(t, errors.Join(s.DeleteID("c/1"), s.SaveChanges(t.Context())))
	changes.want(client.Change{Type: client.DocumentDelete, ID: "c/1", Collection: "companies"})
	for _, want := range []int64{2, 5} {
		_, err := s.Counters("users/1").IncrementNow(t.Context(), "likes", 2+(want-2)/3)
		must(t, err)
		typ := client.CounterIncrement
		if want == 2 {
			typ = client.CounterPut
		}
		for { // the document changes too when it gets its first counter
			got, err, _ := next()
			must(t, err)
			if got.Type == client.DocumentPut {
				continue
			}
			if got.Type != typ || got.Value != want || got.Name != "likes" || got.ID != "users/1" {
				t.Errorf("change = %+v, want %v of likes on users/1 with value %v", got, typ, want)
			}
			break
		}
	}
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	must(t, errors.Join(s.TimeSeries("c/2", "HR").Append(at, 1), s.Store(t.Context(), &company{}, "c/2"), s.SaveChanges(t.Context())))
	for got := (client.Change{}); got.Type != client.TimeSeriesPut; {
		var err error
		got, err, _ = next()
		must(t, err)
		if got.Type == client.TimeSeriesPut && (!got.From.Equal(at) || !got.To.Equal(at) || got.ID != "c/2" || got.Name != "HR") {
			t.Errorf("change = %+v, want series HR of c/2 at %v", got, at)
		}
	}
}

// The iteration ends when its context is canceled, when its store is closed, and on errors that
// reconnecting cannot resolve.
func TestChanges_EndsOnCancelCloseOrFatalError(t *testing.T) {
	node := rookerytest.Node(t)
	store := rookerytest.Open(t, node, client.Config{})
	watchUntilError := func(ctx context.Context, onWatching func()) (last error) {
		for change, err := range store.Changes(ctx, client.Documents("")) {
			if last = err; err == nil && change.Type == client.Watching {
				onWatching()
			}
		}
		return last
	}
	ctx, cancel := context.WithCancel(t.Context())
	if err := watchUntilError(ctx, cancel); !errors.Is(err, context.Canceled) {
		t.Errorf("Changes after cancellation: error = %v, want context.Canceled", err)
	}
	wantAs[*client.DatabaseMissingError](t, watchUntilError(t.Context(), func() { must(t, store.DeleteDatabase(t.Context(), rookerytest.Database)) }))
	must(t, store.CreateDatabase(t.Context(), rookerytest.Database, client.DatabaseOptions{}))
	if err := watchUntilError(t.Context(), func() { must(t, store.Close(t.Context())) }); !errors.Is(err, client.ErrClosed) {
		t.Errorf("Changes during Store.Close: error = %v, want ErrClosed", err)
	}
	if err := watchUntilError(t.Context(), func() {}); !errors.Is(err, client.ErrClosed) {
		t.Errorf("Changes on a closed store: error = %v, want ErrClosed", err)
	}
	for _, err := range store.Changes(t.Context()) {
		wantAs[*client.UsageError](t, err)
	}
}
