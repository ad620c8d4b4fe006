package api

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/server/openapi"
)

// Descriptions of routes are in describe_*.go. A new route needs one: a line in the group it belongs to, such as
//
//	{At: "GET /databases/{db}/revisions/count", Does: "Counts the revisions of a document.", Query: []openapi.Param{documentID}, Gives: []string{"200 {RevisionsCount: int}"}},
//
// and a section in docs/http.md for what a line cannot tell; "make golden" writes the parameters into it. Tests compare each description with what
// routes are asked and answer.
func descriptions() []openapi.Group {
	return []openapi.Group{
		{Name: "Documents", Routes: describeDocuments()},
		{Name: "Snapshots", Routes: describeSnapshots()},
		{Name: "Queries", Routes: describeQueries()},
		{Name: "Indexes", Routes: describeIndexes()},
		{Name: "Attachments", Routes: describeAttachments()},
		{Name: "Counters", Routes: describeCounters()},
		{Name: "Time series", Routes: describeTimeSeries()},
		{Name: "Revisions", Routes: describeRevisions()},
		{Name: "IDs and compare-exchange", Routes: describeIDs()},
		{Name: "Export and import", Routes: describeTransfer()},
		{Name: "Restore", Routes: describeRestore()},
		{Name: "Database management", Routes: describeDatabase()},
		{Name: "Connection strings", Routes: describeConnectionStrings()},
		{Name: "Tasks", Routes: append(describeTasks(), describeOngoingTasks()...)},
		{Name: "Subscriptions", Routes: append(describeSubscriptions(), describeWorkers()...)},
		{Name: "Replication between clusters", Routes: describeReplication()},
		{Name: "ETL", Routes: describeETL()},
		{Name: "Queue sinks", Routes: describeQueueSinks()},
		{Name: "Backups", Routes: describeBackups()},
		{Name: "Definitions", Routes: describeDefinitions()},
		{Name: "Database diagnostics", Routes: describeInside()},
		{Name: "Server-wide database management", Routes: describeDatabases()},
		{Name: "Operations", Routes: describeOperations()},
		{Name: "Node and cluster", Routes: describeNode()},
		{Name: "Certificates", Routes: describeSecurity()},
		{Name: "Server certificates", Routes: describeServerCertificates()},
		{Name: "API keys", Routes: describeAPIKeys()},
		{Name: "Audit log", Routes: describeAudit()},
		{Name: "Secret store", Routes: describeSecretStore()},
	}
}

// surface puts the descriptions beside what the table of routes says. A description without a route, or the reverse, is an error.
func surface(list []route, version string) (*openapi.Surface, error) {
	s := &openapi.Surface{
		Title: "Rookery", Version: version, Types: slices.Concat(types(), backupTypes(), replicationTypes(), etlTypes()), Headers: requestHeaders(), Groups: descriptions(), Failure: "Failure",
		Summary: "A distributed JSON document database. Paths and parameter names are case-insensitive.",
	}
	needs := make(map[string]string, len(list))
	for _, rt := range list {
		needs[rt.method+" "+rt.path] = rt.needs.String()
	}
	for _, g := range s.Groups {
		for i := range g.Routes {
			at := g.Routes[i].At
			if needs[at] == "" {
				return nil, fmt.Errorf("%s is described under %q, once too often or without being in routes.go", at, g.Name)
			}
			g.Routes[i].Needs = needs[at]
			delete(needs, at)
		}
	}
	for at := range needs {
		return nil, fmt.Errorf(`%s is not described: add {At: %q, Does: …, Query: …, Takes: …, Gives: …} to a group in internal/server/api/describe_*.go`, at, at)
	}
	return s, nil
}

// contract is the OpenAPI document of a node, made when somebody asks for it.
type contract struct {
	text []byte
	etag string
}

func newContract(list []route, version string) func() (contract, error) {
	return sync.OnceValues(func() (contract, error) {
		s, err := surface(list, version)
		if err != nil {
			return contract{}, err
		}
		text, err := openapi.Document(s)
		sum := sha256.Sum256(text)
		return contract{text: text, etag: hex.EncodeToString(sum[:8])}, err
	})
}

// getOpenAPI answers with the OpenAPI document of all routes.
func (h *handler) getOpenAPI(r *request) error {
	c, err := h.contract()
	if err != nil || r.notModified(c.etag) {
		return err
	}
	r.raw(c.text)
	return nil
}
