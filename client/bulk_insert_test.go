package client_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

// After Close, all documents and their attachments, counters and time series are stored. The reader
// of the attachment has more bytes than its declared size, and these must be ignored. A second
// Close succeeds too, but a Store after Close fails.
func TestBulkInsert_StoresDocumentsAndExtensions(t *testing.T) {
	store := rookerytest.New(t)
	b := store.BulkInsert(t.Context())
	const count = 5_000
	for i := range count {
		must(t, b.Store(t.Context(), &user{Name: strings.Repeat("x", 100), Age: i}, fmt.Sprintf("users/%d", i)))
	}
	generated := &user{Name: "Ada"}
	must(t, b.Store(t.Context(), generated, ""))
	must(t, b.Store(t.Context(), &map[string]any{"a": "<b>", "@metadata": map[string]any{"@collection": "Things"}}, "things/1"))
	photo := strings.Repeat("photo", 50_000)
	must(t, b.PutAttachment("users/7", client.AttachmentDetails{Name: "p", ContentType: "image/png", Size: int64(len(photo))}, strings.NewReader(photo+"more")))
	must(t, b.Increment("users/7", "likes", 5))
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	must(t, b.AppendEntries("users/7", "HR", client.Entry{At: at, Values: []float64{1, 2}, Tag: "x"},
		client.Entry{At: at.Add(time.Second), Values: []float64{3}}))
	must(t, errors.Join(b.Close(), b.Close()))
	wantAs[*client.UsageError](t, b.Store(t.Context(), generated, ""))

	s := store.Session()
	n, err := client.Count(t.Context(), s, "from Users")
	must(t, err)
	wantEqual(t, n, count+1)
	wantEqual(t, load[user](t, s, generated.ID).Name, "Ada")
	wantEqual(t, loadRaw(t, store, "things/1")["a"], any("<b>"))
	wantEqual(t, readAttachment(t, s, "users/7", "p"), photo)
	likes, _, err := s.Counters("users/7").Get(t.Context(), "likes")
	must(t, err)
	wantEqual(t, likes, 5)
	entries, err := client.All(s.TimeSeries("users/7", "HR").Range(t.Context(), time.Time{}, time.Time{}))
	must(t, err)
	wantEqual(t, entries, []client.Entry{{At: at, Values: []float64{1, 2}, Tag: "x"}, {At: at.Add(time.Second), Values: []float64{3}}})
}

// If the server rejects a command, here the increment of a counter of a missing document, later
// writes and Close return the error. Data stored before that command is kept. An attachment that is
// shorter than its declared size also fails the bulk insert.
func TestBulkInsert_ReportsErrorsAndKeepsStoredData(t *testing.T) {
	store := rookerytest.New(t)
	b := store.BulkInsert(t.Context())
	must(t, b.Store(t.Context(), &user{Name: "Ada"}, "users/1"))
	must(t, b.Increment("users/none", "likes", 1))
	must(t, b.Flush())
	var err error
	for i := 0; err == nil; i++ { // write until the buffers fill up and the failure is noticed
		err = b.Store(t.Context(), &user{Name: strings.Repeat("x", 1<<16)}, fmt.Sprintf("late/%d", i))
	}
	wantAs[*client.DocumentMissingError](t, err)
	wantAs[*client.DocumentMissingError](t, b.Close())
	wantEqual(t, loadRaw(t, store, "users/1")["Name"], any("Ada"))

	b = store.BulkInsert(t.Context())
	must(t, b.Increment("users/none", "likes", 1))
	wantAs[*client.DocumentMissingError](t, b.Close())

	b = store.BulkInsert(t.Context())
	wantAs[*client.ContentError](t, b.PutAttachment("users/1", client.AttachmentDetails{Name: "a", Size: 5}, strings.NewReader("four")))
	wantAs[*client.ContentError](t, b.Close())

	must(t, store.BulkInsert(t.Context()).Close()) // an empty bulk insert
}

// A bulk insert is aborted when its context is canceled or its store is closed, even while the
// request is waiting for more data. Each case runs once with the document still in the client's
// buffer, and once after it has been flushed.
func TestBulkInsert_AbortsOnCancelOrStoreClose(t *testing.T) {
	for _, flush := range []bool{false, true} {
		store := rookerytest.New(t)
		begin := func(ctx context.Context) *client.BulkInsert {
			b := store.BulkInsert(ctx)
			must(t, b.Store(t.Context(), &user{}, "users/1"))
			if flush {
				must(t, b.Flush())
			}
			return b
		}
		ctx, cancel := context.WithCancel(t.Context())
		b := begin(ctx)
		cancel()
		if err := b.Close(); !errors.Is(err, context.Canceled) {
			t.Errorf("Close after cancellation = %v, want context.Canceled", err)
		}
		b = begin(t.Context())
		must(t, store.Close(t.Context()))
		if err := b.Close(); !errors.Is(err, client.ErrClosed) {
			t.Errorf("Close after Store.Close = %v, want ErrClosed", err)
		}
	}
}
