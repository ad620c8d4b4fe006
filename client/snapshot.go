package client

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// snapshotHeader names the snapshot from which a request reads.
const snapshotHeader = "Rookery-Snapshot"

// allDocuments is the name that represents all collections in a read set.
const allDocuments = "@all_docs"

// snapshot identifies the server snapshot from which a session reads, and holds the session's read
// set: the documents, ID prefixes and collections that it has read. A save sends the read set, and
// the server rejects the save if any part of it has changed since the snapshot.
type snapshot struct {
	token string
	state string // the server's identifier for the database state
	ended bool   // the session has been saved or ended

	documents   map[string]readDocument // by idKey
	prefixes    map[string]bool
	collections map[string]bool
}

// readDocument is the entry for one document in a read set.
type readDocument struct {
	ID           string  `json:"Id"`
	ChangeVector *string // nil if the document did not exist
}

// SnapshotSession starts a session that acts as a single transaction. All its loads and queries
// read from one snapshot of the database, which the server holds for at most 30 seconds.
//
// [Session.SaveChanges] succeeds only if nothing that the session has read has changed since the
// snapshot, including documents that it found to be missing. Otherwise it returns a
// [*ConcurrencyError], and the work must be repeated in a new session. [Store.Transact] does that
// automatically.
//
// The session cannot read after it has been saved. Call [Session.End] to release the snapshot;
// otherwise the server holds it until it expires. If the snapshot expires, or the server drops it
// to make room for writes, reads return a [*SnapshotOverError], but the documents that were read
// earlier can still be saved.
func (s *Store) SnapshotSession(ctx context.Context) (*Session, error) {
	session := s.SessionWith(SessionOptions{})
	session.options.LastWriteWins = false
	if err := session.countRequest(); err != nil {
		return nil, err
	}
	resp, err := s.do(ctx, &call{
		method: http.MethodPost, path: "/snapshots", query: url.Values{"seconds": {snapshotSeconds}}, effect: idempotent,
	})
	if err != nil {
		return nil, err
	}
	var opened struct{ Token, State string }
	if err := json.Unmarshal(resp.body, &opened); err != nil {
		return nil, &AnswerError{resp.url, err}
	}
	session.pinnedNode = resp.node // the snapshot exists only on this node
	session.snapshot = &snapshot{
		token: opened.Token, state: opened.State,
		documents: map[string]readDocument{}, prefixes: map[string]bool{}, collections: map[string]bool{},
	}
	return session, nil
}

// End releases the snapshot of a session created by [Store.SnapshotSession]. It does not wait for
// the server. For other sessions, End does nothing.
func (s *Session) End() {
	if s.snapshot == nil || s.snapshot.ended {
		return
	}
	s.snapshot.ended = true
	token, nodeURL := s.snapshot.token, s.pinnedNode
	s.store.goroutines.Start(func(ctx context.Context) {
		// If this fails, the snapshot expires on its own.
		_, _ = s.store.do(ctx, &call{method: http.MethodDelete, path: "/snapshots", effect: idempotent, snapshot: token, node: nodeURL})
	})
}

// read sends a read request, against the session's snapshot if it has one.
func (s *Session) read(ctx context.Context, c *call) (*response, error) {
	if s.snapshot != nil {
		if s.snapshot.ended {
			return nil, &UsageError{"a read after SaveChanges or End", "begin another SnapshotSession"}
		}
		c.snapshot = s.snapshot.token
	}
	return s.do(ctx, c)
}

// readExtension counts and sends a read of attachments, counters, time series or revisions.
// Snapshot sessions may not make such reads, because a save can validate only documents.
func (s *Session) readExtension(ctx context.Context, c *call) (*response, error) {
	if s.snapshot != nil {
		return nil, &UsageError{"GET " + c.path + " in a SnapshotSession", "read it in another session: a save checks documents only"}
	}
	if err := s.countRequest(); err != nil {
		return nil, err
	}
	return s.read(ctx, c)
}

// recordRead adds a document to the read set. changeVector is empty if the document did not exist.
// recordRead does nothing unless the session has a snapshot.
func (s *Session) recordRead(id, changeVector string) {
	if s.snapshot == nil || id == "" {
		return
	}
	d := readDocument{ID: id}
	if changeVector != "" {
		d.ChangeVector = &changeVector
	}
	s.snapshot.documents[idKey(id)] = d
}

func (s *Session) recordReads(documents []*rawDocument) {
	for _, d := range documents {
		if d != nil && !d.projection {
			s.recordRead(d.id, d.changeVector)
		}
	}
}

// recordLoad adds the result of a load by ID to the read set.
func (s *Session) recordLoad(fetched fetchResult) {
	for i, id := range fetched.ids {
		if fetched.results[i] == nil {
			s.recordRead(id, "")
		}
	}
	s.recordReads(fetched.results)
	s.recordReads(fetched.includes)
}

func (s *Session) recordPrefix(prefix string) {
	if s.snapshot != nil {
		s.snapshot.prefixes[prefix] = true
	}
}

// These patterns classify a query by its text and its index. The first two may also match inside a
// string literal, which only makes the session more conservative than necessary.
var (
	loadPattern            = regexp.MustCompile(`(?i)\bload\b`)
	nonDocumentReadPattern = regexp.MustCompile(`(?i)\b(cmpxchg|counter|counterRaw|counters|timeseries)\s*\(`)
	autoIndexPattern       = regexp.MustCompile(`^Auto/(.*?)/By`)
)

// recordQuery adds to the read set the collections that a query could have matched or loaded
// documents from. It infers them from the name of the index that served the query: "AllDocs",
// "collection/<name>" or "Auto/<collection>/By<fields>". A query that uses the keyword "load" can
// read any collection. Queries of static indexes, or of data other than documents, are errors.
func (s *Session) recordQuery(rql, index string) error {
	if s.snapshot == nil {
		return nil
	}
	if match := nonDocumentReadPattern.FindString(rql); match != "" {
		return &UsageError{"a query with " + match + "…) in a SnapshotSession", "read it in another session: a save checks documents only"}
	}
	name, isCollection := strings.CutPrefix(index, "collection/")
	if match := autoIndexPattern.FindStringSubmatch(index); match != nil {
		name, isCollection = match[1], true
		// The index name does not identify one collection, so assume all.
		if name == "AllDocs" || strings.Count(index, "/By") > 1 {
			name = allDocuments
		}
	}
	switch {
	case index == "AllDocs" || isCollection && loadPattern.MatchString(rql) || strings.HasPrefix(index, "Auto/") && !isCollection:
		name = allDocuments
	case !isCollection:
		return &UsageError{
			"a query of the index " + index + " in a SnapshotSession", "a save cannot check the documents behind its results: query a collection",
		}
	}
	s.snapshot.collections[name] = true
	return nil
}

// readSet returns the JSON of the read set that the server validates with a save, or nil if there
// is nothing to validate. It consists of versionChecks or, in a snapshot session, of everything
// that was read.
func (s *Session) readSet(versionChecks []readDocument) []byte {
	set := struct {
		State                 string `json:",omitempty"`
		Documents             []readDocument
		Prefixes, Collections []string
	}{Documents: versionChecks}
	switch {
	case s.snapshot != nil: // the snapshot's read set includes versionChecks
		// The order must be stable, because a repeated save is recognized by the hash of its body.
		set.State, set.Documents = s.snapshot.state, nil
		for _, key := range slices.Sorted(maps.Keys(s.snapshot.documents)) {
			set.Documents = append(set.Documents, s.snapshot.documents[key])
		}
		set.Prefixes = slices.Sorted(maps.Keys(s.snapshot.prefixes))
		set.Collections = slices.Sorted(maps.Keys(s.snapshot.collections))
	case len(versionChecks) == 0:
		return nil
	}
	text, err := json.Marshal(set)
	if err != nil {
		panic("BUG: cannot encode the read set as JSON: " + err.Error())
	}
	return text
}
