package docapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// A bulk request returns one stream: the metadata of each attachment, then the contents of the
// attachments that exist. The test also checks that an attachment cannot be read from a leased
// snapshot.
func TestAttachments_BulkReturnsMetadataThenContents(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const path = "/databases/db1/attachments"
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusCreated, "PUT", path+"?id=a&name=one", "first content")
	n.Want(http.StatusCreated, "PUT", path+"?id=a&name=two", "second content")
	resp := n.Want(http.StatusOK, "POST", path+"/bulk",
		`{"Attachments":[{"DocumentId":"a","Name":"two"},{"DocumentId":"a","Name":"none"},{"DocumentId":"a","Name":"one"}]}`)
	offset := 0
	for _, part := range []string{`"Name":"two"`, `,null,`, `"Name":"one"`, "second content", "first content"} {
		i := strings.Index(resp.Body[offset:], part)
		if i < 0 {
			t.Fatalf("missing %q after byte %d of %s", part, offset, resp.Body)
		}
		offset += i
	}
	snapshotHeader, _ := n.LeaseSnapshot()
	n.Want(http.StatusBadRequest, "GET", path+"?id=a&name=one", "", snapshotHeader...).WantError(t, "BadRequestException", "Rookery-Snapshot")
}

func TestAttachments_BulkDeleteChecksChangeVectors(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const path = "/databases/db1/attachments"
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusCreated, "PUT", path+"?id=a&name=one", "first content")
	current := n.Want(http.StatusCreated, "PUT", path+"?id=a&name=two", "second content").Get(t, "ChangeVector").(string)
	deleteBoth := func(wantStatus int, changeVector string, wantAttachments float64) {
		t.Helper()
		n.Want(wantStatus, "DELETE", path+"/bulk", `{"Attachments":[{"DocumentId":"a","Name":"one","ChangeVector":null},`+
			`{"DocumentId":"a","Name":"two","ChangeVector":`+changeVector+`}]}`)
		n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, wantAttachments, "CountOfAttachments")
	}
	deleteBoth(http.StatusConflict, `"A:1-x"`, 2)
	deleteBoth(http.StatusBadRequest, `7`, 2)
	deleteBoth(http.StatusNoContent, `"`+current+`"`, 0)
	deleteBoth(http.StatusConflict, `"`+current+`"`, 0) // The attachment no longer exists.
}
