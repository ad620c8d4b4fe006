package web_test

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// interceptedWriter calls beforeWrite before its first write.
type interceptedWriter struct {
	http.ResponseWriter
	beforeWrite func()
}

func (w *interceptedWriter) Write(p []byte) (int, error) {
	if f := w.beforeWrite; f != nil {
		w.beforeWrite = nil
		f()
	}
	return w.ResponseWriter.Write(p)
}

func TestStreamLarge_CopiesOnlyBeyondBudget(t *testing.T) {
	t.Parallel()
	budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 24 << 20}) // has space to retain one document
	content := bytes.Repeat([]byte("0123456789abcdef"), 1<<16)
	send := func(wantCopy bool, beforeWrite func()) {
		t.Helper()
		buf := bufpool.Concat(content)
		text := web.NewLargeText(buf[:100], buf[100:200], buf[200:])
		text.SetSource(&docstore.BorrowedDocument{Data: buf, Buffer: buf})
		recorder := httptest.NewRecorder()
		r := newRequest(t, budget, &interceptedWriter{recorder, beforeWrite})
		r.Str("[")
		reread := func(string, []byte) (*web.LargeText, error) { return web.NewLargeText(content, nil, nil), nil }
		if err := r.StreamLarge(text, "a", nil, reread); err != nil {
			t.Fatal(err)
		}
		if recorder.Body.String() != "["+string(content) {
			t.Error("the body differs from the document")
		}
		if copied := cap(r.Buf) >= web.FlushBytes; copied != wantCopy {
			t.Errorf("copied = %t, want %t", copied, wantCopy)
		}
	}
	send(false, func() { send(true, nil) })
	send(false, nil)
}

func newRequest(t *testing.T, budget *memory.Budget, w http.ResponseWriter) *web.Request {
	t.Helper()
	r := &web.Request{Response: &web.Response{Writer: w}, Budget: budget, Route: &web.Route{}}
	r.HTTP = httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
	r.Memory()
	t.Cleanup(r.CloseMemory)
	return r
}

func TestStreamLarge_HoldsNoMemoryForStalledClient(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 64 << 20})
		content := bytes.Repeat([]byte("0123456789abcdef"), 1<<16)
		recorder := httptest.NewRecorder()
		r := newRequest(t, budget, &interceptedWriter{recorder, func() {
			<-time.After(time.Second)
			runtime.GC()
			if got := budget.Stats().Holders; len(got) > 0 {
				t.Errorf("the stalled response holds %v", got)
			}
		}})
		reads := 0
		read := func(string, []byte) (*web.LargeText, error) {
			reads++
			return web.NewLargeText(bytes.Clone(content), nil, nil), r.Hold().Reserver.ReserveValue(int64(len(content)))
		}
		text, err := read("a", nil)
		if err == nil {
			err = r.StreamLarge(text, "a", nil, read)
		}
		if err != nil || reads != 2 || !bytes.Equal(recorder.Body.Bytes(), content) {
			t.Errorf("got %d bytes after %d reads and the error %v, want the document after 2 reads", recorder.Body.Len(), reads, err)
		}
	})
}
