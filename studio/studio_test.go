package studio

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"
)

var testFiles = fstest.MapFS{
	"index.html":    {Data: []byte("<!doctype html>" + strings.Repeat("<p>", 100))},
	"assets/a-1.js": {Data: []byte("1")}, // compression would make it larger
}

// serveRequest sends a request to a handler for testFiles. header holds alternating names and
// values.
func serveRequest(t *testing.T, method, path string, header ...string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequest(method, path, nil)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	newHandler(testFiles, fstest.MapFS{}).ServeHTTP(w, r)
	return w
}

func TestHandler_ServesEmbeddedFiles(t *testing.T) {
	page := serveRequest(t, "GET", "/studio/", "Accept-Encoding", "gzip")
	if page.Code != http.StatusOK || page.Header().Get("Content-Type") != "text/html; charset=utf-8" || page.Header().Get("Content-Encoding") != "gzip" {
		t.Fatalf("GET /studio/ returned status %d with headers %v, want 200 and gzipped HTML", page.Code, page.Header())
	}
	text, err := gzip.NewReader(page.Body)
	if err != nil {
		t.Fatal(err)
	}
	if body, err := io.ReadAll(text); err != nil || string(body) != string(testFiles["index.html"].Data) {
		t.Errorf("decompressed page = %q, %v; want index.html", body, err)
	}
	if policy := page.Header().Get("Content-Security-Policy"); !strings.Contains(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") {
		t.Errorf("Content-Security-Policy = %q, want default-src 'none' and nothing unsafe", policy)
	}

	script := serveRequest(t, "GET", "/studio/assets/a-1.js", "Accept-Encoding", "gzip")
	if script.Header().Get("Content-Encoding") != "" || !strings.Contains(script.Header().Get("Cache-Control"), "immutable") {
		t.Errorf("headers of the script = %v, want it uncompressed and immutable", script.Header())
	}
	conditional := serveRequest(t, "GET", "/studio/", "If-None-Match", page.Header().Get("ETag"))
	if conditional.Code != http.StatusNotModified {
		t.Errorf("conditional request: got status %d, want 304", conditional.Code)
	}
}

func TestHandler_SetsSecurityHeaders(t *testing.T) {
	for _, path := range []string{"/studio", "/studio/", "/studio/assets/a-1.js", "/studio/nothing"} {
		header := serveRequest(t, "GET", path).Header()
		for _, c := range [][2]string{
			{"Content-Security-Policy", "script-src 'self';"},
			{"Content-Security-Policy", "connect-src 'self';"},
			{"Content-Security-Policy", "frame-ancestors 'none'"},
			{"Cross-Origin-Opener-Policy", "same-origin"},
			{"Cross-Origin-Resource-Policy", "same-origin"},
			{"X-Content-Type-Options", "nosniff"},
		} {
			if got := header.Get(c[0]); !strings.Contains(got, c[1]) {
				t.Errorf("%s: %s is %q, want %q in it", path, c[0], got, c[1])
			}
		}
	}
}

func TestHandler_RedirectsOrRejectsOtherPathsAndMethods(t *testing.T) {
	for _, c := range []struct {
		method, path string
		want         int
	}{
		{"GET", "/studio", http.StatusFound},
		{"GET", "/studio/nothing", http.StatusNotFound},
		{"GET", "/studio/../studio.go", http.StatusNotFound},
		{"POST", "/studio/", http.StatusMethodNotAllowed},
	} {
		if got := serveRequest(t, c.method, c.path).Code; got != c.want {
			t.Errorf("%s %s: status %d, want %d", c.method, c.path, got, c.want)
		}
	}
}

// The Studio must start quickly on slow connections: the files that index.html references total at
// most 150 KiB when compressed.
func TestHandler_FirstPageIsSmall(t *testing.T) {
	const budget = 150 << 10
	page := httptest.NewRecorder()
	h := Handler()
	h.ServeHTTP(page, httptest.NewRequest(http.MethodGet, Path, nil))
	total := 0
	for _, part := range strings.Split(page.Body.String(), `"./`)[1:] {
		name, _, _ := strings.Cut(part, `"`)
		r := httptest.NewRequest(http.MethodGet, Path+name, nil)
		r.Header.Set("Accept-Encoding", "gzip")
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if w.Code != http.StatusOK {
			t.Errorf("GET %s: status %d, want 200", name, w.Code)
		}
		total += w.Body.Len()
	}
	if total == 0 || total > budget {
		t.Errorf("the first page takes %d bytes, want 1 to %d", total, budget)
	}
}
