package api_test

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zlib"
	"github.com/klauspost/compress/zstd"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/config"
)

// compress returns text compressed with encoding. "deflate" is the zlib format that HTTP specifies,
// and "bare deflate" is the same without the zlib header and checksum.
func compress(t *testing.T, encoding, text string) string {
	t.Helper()
	var out bytes.Buffer
	var w io.WriteCloser
	var err error
	switch encoding {
	case "gzip":
		w = gzip.NewWriter(&out)
	case "zstd":
		w, err = zstd.NewWriter(&out)
	case "deflate":
		w = zlib.NewWriter(&out)
	case "bare deflate":
		w, err = flate.NewWriter(&out, flate.DefaultCompression)
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(w, text); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// Compressed bodies work both on routes that parse the whole body and on routes that stream it. A
// body that is not compressed as its header says is rejected. A body may be compressed twice, but
// not three times.
func TestBodies_MayBeCompressed(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, encoding := range []string{"gzip", "deflate", "bare deflate", "zstd"} {
		header := []string{"Content-Encoding", strings.TrimPrefix(encoding, "bare ")}
		send := func(status int, method, path, body string, extraHeaders ...string) {
			t.Helper()
			n.Want(status, method, path, compress(t, encoding, body), append(extraHeaders, header...)...)
		}
		send(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"Name":"`+encoding+`"}`)
		n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").WantField(t, encoding, "Results", 0, "Name")
		send(http.StatusCreated, "POST", "/databases/db1/bulk_docs", `{"Commands":[{"Type":"PUT","Id":"b","Document":{}}]}`)
		send(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from @all_docs"}`)
		send(http.StatusNoContent, "POST", "/databases/db1/bulk_insert", `[{"Type":"PUT","Id":"c","Document":{}}]`)
		send(http.StatusCreated, "PUT", "/databases/db1/attachments?id=a&name=x", "content")
		if got := n.Want(http.StatusOK, "GET", "/databases/db1/attachments?id=a&name=x", "").Body; got != "content" {
			t.Errorf("%s: attachment = %q, want the uncompressed content", encoding, got)
		}
		n.Want(http.StatusBadRequest, "PUT", apitest.DocsPath+"?id=a", "{}", header...)
	}
	twice := compress(t, "zstd", compress(t, "gzip", `{"Name":"twice"}`))
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", twice, "Content-Encoding", "gzip, zstd")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`, "Content-Encoding", "identity")
	n.Want(http.StatusNotImplemented, "PUT", apitest.DocsPath+"?id=a", `{}`, "Content-Encoding", "br").WantError(t, "NotSupportedException", "zstd")
	n.Want(http.StatusBadRequest, "PUT", apitest.DocsPath+"?id=a", `{}`, "Content-Encoding", "gzip, gzip, gzip")
}

// A small compressed body is rejected once it expands beyond the share of the server's memory that
// one body may use.
func TestBodies_RejectsDecompressionBomb(t *testing.T) {
	t.Parallel()
	cfg, _, err := config.Parse([]string{"--DataDir=data", "--Memory.LimitInMb=256"}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	machine := memory.Detect(os.DirFS("/")).WithLimit(cfg.Memory.LimitBytes)
	n := apitest.StartWithOptions(t, api.New, server.Options{Config: cfg, FS: memfs.New(memfs.WithoutCrashTracking()), Machine: &machine})
	bomb := compress(t, "gzip", `{"x":"`+strings.Repeat("x", 40<<20)+`"}`)
	n.Want(http.StatusRequestEntityTooLarge, "PUT", apitest.DocsPath+"?id=a", bomb, "Content-Encoding", "gzip").WantError(t, "BadRequestException", "Memory.LimitInMb")
}
