package docapi_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// This test reverts a document to a revision, and then deletes revisions by change vector and by
// document. Of the two routes that run as operations, it only checks that they start; they are
// given nothing to change.
func TestRevisions_RevertDocumentsAndDeleteRevisions(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const db = "/databases/db1"
	n.Want(http.StatusOK, "POST", db+"/admin/revisions/config", `{"Default":{}}`)
	first, _ := n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":1}`).Get(t, "ChangeVector").(string)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"v":2}`)
	n.Want(http.StatusNoContent, "POST", db+"/revisions/revert/docs", fmt.Sprintf(`{"IdToChangeVector":{"a":%q}}`, first))
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "").WantField(t, 1.0, "Results", 0, "v")

	for path, body := range map[string]string{
		db + "/revisions/revert":               `{"Time":"2024-01-02T03:04:05.0000000Z","Collections":["Nobody"]}`,
		db + "/admin/revisions/config/enforce": `{}`,
	} {
		n.Want(http.StatusAccepted, "POST", path, body).WantField(t, "A", "OperationNodeTag")
	}
	n.Want(http.StatusNotImplemented, "POST", db+"/admin/revisions/config/enforce", `{"ContinuationParameters":{"EtagBarriers":{"db1":1}}}`)
	byVector := fmt.Sprintf(`{"DocumentIds":["b","a"],"RevisionsChangeVectors":["A:99-x",%q]}`, first)
	n.Want(http.StatusOK, "DELETE", db+"/admin/revisions", byVector).WantField(t, 1.0, "TotalDeletes")
	n.Want(http.StatusNotFound, "GET", db+"/revisions?changeVector="+percentEncodeAll(first), "")
	n.Want(http.StatusOK, "DELETE", db+"/admin/revisions", `{"DocumentIds":["a"]}`).WantField(t, 2.0, "TotalDeletes")
	n.Want(http.StatusOK, "GET", db+"/revisions/count?id=a", "").WantField(t, 0.0, "RevisionsCount")
}

// percentEncodeAll percent-encodes every byte of s.
func percentEncodeAll(s string) (escaped string) {
	for i := range len(s) {
		escaped += fmt.Sprintf("%%%02X", s[i])
	}
	return escaped
}
