package studio

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strconv"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"

	"github.com/rookerydb/rookery/docs"
)

// Path is the URL path under which Handler must be mounted.
const Path = "/studio/"

// contentSecurityPolicy allows the Studio to load resources from, and connect to, its own server
// only, and forbids inline scripts. A script in the data that the Studio displays therefore cannot
// run.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: " +
	"blob:; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

//go:embed all:dist
var dist embed.FS

// An asset is a file that is ready to be served.
type asset struct {
	contentType string
	// etag is the value of the HTTP header ETag: a quoted hash of the content.
	etag    string
	plain   []byte
	gzipped []byte // nil if compression does not make it smaller
}

// Handler returns a handler that serves the Studio and the pages of the manual under Path. It is
// safe for concurrent use. Each file is compressed on its first request and then cached.
func Handler() http.Handler {
	files, err := fs.Sub(dist, "dist")
	if err != nil {
		panic("BUG: the Studio was not embedded: " + err.Error())
	}
	return newHandler(files, docs.Pages)
}

// newHandler returns a handler for the Studio's files and the manual's pages. Its map of assets is
// keyed by the path relative to Path, and each value builds its asset on the first call.
func newHandler(files, manual fs.FS) http.Handler {
	assets := map[string]func() asset{}
	for _, name := range fileNames(files) {
		assets[name] = sync.OnceValue(func() asset { return newAsset(mime.TypeByExtension(path.Ext(name)), mustReadFile(files, name)) })
	}
	addManual(assets, manual)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serve(w, r, assets) })
}

func fileNames(files fs.FS) (names []string) {
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			names = append(names, name)
		}
		return err
	})
	if err != nil {
		panic("BUG: cannot list embedded files: " + err.Error())
	}
	return names
}

func mustReadFile(files fs.FS, name string) []byte {
	text, err := fs.ReadFile(files, name)
	if err != nil {
		panic("BUG: cannot read embedded file: " + err.Error())
	}
	return text
}

func newAsset(contentType string, text []byte) asset {
	sum := sha256.Sum256(text)
	a := asset{contentType: contentType, etag: `"` + base64.RawURLEncoding.EncodeToString(sum[:12]) + `"`, plain: text}
	var compressed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&compressed, gzip.BestCompression)
	_, _ = w.Write(text) // writing to a buffer cannot fail
	_ = w.Close()
	if compressed.Len() < len(text) {
		a.gzipped = compressed.Bytes()
	}
	return a
}

func serve(w http.ResponseWriter, r *http.Request, assets map[string]func() asset) {
	header := w.Header()
	header.Set("Content-Security-Policy", contentSecurityPolicy)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "no-referrer")
	// a page that opens the Studio gets no handle to its window
	header.Set("Cross-Origin-Opener-Policy", "same-origin")
	header.Set("Cross-Origin-Resource-Policy", "same-origin")
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		header.Set("Allow", "GET, HEAD")
		http.Error(w, "the method must be GET or HEAD", http.StatusMethodNotAllowed)
		return
	}
	name, found := strings.CutPrefix(r.URL.Path, Path)
	// the request is for /studio; redirect it, because relative URLs in the page need the trailing
	// slash
	if !found {
		header.Set("Location", "studio/") // relative, because http.Redirect would drop a proxy's path prefix
		w.WriteHeader(http.StatusFound)
		return
	}
	if name == "" {
		name = "index.html"
	}
	loadAsset, ok := assets[name]
	if !ok {
		http.NotFound(w, r)
		return
	}
	sendAsset(w, r, name, loadAsset())
}

func sendAsset(w http.ResponseWriter, r *http.Request, name string, a asset) {
	header := w.Header()
	header.Set("Content-Type", a.contentType)
	header.Set("ETag", a.etag)
	header.Set("Vary", "Accept-Encoding")
	header.Set("Cache-Control", "no-cache")
	// these file names contain a hash of the content, so they can be cached forever
	if strings.HasPrefix(name, "assets/") {
		header.Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	if r.Header.Get("If-None-Match") == a.etag {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	body := a.plain
	if a.gzipped != nil && strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		header.Set("Content-Encoding", "gzip")
		body = a.gzipped
	}
	header.Set("Content-Length", strconv.Itoa(len(body)))
	if r.Method == http.MethodGet {
		_, _ = w.Write(body) // fails only if the client has disconnected
	}
}
