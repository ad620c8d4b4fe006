package apitest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// Paths of routes that tests of several packages use.
const (
	BulkDocsPath      = "/databases/db1/bulk_docs"
	CountersPath      = "/databases/db1/counters"
	DocsPath          = "/databases/db1/docs"
	QueriesPath       = "/databases/db1/queries"
	SnapshotsPath     = "/databases/db1/snapshots"
	SubscriptionsPath = "/databases/db1/subscriptions"
	SeriesPath        = "/databases/db1/timeseries"
	CertificatesPath  = "/admin/certificates"
)

// OrderJSON returns a typical document of about 1 KB in the collection Orders. Only its Company
// depends on i: it is companies/<i%91>-A.
func OrderJSON(i int) string {
	var lines strings.Builder
	for l := range 5 {
		if l > 0 {
			lines.WriteByte(',')
		}
		fmt.Fprintf(&lines, `{"Product":"products/%d-A","ProductName":"Some product with a name %d","PricePerUnit":%d.50,"Quantity":%d,"Discount":0.05}`,
			l*7, l, l+3, l+1)
	}
	return fmt.Sprintf(`{"Company":"companies/%d-A","Employee":"employees/5-A","OrderedAt":"1997-03-04T00:00:00.0000000","Freight":45.03,`+
		`"ShipTo":{"Line1":"12 Harbour Road","City":"Bristol","PostalCode":"BS1 4ZZ","Country":"UK"},"Lines":[%s],"@metadata":{"@collection":"Orders"}}`,
		i%91, lines.String())
}

// DiscardWriter is an http.ResponseWriter that keeps nothing, so that only the handler is measured.
type DiscardWriter struct{ Headers http.Header }

// Header returns Headers.
func (w *DiscardWriter) Header() http.Header { return w.Headers }

// Write discards p.
func (w *DiscardWriter) Write(p []byte) (int, error) { return len(p), nil }

// WriteHeader does nothing.
func (w *DiscardWriter) WriteHeader(int) {}

// NextOperationID reserves an operation ID in db1.
func (n *Node) NextOperationID() string {
	n.T.Helper()
	return fmt.Sprintf("%.0f", n.Want(http.StatusOK, "GET", "/databases/db1/operations/next-operation-id", "").Get(n.T, "Id"))
}

// Put stores an empty document in a collection of db1.
func (n *Node) Put(id, collection string) {
	n.T.Helper()
	n.Want(http.StatusCreated, "PUT", DocsPath+"?id="+id, `{"@metadata":{"@collection":"`+collection+`"}}`)
}

// SizesSorter is the body of a request that defines the sorter Sizes.
const SizesSorter = `{"Sorters":[{"Name":"Sizes","Code":"// small ones first\nsize => ['s', 'm', 'l'].indexOf(size)"}]}`

// RemoteChangeVector is the change vector of a write on another replica.
const RemoteChangeVector = "B:1-1123456789012345678901"

// AddConflict adds a conflicting version of a document, as if another replica had sent it.
func (n *Node) AddConflict(t testing.TB, id string) {
	t.Helper()
	n.AddConflictVersion(t, id, `{"v":2}`)
}

// AddConflictVersion is like AddConflict, but text is the JSON of the conflicting version. An empty
// text adds a deletion.
func (n *Node) AddConflictVersion(t testing.TB, id, text string) {
	t.Helper()
	db, err := n.Server.Database(t.Context(), "db1")
	if err != nil {
		t.Fatal(err)
	}
	version := docstore.Version{
		ID: id, ChangeVector: RemoteChangeVector, LastModified: time.Unix(1e9, 0), Deleted: text == "",
	}
	if text != "" {
		if version.Data, err = jsondoc.Parse([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	cmd := database.AddConflict{In: version}
	if err := db.Do(t.Context(), &cmd); err != nil || !cmd.Added {
		t.Fatalf("AddConflict: Added = %v, error = %v; want true, nil", cmd.Added, err)
	}
}

// CounterOps returns the body of a request that applies ops to the counters of a document. ops
// holds one JSON object for each counter operation, separated by commas.
func CounterOps(id, ops string) string {
	return `{"Documents":[{"DocumentId":"` + id + `","Operations":[` + ops + `]}]}`
}

// UsersByName is the definition of an index on the documents of PutUsers.
const UsersByName = `{"Name":"Users/ByName","Maps":["from u in docs.Users select new { u.name, Double = u.age * 2 }"],"Fields":{"name":{"Storage":"Yes"}}}`

// PutUsers stores users with these names, as users/1, users/2 and so on. Their ages count up from 0.
func PutUsers(n *Node, names ...string) {
	n.T.Helper()
	for i, name := range names {
		n.Want(http.StatusCreated, "PUT", fmt.Sprintf("/databases/db1/docs?id=users/%d", i+1),
			fmt.Sprintf(`{"name":%q,"age":%d,"@metadata":{"@collection":"Users"}}`, name, i))
	}
}

// WaitForIndex waits until the index is no longer stale.
func WaitForIndex(n *Node, name string) {
	n.T.Helper()
	n.Want(http.StatusOK, "POST", "/databases/db1/queries",
		fmt.Sprintf(`{"Query":"from index '%s'","WaitForNonStaleResults":true}`, name)).WantField(n.T, false, "IsStale")
}

// AwaitOperation polls the state of an operation until the operation ends, and returns its last
// state. path is the prefix of the operation routes, such as /databases/db1/operations. id must be
// a float64, as Response.Get returns it.
func (n *Node) AwaitOperation(path string, id any) Response {
	n.T.Helper()
	for {
		resp := n.Want(http.StatusOK, "GET", fmt.Sprintf("%s/state?id=%.0f", path, id), "")
		if resp.Get(n.T, "Status") != "InProgress" {
			return resp
		}
		if err := n.T.Context().Err(); err != nil {
			n.T.Fatal(err)
		}
	}
}

// StartWithShops is like Start, but also stores three shops and their owner.
func StartWithShops(t *testing.T) *Node {
	t.Helper()
	n := Start(t)
	for id, text := range map[string]string{
		"shops/1":  `{"City":"Ulm","Size":7,"Owner":"people/1","Tags":["a","b"],"@metadata":{"@collection":"Shops"}}`,
		"shops/2":  `{"City":"Bonn","Size":30,"Owner":"people/1","Tags":[],"@metadata":{"@collection":"Shops"}}`,
		"shops/3":  `{"City":"ulm","Size":12,"Tags":["b"],"@metadata":{"@collection":"Shops"}}`,
		"people/1": `{"Name":"Ada","@metadata":{"@collection":"People"}}`,
	} {
		n.Want(http.StatusCreated, "PUT", DocsPath+"?id="+id, text)
	}
	return n
}

// AwaitStartedOperation is like AwaitOperation for an operation of db1. It reads the operation's ID
// from the given response.
func (n *Node) AwaitStartedOperation(started Response) Response {
	n.T.Helper()
	id, _ := started.Get(n.T, "OperationId").(float64)
	for {
		resp := n.Want(http.StatusOK, "GET", fmt.Sprintf("/databases/db1/operations/state?id=%.0f", id), "")
		if resp.Get(n.T, "Status") != "InProgress" {
			return resp
		}
	}
}

// LeaseSnapshot opens a snapshot of db1 for use in later requests. It returns the name and value of
// the header that selects the snapshot. state is the property State of the response: the last etag
// in the snapshot and the database ID, which a client sends back in a ReadSet.
func (n *Node) LeaseSnapshot() (header []string, state string) {
	n.T.Helper()
	resp := n.Want(http.StatusCreated, "POST", SnapshotsPath, "")
	token, _ := resp.Get(n.T, "Token").(string)
	state, _ = resp.Get(n.T, "State").(string)
	return []string{"Rookery-Snapshot", token}, state
}
