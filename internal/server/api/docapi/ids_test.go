package docapi_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// IDs with special characters, and IDs of the maximum length of 512 bytes, work on every route and
// are case-insensitive. "Ⱥ" has two bytes, but its lower-case form has three, so that ID exceeds
// 512 bytes when its case is folded.
func TestIDs_RoundTrip(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, id := range []string{
		"a", "a b", "a+b", "a%b", "a&b=c;d", "é", "Ünï/çödé", "你好/1", "😀", `quote"d`, "a'b", "#", "?x", "a?b", "users/1-A", "..", "/", "//a",
		strings.Repeat("x", 512), strings.Repeat("é", 256), strings.Repeat("Ⱥ", 256),
	} {
		if strings.HasSuffix(id, "/") {
			continue // The server would append a number to such an ID.
		}
		path := apitest.DocsPath + "?&id=" + url.QueryEscape(id)
		n.Want(http.StatusCreated, "PUT", path, `{"v":1}`).WantField(t, id, "Id")
		n.Want(http.StatusOK, "GET", path, "").WantField(t, id, "Results", 0, "@metadata", "@id")
		n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id="+url.QueryEscape(strings.ToUpper(id)), "").WantField(t, id, "Results", 0, "@metadata", "@id")
		n.Want(http.StatusOK, "HEAD", path, "")
		n.Want(http.StatusOK, "GET", apitest.DocsPath+"?startsWith="+url.QueryEscape(id), "").WantField(t, id, "Results", 0, "@metadata", "@id")
		n.Want(http.StatusNoContent, "DELETE", path, "")
		n.Want(http.StatusNotFound, "HEAD", path, "")
	}
}

// An empty ID becomes a GUID. An ID that ends in "/" gets the etag of the write, here the fourth,
// and the node's tag. An ID that ends in "|" (%7C) gets the next value of an identity.
func TestIDs_CompletedByTheServer(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	guid := regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)
	for _, query := range []string{"?id=", "?id", "?&id=&"} {
		if id, _ := n.Want(http.StatusCreated, "PUT", apitest.DocsPath+query, `{}`).Get(t, "Id").(string); !guid.MatchString(id) {
			t.Errorf("%s: the id is %q, want a GUID", query, id)
		}
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/", `{}`).WantField(t, "users/0000000000000000004-A", "Id")
	n.Want(http.StatusBadRequest, "PUT", apitest.DocsPath, `{}`).WantError(t, "BadRequestException", "parameter id")
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users%7C", `{}`).WantField(t, "users/1", "Id")
}

// An invalid ID is rejected by a put, and treated as a missing document by reads.
func TestIDs_InvalidAreRejectedOrMissing(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	checkInvalidID := func(status int, substring, id string) {
		t.Helper()
		path := apitest.DocsPath + "?id=" + id
		n.Want(status, "PUT", path, `{}`).WantError(t, "BadRequestException", substring)
		n.Want(status, "POST", apitest.BulkDocsPath,
			`{"Commands":[{"Type":"PUT","Id":`+jsonStringFromQuery(id)+`,"Document":{}}]}`).WantError(t, "BadRequestException", substring)
		n.Want(http.StatusNotFound, "GET", path, "")
		n.Want(http.StatusNotFound, "HEAD", path, "")
		n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=x&id="+id, "").WantField(t, nil, "Results", 1)
		n.Want(http.StatusOK, "GET", apitest.DocsPath+"?startsWith="+id+"&startAfter="+id, "")
		n.Want(http.StatusNoContent, "DELETE", path, "")
		n.Want(http.StatusConflict, "DELETE", path, "", "If-Match", `"A:1-x"`)
	}
	checkInvalidID(http.StatusRequestEntityTooLarge, "512 bytes", strings.Repeat("x", 513))
	checkInvalidID(http.StatusRequestEntityTooLarge, "512 bytes", strings.Repeat("x", 5000))
	checkInvalidID(http.StatusRequestEntityTooLarge, "512 bytes", strings.Repeat("%C3%A9", 256)+"x")
	checkInvalidID(http.StatusBadRequest, "control character", "a%00b")
	checkInvalidID(http.StatusBadRequest, "control character", "a%0Ab")
	checkInvalidID(http.StatusBadRequest, "backslash", "a%5Cb")
	n.Want(http.StatusBadRequest, "PUT", apitest.DocsPath+"?id=a%FFb", `{}`).WantError(t, "BadRequestException", "UTF-8")
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=a%FFb", "")
	n.Want(http.StatusBadRequest, "HEAD", apitest.DocsPath+"?id=", "")
	n.Want(http.StatusBadRequest, "DELETE", apitest.DocsPath+"?id=", "").WantError(t, "BadRequestException", "parameter id")
}

// jsonStringFromQuery converts a URL-escaped ID to a JSON string.
func jsonStringFromQuery(id string) string {
	text, err := url.QueryUnescape(id)
	if err != nil {
		panic(err)
	}
	text = strings.NewReplacer(`\`, `\\`, "\x00", `\u0000`, "\n", `\n`).Replace(text)
	return `"` + text + `"`
}
