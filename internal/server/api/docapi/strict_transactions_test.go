package docapi_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// sessionNode sends the requests of cluster-wide sessions.
type sessionNode struct {
	*apitest.Node
	t *testing.T
}

func (n sessionNode) setMode(mode string) {
	n.t.Helper()
	n.Want(204, "PUT", "/databases/db1/admin/configuration/settings", `{"Consistency.Mode":"`+mode+`"}`)
}

type savedResult struct {
	Vector  string `json:"@change-vector"`
	Deleted bool
}

// save commits a cluster-wide transaction, and returns the result of its first command.
func (n sessionNode) save(wantStatus int, requestID string, commands ...string) savedResult {
	n.t.Helper()
	body := `{"TransactionMode":"ClusterWide","Commands":[` + strings.Join(commands, ",") + `]}`
	resp := n.Want(wantStatus, "POST", "/databases/db1/bulk_docs?raft-request-id="+requestID, body)
	var decoded struct{ Results [1]savedResult }
	if err := json.Unmarshal([]byte(resp.Body), &decoded); err != nil {
		n.t.Fatal(err)
	}
	return decoded.Results[0]
}

// load returns the change vector of a document, or of the guard of a missing one.
func (n sessionNode) load(id string) string {
	n.t.Helper()
	var decoded struct {
		Results [1]struct {
			Metadata savedResult `json:"@metadata"`
		}
		CompareExchangeValueIncludes map[string]struct{ ChangeVector string }
	}
	resp := n.Want(200, "GET", "/databases/db1/docs?txMode=ClusterWide&id="+id+"&id=other", "")
	if err := json.Unmarshal([]byte(resp.Body), &decoded); err != nil {
		n.t.Fatal(err)
	}
	return decoded.Results[0].Metadata.Vector + decoded.CompareExchangeValueIncludes["rvn-atomic/"+id].ChangeVector
}

func putOver(id, vector string) string {
	return fmt.Sprintf(`{"Type":"PUT","Id":%q,"OriginalChangeVector":%q,"Document":{}}`, id, vector)
}

func deleteOver(id, vector string) string {
	return fmt.Sprintf(`{"Type":"DELETE","Id":%q,"OriginalChangeVector":%q}`, id, vector)
}

const takeLock = `{"Type":"CompareExchangePUT","Id":"lock","Index":0,"Document":{"Object":1}}`

func TestStrictTransaction_SeesOrdinaryWrites(t *testing.T) {
	t.Parallel()
	n := sessionNode{apitest.Start(t), t}
	for _, firstMode := range []string{"Available", "Strict"} {
		id, path := firstMode, "/databases/db1/docs?id="+firstMode
		n.setMode(firstMode)
		created := n.save(201, "", putOver(id, "")).Vector
		n.setMode("Strict")
		n.Want(204, "DELETE", path, "")
		n.save(409, "", putOver(id, created))

		saved := n.save(201, "", putOver(id, n.load(id))).Vector
		if loaded := n.load(id); loaded != saved {
			t.Errorf("loaded %q, want the saved vector %q", loaded, saved)
		}
		n.Want(201, "PUT", path, `{}`, "If-Match", `"`+saved+`"`)
		n.save(409, "", putOver(id, saved))
		n.save(409, "", deleteOver(id, saved))
		n.save(201, "", deleteOver(id, n.load(id)))
		n.Want(404, "GET", path+"&txMode=ClusterWide", "")
		n.Want(201, "PUT", path, `{}`)
		n.save(409, "", putOver(id, ""))
	}
}

func TestStrictTransaction_RetryGetsFirstOutcome(t *testing.T) {
	t.Parallel()
	n := sessionNode{apitest.Start(t), t}
	n.setMode("Strict")
	first := n.save(201, "won", putOver("a", ""), takeLock)
	if again := n.save(201, "won", putOver("a", ""), takeLock); again != first {
		t.Errorf("the retry got %+v, want %+v", again, first)
	}
	n.Want(201, "PUT", "/databases/db1/docs?id=a", `{}`)
	n.save(409, "", putOver("a", n.save(201, "won", putOver("a", ""), takeLock).Vector))

	n.save(409, "", putOver("b", ""), takeLock)
	n.Want(404, "GET", "/databases/db1/docs?id=b", "")

	n.save(409, "lost", putOver("a", ""))
	for _, mode := range []string{"Strict", "Strict", "Available"} {
		n.setMode(mode)
		if !n.save(201, "delete", deleteOver("a", "")).Deleted || n.save(201, "missing", deleteOver("a", "")).Deleted {
			t.Errorf("%s: want Deleted only for the first of two deletes", mode)
		}
		n.save(409, "lost", putOver("a", ""))
	}
}

func TestStrictTransaction_GuardsOutlastTheMode(t *testing.T) {
	t.Parallel()
	n := sessionNode{apitest.Start(t), t}
	n.setMode("Strict")
	n.save(201, "", putOver("kept", ""), putOver("changed", ""), putOver("deleted", ""))
	kept, changed, deleted := n.load("kept"), n.load("changed"), n.load("deleted")
	n.save(201, "", putOver("changed", changed), deleteOver("deleted", deleted))
	n.setMode("Available")
	n.save(409, "", putOver("changed", changed))
	n.save(409, "", putOver("deleted", deleted))
	n.save(409, "", putOver("kept", ""))
	saved := n.save(201, "", putOver("kept", kept)).Vector
	n.setMode("Strict")
	n.save(409, "", putOver("kept", kept))
	n.save(201, "", putOver("kept", saved))
}

func TestStrictTransaction_ObeysUniqueConstraints(t *testing.T) {
	t.Parallel()
	n := sessionNode{startWithUniqueEmails(t), t}
	n.save(409, "", emailPut("x", "a"), takeLock)
	saved := n.save(201, "", emailPut("x", "c"), takeLock).Vector
	n.Want(409, "PUT", "/databases/db1/docs?id=y", emailDoc("c"))
	n.save(201, "", emailPut("y", "c"), putOver("x", saved)) // x leaves the collection.
}
