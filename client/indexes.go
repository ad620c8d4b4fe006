package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
)

// An Index is an index definition. Maps select the fields to index from each document. The optional
// Reduce aggregates the results of the maps by group.
//
// Maps and Reduce are written in JavaScript, or as C# LINQ queries like those in the RavenDB
// documentation:
//
//	Maps: []string{"from o in docs.Orders select new { o.Company, Count = 1, o.Total }"},
//	Reduce: `from r in results group r by r.Company into g
//		select new { Company = g.Key, Count = g.Sum(x => x.Count), Total = g.Sum(x => x.Total) }`,
type Index struct {
	Name   string
	Maps   []string
	Reduce string                `json:",omitempty"`
	Fields map[string]IndexField `json:",omitempty"`
	// OutputReduceToCollection optionally names a collection in which each reduce result is also
	// stored as a document.
	OutputReduceToCollection string `json:",omitempty"`
	// Archived is "ExcludeArchived", "IncludeArchived" or "ArchivedOnly". If it is empty, an existing
	// index keeps its behavior, and a new one gets the database's default.
	Archived string `json:"ArchivedDataProcessingBehavior,omitempty"`
}

// IndexField specifies how a field is indexed. With the zero value, strings are compared
// case-insensitively.
type IndexField struct {
	// Indexing is "Search" for full-text search, "Exact" to respect case, or "No" for no indexing.
	Indexing string `json:",omitempty"`
	Analyzer string `json:",omitempty"`
	// Storage is "Yes" to store the value in the index, so that it can be read without loading the
	// document.
	Storage string        `json:",omitempty"`
	Vector  VectorOptions `json:",omitzero"`
}

// PutIndexes creates the given indexes, replacing existing indexes with the same names.
//
// It does not wait for the indexes to be built; a query can do so with [WaitForNonStale]. While a
// changed index is being built, its old version continues to serve queries.
func (s *Store) PutIndexes(ctx context.Context, indexes ...Index) error {
	body, err := json.Marshal(struct{ Indexes []Index }{indexes})
	if err != nil {
		return &UsageError{"Index", err.Error()}
	}
	resp, err := s.do(ctx, &call{
		method: http.MethodPut, path: "/admin/indexes", query: url.Values{"raft-request-id": {newRequestID()}}, body: body, effect: idempotent,
	})
	if err != nil {
		return err
	}
	var result struct {
		Results []struct{ RaftCommandIndex int64 }
	}
	if err := json.Unmarshal(resp.body, &result); err != nil {
		return &AnswerError{resp.url, err}
	}
	for _, r := range result.Results {
		s.observeRaftIndex(r.RaftCommandIndex)
	}
	return nil
}
