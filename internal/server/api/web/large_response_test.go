package web_test

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/rookerydb/rookery/internal/base/bufpool"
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
	budget := web.NewResponseBudget(24 << 20) // has space to retain one document
	content := bytes.Repeat([]byte("0123456789abcdef"), 1<<16)
	send := func(wantCopy bool, beforeWrite func()) {
		t.Helper()
		buf := bufpool.Concat(content)
		text := web.NewLargeText(buf[:100], buf[100:200], buf[200:])
		text.SetSource(&docstore.BorrowedDocument{Document: docstore.Document{Data: buf}, Buffer: buf})
		recorder := httptest.NewRecorder()
		r := web.Response{Writer: &interceptedWriter{recorder, beforeWrite}, Budget: budget}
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
