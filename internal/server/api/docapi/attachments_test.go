package docapi_test

import (
	"bytes"
	"errors"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const attachmentsPath = "/databases/db1/attachments"

// multipartBatch builds a multipart body with the commands, followed by the attachment contents.
func multipartBatch(commands string, contents ...string) (body, contentType string) {
	var b bytes.Buffer
	w := multipart.NewWriter(&b)
	_ = w.WriteField("main", `{"Commands":[`+commands+`]}`) // writes to a bytes.Buffer cannot fail
	for _, c := range contents {
		_ = w.WriteField("any name", c)
	}
	_ = w.Close()
	return b.String(), w.FormDataContentType()
}

// A malformed form stores nothing, and the error gives the reason.
func TestBulkDocs_RejectsMalformedForms(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.Start(t)
	defer n.CheckStorage()
	const commands = `{"Type":"PUT","Id":"a","Document":{}},{"Type":"AttachmentPUT","Id":"a","Name":"x"}`
	wantRejected := func(status int, class, substring, body, contentType string) {
		t.Helper()
		n.Want(status, "POST", apitest.BulkDocsPath, body, "Content-Type", contentType).WantError(t, class, substring)
		n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, 0.0, "CountOfDocuments")
		n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, 0.0, "CountOfUniqueAttachments")
	}
	const badRequest = "BadRequestException"
	body, contentType := multipartBatch(commands)
	wantRejected(400, badRequest, "contents for 0 of 1", body, contentType)
	body, contentType = multipartBatch(commands, "x", "y")
	wantRejected(400, badRequest, "more parts than its 1", body, contentType)
	body, contentType = multipartBatch(commands, strings.Repeat("long", 300_000))
	wantRejected(400, badRequest, "read request body", body[:len(body)-90], contentType) // truncated in the content
	// truncated in the first part's header
	wantRejected(400, badRequest, "form-data", body[:20], contentType)
	wantRejected(400, badRequest, "no boundary", body, "multipart/form-data")
	wantRejected(400, badRequest, "no first part", body, "multipart/form-data; boundary=other")
	wantRejected(400, badRequest, "not main", strings.Replace(body, `"main"`, `"other"`, 1), contentType)
	wantRejected(400, badRequest, "a part of a multipart/form-data body", `{"Commands":[`+commands+`]}`, "text/json")
	body, contentType = multipartBatch(commands+`,{"Type":"AttachmentPUT","Id":"nobody","Name":"x"}`, "x", "y")
	wantRejected(500, "DocumentDoesNotExistException", "nobody", body, contentType)
}

// A copy cannot overwrite an existing attachment, even if the names differ in case, and the error
// says so.
func TestBulkDocs_CopyRejectsExistingAttachmentName(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	body, contentType := multipartBatch(`{"Type":"PUT","Id":"a","Document":{}},{"Type":"AttachmentPUT","Id":"a","Name":"x"}`, "content")
	n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, body, "Content-Type", contentType)
	n.Want(http.StatusConflict, "POST", apitest.BulkDocsPath,
		`{"Commands":[{"Type":"AttachmentCOPY","Id":"a","Name":"x","DestinationId":"a","DestinationName":"X"}]}`).
		WantError(t, "ConcurrencyException", "but was expected not to exist")
}

// An attachment can refer to a document with a server-generated ID in the same batch.
func TestBulkDocs_AttachesToServerGeneratedIDs(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	defer n.CheckStorage()
	body, contentType := multipartBatch(`{"Type":"PUT","Id":"users/","Document":{}},{"Type":"AttachmentPUT","Id":"users/","Name":"x"}`, "content")
	resp := n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, body, "Content-Type", contentType)
	id, _ := resp.Get(t, "Results", 0, "@id").(string)
	resp.WantField(t, id, "Results", 1, "Id")
	if got := n.Want(http.StatusOK, "GET", attachmentsPath+"?name=X&id="+id, ""); got.Body != "content" || got.Header["Content-Type"] != nil {
		t.Errorf("attachment = %q with headers %v, want \"content\" without a Content-Type", got.Body, got.Header)
	}

	n.Want(http.StatusNoContent, "PUT", "/databases/db1/admin/configuration/client", `{"IdentityPartsSeparator":":"}`)
	body, contentType = multipartBatch(`{"Type":"PUT","Id":"users:","Document":{}},{"Type":"AttachmentPUT","Id":"users:","Name":"x"}`, "content")
	n.Want(http.StatusCreated, "POST", apitest.BulkDocsPath, body, "Content-Type", contentType)
}

// An attachment uploaded by another user may be an HTML page with scripts, so the response headers
// must keep browsers from running them.
func TestAttachments_BlockScriptsInBrowsers(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	defer n.CheckStorage()
	n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?id=a", `{}`)
	n.Want(http.StatusCreated, "PUT", attachmentsPath+"?id=a&name=x.html&contentType=text/html", "<script>1</script>")
	got := n.Want(http.StatusOK, "GET", attachmentsPath+"?id=a&name=x.html", "").Header
	if policy := got.Get("Content-Security-Policy"); !strings.Contains(policy, "script-src 'none'") || got.Get("X-Content-Type-Options") != "nosniff" {
		t.Errorf("headers = %v, want script-src 'none' and nosniff", got)
	}
}

// Range requests follow RFC 9110. An unsatisfiable range gets the usual JSON error. The last
// argument of checkRange is the expected body or, for status 416, a substring of the error.
func TestAttachments_ServeByteRanges(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusCreated, "PUT", attachmentsPath+"?id=a&name=x", `0123456789`)
	checkRange := func(status int, rangeHeader, body string) {
		t.Helper()
		resp := n.Want(status, "GET", attachmentsPath+"?id=a&name=x", "", "Range", rangeHeader)
		if status == http.StatusRequestedRangeNotSatisfiable {
			resp.WantError(t, "BadRequestException", body)
		} else if resp.Body != body {
			t.Errorf("%s: got %q, want %q", rangeHeader, resp.Body, body)
		}
	}
	checkRange(206, "bytes=2-4", "234")
	checkRange(206, "bytes=8-", "89")
	checkRange(206, "bytes=-1", "9")
	checkRange(200, "pages=1-2", "0123456789")
	checkRange(416, "bytes=10-", "10 bytes")
	checkRange(416, "bytes=4-2", "bytes=4-2")
}

// A bulk response has one part with the metadata, and one part for each attachment that exists.
func TestAttachments_BulkResponseIsMultipart(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusCreated, "PUT", attachmentsPath+"?id=a&name=x&contentType=text/x", `first`)
	n.Want(http.StatusCreated, "PUT", attachmentsPath+"?id=a&name=y", ``)
	resp := n.Want(http.StatusOK, "POST", attachmentsPath+"/bulk",
		`{"Attachments":[{"DocumentId":"a","Name":"x"},{"DocumentId":"a","Name":"z"},{"DocumentId":"a","Name":"y"}]}`)
	n.Want(http.StatusBadRequest, "POST", attachmentsPath+"/bulk", `{"Attachments":[{"DocumentId":"a"}]}`).WantError(t, "BadRequestException", "DocumentId and Name")
	_, params, err := mime.ParseMediaType(resp.Header.Get("Content-Type"))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for r := multipart.NewReader(strings.NewReader(resp.Body), params["boundary"]); ; {
		formPart, err := r.NextPart()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(formPart)
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, string(text))
	}
	if len(got) != 3 || got[1] != "first" || got[2] != "" {
		t.Fatalf("parts = %q, want the metadata, \"first\" and an empty part", got)
	}
	list := apitest.Response{Body: got[0]}
	list.WantField(t, "text/x", "Attachments", 0, "ContentType")
	list.WantField(t, nil, "Attachments", 1)
	list.WantField(t, 0.0, "Attachments", 2, "Size")
}
