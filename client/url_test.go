package client_test

import (
	"encoding/pem"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

// fileParameter writes a temporary file, and returns its path as the value of a URL parameter.
func fileParameter(t *testing.T, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(path, content, 0o600))
	return url.QueryEscape(path)
}

func TestParseURL_ReturnsConfig(t *testing.T) {
	t.Parallel()
	keyFile := fileParameter(t, []byte("rk1-x\r\n"))
	for text, want := range map[string]client.Config{
		"http://a:1":                      {URLs: []string{"http://a:1"}},
		"HTTP://a:1,[::1]:2/My%2DShop/":   {URLs: []string{"http://a:1", "http://[::1]:2"}, Database: "My-Shop"},
		"https://a/d?key-file=" + keyFile: {URLs: []string{"https://a"}, Database: "d", Key: "rk1-x"},
		"https://a/d?key=rk1-x&read-balance=round-robin": {
			URLs: []string{"https://a"}, Database: "d", Key: "rk1-x", ReadBalance: client.RoundRobin,
		},
	} {
		got, err := client.ParseURL(text)
		if diff := cmp.Diff(got, want); err != nil || diff != "" {
			t.Errorf("%s: error %v (-got +want):\n%s", text, err, diff)
		}
	}
}

func TestParseURL_RejectsInvalidURLsWithoutQuotingSecrets(t *testing.T) {
	t.Parallel()
	file := fileParameter(t, []byte("SECRET"))
	for _, text := range []string{
		"", "a:1/d", "mongodb://a/d?key=SECRET", "http://a,/d", "http://a:x/d", "http://u:SECRET@a/d", "http://a/d/e",
		"http://a/d&key=SECRET", "http://a/d?SECRET", "http://a/d?password=SECRET", "http://a/d?key=SECRET%",
		"http://a/d?key=SECRET&key=b", "http://a/d?key=SECRET&key-file=" + file, "http://a/d?read-balance=x",
		"https://a/d?ca=" + file, "https://a/d?cert=" + file, "https://a/d?key-file=missing",
	} {
		_, err := client.ParseURL(text)
		if err == nil || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%s: got %v, want an error without the secret", text, err)
		}
	}
}

func TestConnect_TrustsTheGivenCA(t *testing.T) {
	t.Parallel()
	node := rookerytest.Node(t)
	rookerytest.Open(t, node, client.Config{Database: "shop"})
	web := httptest.NewTLSServer(node.Handler())
	defer web.Close()
	ca := fileParameter(t, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}))

	store, err := client.Connect(t.Context(), web.URL+"?ca="+ca)
	must(t, err)
	must(t, store.CreateDatabase(t.Context(), "other", client.DatabaseOptions{}))
	must(t, store.Close(t.Context()))
	_, err = client.Connect(t.Context(), web.URL+"/shop")
	wantAs[*client.NodesDownError](t, err)
	_, err = client.ParseURL("http://a/d?ca=" + ca)
	wantAs[*client.UsageError](t, err)
}
