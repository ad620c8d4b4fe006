package api_test

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// FuzzHandler sends arbitrary requests to an in-memory node. It checks that the node never panics,
// that a bad request is not reported as a server error, that every response is valid JSON, that
// every error has the properties that clients read, and that the stored data stays consistent.
func FuzzHandler(f *testing.F) {
	for _, r := range api.Routes() {
		f.Add(r.Method, strings.ReplaceAll(r.Path, "{db}", "db1"), "?&id=a&start=0&pageSize=3&name=db1&tag=users&query=from+X", "", `{"v":1}`)
	}
	for _, query := range []string{
		"id=", "id=a&id=A&include=r&include=l[].x", "startsWith=a&matches=*|?b&exclude=c&startAfter=a", "metadataOnly=true", "start=-1",
	} {
		f.Add("GET", apitest.DocsPath, query, `"A:1-x"`, "")
	}
	f.Add("PUT", apitest.DocsPath, "id=users/", "", `{"r":"a","l":[{"x":"A"}],"@metadata":{"@collection":"X","@id":"z"}}`)
	f.Add("POST", apitest.DocsPath, "", "", `{"Ids":["a",null,""]}`)
	f.Add("POST", apitest.BulkDocsPath, "", "",
		`{"Commands":[{"Type":"PUT","Id":"a","Document":{},"ChangeVector":""},{"Type":"DELETE","Id":"a","IdPrefixed":true}]}`)
	f.Add("POST", "/databases/db1/attachments/bulk", "", "",
		`{"Attachments":[{"DocumentId":"a","Name":"x"},{"DocumentId":"a","Name":"y","Type":"Revision","ChangeVector":""}]}`)
	f.Add("POST", "/databases/db1/multi_get", "", "", `{"Requests":[{"Url":"/databases/db1/docs","Query":"?id=a","Headers":{"If-None-Match":"x"}},null]}`)
	f.Add("POST", "/databases/db1/queries", "", "",
		`{"Query":"from X where id() in ($p) include r limit 1","QueryParameters":{"p":["a"]},"Start":0,"PageSize":2}`)
	f.Add("POST", "/databases/db1/queries", "", "", `{"Query":"from @all_docs where startsWith(id(), 'a')"}`)

	n := apitest.Start(f)
	requests := 0
	f.Fuzz(func(t *testing.T, method, path, query, condition, body string) {
		if strings.HasPrefix(strings.ToLower(path), "/admin") && method != http.MethodGet {
			t.Skip("the request could delete or disable db1")
		}
		fuzzOnce(t, n.Handler, method, &url.URL{Path: path, RawQuery: query}, condition, body)
		if requests++; requests%100 == 0 {
			n.T = t
			n.CheckStorage()
		}
	})
}

// fuzzOnce sends one request and checks its response. condition is the value of both If-Match and
// If-None-Match.
func fuzzOnce(t *testing.T, handler http.Handler, method string, target *url.URL, condition, body string) {
	t.Helper()
	r := &http.Request{
		Method: method, URL: target, Host: "h", ContentLength: int64(len(body)),
		Header: http.Header{}, Body: http.NoBody, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
	}
	if body != "" {
		r.Body = readCloser{strings.NewReader(body)}
	}
	if condition != "" {
		r.Header["If-Match"] = []string{condition}
		r.Header["If-None-Match"] = []string{condition}
	}
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, r.WithContext(t.Context()))

	text := w.Body.Bytes()
	if method == http.MethodHead || w.Code == http.StatusNoContent || w.Code == http.StatusNotModified {
		if len(text) > 0 {
			t.Fatalf("response with status %d has the body %q, want none", w.Code, text)
		}
		return
	}
	if w.Header().Get("Attachment-Hash") != "" || !strings.HasPrefix(w.Header().Get("Content-Type"), "application/json") {
		return // attachments and other content can be anything
	}
	if !utf8.Valid(text) || !json.Valid(text) {
		t.Fatalf("status %d: the response is not valid JSON: %q", w.Code, text)
	}
	// RFC 6749 prescribes the errors of the token endpoint.
	isOAuthError := strings.Contains(strings.ToLower(target.Path), "/oauth/token") && strings.HasPrefix(string(text), `{"error":`)
	if w.Code < 400 || isOAuthError {
		return
	}
	if w.Code == http.StatusNotFound && bytes.HasPrefix(text, []byte(`{"Results":`)) {
		return // a missing document is not an error
	}
	var errorBody struct{ URL, Type, Message, Error *string }
	if err := json.Unmarshal(text, &errorBody); err != nil || errorBody.URL == nil || errorBody.Type == nil || errorBody.Message == nil || errorBody.Error == nil {
		t.Fatalf("status %d: want an error body with Url, Type, Message and Error (decoding error: %v): %s", w.Code, err, text)
	}
	switch {
	case w.Code < 500, w.Code == http.StatusNotImplemented, w.Code == http.StatusServiceUnavailable:
	case strings.HasSuffix(*errorBody.Type, ".RavenTimeoutException"):
		// The request has waited for replicas that do not exist.
	case strings.Contains(*errorBody.Error, "DoesNotExistException: "):
		// A missing document or attachment is reported with 500, because clients do not treat 404
		// as a failure.
	default:
		t.Fatalf("unexpected server error %d: %s", w.Code, text)
	}
}

// readCloser adds a no-op Close to a reader, so that it can be a request body.
type readCloser struct{ *strings.Reader }

func (readCloser) Close() error { return nil }
