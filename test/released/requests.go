package released

import (
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
)

// query is a line of queries.txt: the name of a database, a space, and the RQL text of a query on
// that database.
type query struct{ database, text string }

func readQueries(testdata string) ([]query, error) {
	lines, err := readLines(filepath.Join(testdata, "queries.txt"))
	queries := make([]query, len(lines))
	for i, line := range lines {
		queries[i].database, queries[i].text, _ = strings.Cut(line, " ")
	}
	return queries, err
}

func (q query) body() string { return `{"Query":` + quote(q.text) + `,"WaitForNonStaleResults":true}` }

// databasePaths lists the paths that are read from every database, relative to /databases/NAME.
var databasePaths = []string{
	"/stats/detailed", "/collections/stats", "/admin/record", "/configuration/client", "/revisions/config",
	"/revisions/conflicts/config", "/expiration/config", "/refresh/config", "/documents-compression/config", "/timeseries/config",
	"/analyzers", "/sorters", "/debug/identities", "/cmpxchg?startsWith=", "/revisions/bin?pageSize=1000", "/indexes?pageSize=100",
	"/indexes/stats", "/indexes/errors", "/subscriptions",
}

// followUpRequests lists the final requests to each database, in order, in the form that
// sendRecorded takes. They show that the data can be modified as well as read. writeKilled creates
// the databases Killed and KilledSecret, and data.txt creates the others. The database Closed is
// disabled and locked against deletion, so its requests first check both, and then enable it.
var followUpRequests = map[string][]string{
	"Shop": {
		"POST /databases/Shop/identity/next?name=invoices",
		"GET /databases/Shop/hilo/next?tag=customers",
		`PATCH /databases/Shop/docs?id=products/coffee {"Patch":{"Script":"this.Price = 77.70"}}`,
		`PUT /databases/Shop/docs?id=products/new {"Name":"New","Price":88.80,"Maker":"companies/1","@metadata":{"@collection":"Products"}}`,
		"DELETE /databases/Shop/docs?id=products/tea",
		"GET /databases/Shop/revisions/count?id=products/tea",
		`RUN /databases/Shop/queries {"Query":"from index 'Products/WithMaker'","WaitForNonStaleResults":true}`,
		"GET /databases/Shop/indexes/terms?name=Products/WithMaker&field=Cents",
		`PUT /databases/Shop/cmpxchg?key=later&index=0 {"Object":"taken"}`,
		"GET /databases/Shop/cmpxchg?key=later",
		`PUT /databases/Shop/docs?id=notes/trimmed {"Version":6,"@metadata":{"@collection":"Notes"}}`,
		"GET /databases/Shop/revisions?id=notes/trimmed&start=1", // without the new revision, whose time differs
	},
	"Secret": {
		`PUT /databases/Secret/docs?id=users/3 {"Name":"Jimmy Olsen","@metadata":{"@collection":"Users"}}`,
		`POST /databases/Secret/identity/next?name=heroes`,
		"GET /databases/Secret/collections/stats",
	},
	"Closed": {
		"GET /databases/Closed/docs?id=a",
		`DELETE /admin/databases {"DatabaseNames":["Closed"],"HardDelete":true}`,
		`POST /admin/databases/enable {"DatabaseNames":["Closed"]}`,
		"GET /databases/Closed/docs?id=a",
	},
	"Killed":       {`PUT /databases/Killed/docs?id=new {"After":"the kill"}`, "GET /databases/Killed/collections/stats"},
	"KilledSecret": {`PUT /databases/KilledSecret/docs?id=new {"After":"the kill"}`, "GET /databases/KilledSecret/collections/stats"},
}

// listRequests inspects the data of a server, and returns requests for sendRecorded that cover
// everything in each of its databases. The disabled database Closed cannot be inspected, and gets
// only its followUpRequests.
func listRequests(s *server, queries []query) ([]string, error) {
	requests := []string{"GET /databases", "GET /admin/analyzers", "GET /admin/sorters"}
	var list struct{ Databases []struct{ Name string } }
	if err := s.getJSON("/databases", &list); err != nil {
		return nil, err
	}
	for _, d := range list.Databases {
		if d.Name != "Closed" {
			more, err := databaseRequests(s, d.Name, queries)
			if err != nil {
				return nil, err
			}
			requests = append(requests, more...)
		}
		requests = append(requests, followUpRequests[d.Name]...)
	}
	return requests, nil
}

func databaseRequests(s *server, database string, queries []query) ([]string, error) {
	base := "/databases/" + database
	var requests []string
	for _, q := range queries { // queries come first, because they wait for the indexes
		if q.database == database {
			requests = append(requests, "POST "+base+"/queries "+q.body())
		}
	}
	for _, path := range databasePaths {
		requests = append(requests, "GET "+base+path)
	}
	documents, err := requestsForDocuments(s, database)
	return append(requests, documents...), err
}

// metadata is the part of a document's metadata from which its requests are derived: its ID, its
// collection, and its extensions (such as attachments).
type metadata struct {
	ID          string                  `json:"@id"`
	Collection  string                  `json:"@collection"`
	Flags       string                  `json:"@flags"`
	Attachments []struct{ Name string } `json:"@attachments"`
	Series      []string                `json:"@timeseries"`
}

// sampledDocuments is the number of documents in each collection that are requested individually.
// One hash over all documents of the database covers the rest. In the database Shop, this limit
// applies only to the collection Orders, and all other documents are requested.
const sampledDocuments = 8

// requestsForDocuments returns the requests for the documents of a database, and for their
// extensions.
func requestsForDocuments(s *server, database string) ([]string, error) {
	base := "/databases/" + database
	allDocumentsPath := base + "/docs?startsWith=&pageSize=100000"
	var response struct {
		Results []struct {
			Metadata metadata `json:"@metadata"`
		}
	}
	if err := s.getJSON(allDocumentsPath, &response); err != nil {
		return nil, err
	}
	requests := []string{"SUM " + allDocumentsPath}
	count := map[string]int{}
	for _, document := range response.Results {
		m := document.Metadata
		count[m.Collection]++
		if count[m.Collection] <= sampledDocuments || database == "Shop" && m.Collection != "Orders" {
			requests = append(requests, requestsForDocument(base, m)...)
		}
	}
	if database == "Shop" { // data.txt deletes these documents, so the list above lacks them
		requests = append(requests, "GET "+base+"/revisions?id=products/gone", "GET "+base+"/revisions?id=secrets/1",
			"GET "+base+"/docs?id=products/gone", "GET "+base+"/revisions?id=accounts/closed",
			"GET "+base+"/revisions?id=accounts/missing")
	}
	return requests, nil
}

func requestsForDocument(base string, m metadata) []string {
	id := url.QueryEscape(m.ID)
	requests := []string{"GET " + base + "/docs?id=" + id}
	flags := strings.Split(m.Flags, ", ")
	if slices.Contains(flags, "HasRevisions") {
		requests = append(requests, "GET "+base+"/revisions?pageSize=100&id="+id, "GET "+base+"/revisions/count?id="+id)
	}
	if slices.Contains(flags, "HasCounters") {
		requests = append(requests, "GET "+base+"/counters?full=true&docId="+id)
	}
	for _, a := range m.Attachments {
		requests = append(requests, "GET "+base+"/attachments?id="+id+"&name="+url.QueryEscape(a.Name))
	}
	if slices.Contains(flags, "HasTimeSeries") {
		requests = append(requests, "GET "+base+"/timeseries/stats?docId="+id)
		for _, name := range m.Series {
			requests = append(requests, fmt.Sprintf("GET %s/timeseries?full=true&docId=%s&name=%s", base, id, url.QueryEscape(name)))
		}
	}
	return requests
}
