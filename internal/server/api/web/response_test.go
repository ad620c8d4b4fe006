package web_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// pacedWriter discards a response at the rate that bytesPerSecond returns for the current offset.
type pacedWriter struct {
	http.ResponseWriter
	bytesPerSecond func(offset int) int
	offset         int
}

func (w *pacedWriter) Write(p []byte) (int, error) {
	<-time.After(time.Duration(len(p)) * time.Second / time.Duration(w.bytesPerSecond(w.offset)))
	w.offset += len(p)
	return len(p), nil
}

func TestResponse_DisconnectsOnlySlowClientsWhenMemoryIsScarce(t *testing.T) {
	t.Parallel()
	const limitBytes, responseBytes, fast, slow = 64 << 20, 100 << 20, 5 << 20, 1 << 20
	f := func(name string, otherBytes int64, bytesPerSecond func(offset int) int, wantComplete bool) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: limitBytes})
			r := newRequest(t, budget, &pacedWriter{ResponseWriter: httptest.NewRecorder(), bytesPerSecond: bytesPerSecond})
			r.Memory().ForceGrow(limitBytes / 8)
			other := budget.Open(memory.Holder{})
			defer other.Close()
			other.ForceGrow(otherBytes)
			var err error
			for chunk := make([]byte, web.FlushBytes); err == nil && r.SentBytes < responseBytes; {
				err = r.RawLarge(chunk)
			}
			if isComplete := err == nil; isComplete != wantComplete {
				t.Errorf("%s: got %v after %d bytes, want complete = %t", name, err, r.SentBytes, wantComplete)
			}
		})
	}
	f("fast client", limitBytes, func(int) int { return fast }, true)
	f("slow client", limitBytes, func(int) int { return slow }, false)
	f("slow client with enough memory", 0, func(int) int { return slow }, true)
	f("client that becomes slow", limitBytes, func(offset int) int {
		if offset < responseBytes*9/10 {
			return 1 << 30
		}
		return slow
	}, false)
}
