package api_test

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// A panic in a handler produces a normal error response, and its stack trace is logged. The handler
// of /defect sets the header X-Half and writes part of a body before it panics; the error response
// must replace both.
func TestServeHTTP_RecoversFromPanic(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	n := apitest.Start(t)
	h := api.NewWithFailingRoutes(api.Options{Server: n.Server, Now: time.Now, Logger: slog.New(slog.NewTextHandler(&log, nil))}, func() {
		panic("test panic")
	})
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), "GET", "/defect?x=1", nil))
	resp := apitest.Response{Status: w.Code, Header: w.Header(), Body: w.Body.String()}
	if resp.Status != http.StatusInternalServerError || resp.Header.Get("X-Half") != "" {
		t.Errorf("status %d with headers %v, want 500 without X-Half", resp.Status, resp.Header)
	}
	resp.WantError(t, "RavenException", "test panic")
	resp.WantField(t, "/defect?x=1", "Url")
	if !strings.Contains(log.String(), "panic_test.go") {
		t.Errorf("the log has no stack trace: %s", log.String())
	}
}

// A panic in one inner request of a multi_get does not affect the others.
func TestMultiGet_PanicFailsOnlyOneRequest(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	h := api.NewWithFailingRoutes(api.Options{Server: n.Server, Now: time.Now, Logger: slog.New(slog.DiscardHandler)}, func() { panic("test panic") })
	w := httptest.NewRecorder()
	body := `{"Requests":[{"Url":"/databases/db1/defect"},{"Url":"/databases/db1/stats"}]}`
	h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), "POST", "/databases/db1/multi_get", strings.NewReader(body)))
	for _, want := range []string{"test panic", `"StatusCode":500`, `"CountOfDocuments":0`, `"StatusCode":200`} {
		if !strings.Contains(w.Body.String(), want) {
			t.Errorf("response with status %d does not contain %s: %s", w.Code, want, w.Body)
		}
	}
}
