package admin

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestNodeConsole_PrintsOutputOfFailedScript(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusInternalServerError)
		_, _ = io.WriteString(w, `{"Message":"script: x","Output":["first line"]}`)
	}))
	defer server.Close()
	program.ExpectAt(t, server.URL)(1, "first line", "node console", "throw 1")
}
