//go:build examples

package main

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/rookerydb/rookery/examples/statusboard/report"
)

func TestSend_RetriesWhileBoardIsBusy(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		status := http.StatusNoContent
		if requests.Add(1) == 1 {
			w.Header().Set("Retry-After", "1")
			status = http.StatusServiceUnavailable
		}
		w.WriteHeader(status)
	}))
	defer server.Close()
	if err := send(t.Context(), server.URL, report.Report{}); err != nil || requests.Load() != 2 {
		t.Errorf("send = %v after %d requests, want nil after 2", err, requests.Load())
	}
}
