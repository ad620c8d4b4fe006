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

// snapshotHeader names the snapshot that a request reads.
const snapshotHeader = "Rookery-Snapshot"

// allDocuments stands in a read set for every collection.
const allDocuments = "@all_docs"

// snapshot is the state that a session reads, and what it has read of it.
type snapshot struct {
	token string
	state string // how the server calls the state
	over  bool   // saved, or given back

	documents   map[string]readDocument // by idKey
	prefixes    map[string]bool
	collections map[string]bool
}

// readDocument is an entry of a read set.
type readDocument struct {
	ID           string  `json:"Id"`
	ChangeVector *string // nil: there was no document
}

// SnapshotSession begins a unit of work that is one transaction: all that it loads and queries is one state of the database, held for it
// for 30 seconds at most, and SaveChanges happens only if nothing of what it has read, or looked for and not found, has changed since.
// Otherwise that is a *ConcurrencyError, and the work has to be done anew: see Transact.
//
// After SaveChanges the session reads no more. End gives the snapshot back; when that is forgotten it expires. One that expired, or had to
// make room for writes, gives a *SnapshotOverError to reads; what was read before can still be saved.
func (s *Store) SnapshotSession(ctx context.Context) (*Session, error) {
	session := s.SessionWith(SessionOptions{})
	session.options.LastWriteWins = false
	if err := session.spend(); err != nil {
		return nil, err
	}
	a, err := s.do(ctx, &call{method: http.MethodPost, path: "/snapshots", query: url.Values{"seconds": {snapshotSeconds}}, effect: repeatable})
	if err != nil {
		return nil, err
	}
	var begun struct{ Token, State string }
	if err := json.Unmarshal(a.body, &begun); err != nil {
		return nil, &AnswerError{a.url, err}
	}
	session.home = a.node // a snapshot is one node's
	session.snapshot = &snapshot{
		token: begun.Token, state: begun.State,
		documents: map[string]readDocument{}, prefixes: map[string]bool{}, collections: map[string]bool{},
	}
	return session, nil
}

// End gives the snapshot of a SnapshotSession back, in the background. Other sessions need no end.
func (s *Session) End() {
	if s.snapshot == nil || s.snapshot.over {
		return
	}
	s.snapshot.over = true
	token, home := s.snapshot.token, s.home
	s.store.tasks.start(func(ctx context.Context) {
		// When this fails the snapshot expires.
		_, _ = s.store.do(ctx, &call{method: http.MethodDelete, path: "/snapshots", effect: repeatable, snapshot: token, node: home})
	})
}

// send sends a read of the session.
func (s *Session) send(ctx context.Context, c *call) (*answer, error) {
	if s.snapshot != nil {
		if s.snapshot.over {
			return nil, &UsageError{"a read after SaveChanges or End", "begin another SnapshotSession"}
		}
		c.snapshot = s.snapshot.token
	}
	return s.do(ctx, c)
}

// ask sends a read of what belongs to documents. A save cannot check that, so sessions of which it has to be true do not read it.
func (s *Session) ask(ctx context.Context, c *call) (*answer, error) {
	if s.snapshot != nil {
		return nil, &UsageError{"GET " + c.path + " in a SnapshotSession", "read it in another session: a save checks documents only"}
	}
	if err := s.spend(); err != nil {
		return nil, err
	}
	return s.send(ctx, c)
}

// saw notes a document that was read; changeVector is empty when there was none. Without a snapshot nothing is noted.
func (s *Session) saw(id, changeVector string) {
	if s.snapshot == nil || id == "" {
		return
	}
	d := readDocument{ID: id}
	if changeVector != "" {
		d.ChangeVector = &changeVector
	}
	s.snapshot.documents[idKey(id)] = d
}

func (s *Session) sawAll(documents []*rawDocument) {
	for _, d := range documents {
		if d != nil && !d.projection {
			s.saw(d.id, d.changeVector)
		}
	}
}

// sawLoaded notes the answer to a load by ids.
func (s *Session) sawLoaded(found fetched) {
	for i, id := range found.asked {
		if found.results[i] == nil {
			s.saw(id, "")
		}
	}
	s.sawAll(found.results)
	s.sawAll(found.includes)
}

func (s *Session) sawPrefix(prefix string) {
	if s.snapshot != nil {
		s.snapshot.prefixes[prefix] = true
	}
}

// Words in the text of a query, by what they make of it. They may stand in a string as well: then more is checked than had to be.
var (
	loadsOthers   = regexp.MustCompile(`(?i)\bload\b`)
	readsBesides  = regexp.MustCompile(`(?i)\b(cmpxchg|counter|counterRaw|counters|timeseries)\s*\(`)
	automaticName = regexp.MustCompile(`^Auto/(.*?)/By`)
)

// sawQuery notes which documents a query could have found or loaded, by its text and the name of what answered it.
func (s *Session) sawQuery(rql, index string) error {
	if s.snapshot == nil {
		return nil
	}
	if found := readsBesides.FindString(rql); found != "" {
		return &UsageError{"a query with " + found + "…) in a SnapshotSession", "read it in another session: a save checks documents only"}
	}
	name, whole := strings.CutPrefix(index, "collection/")
	if found := automaticName.FindStringSubmatch(index); found != nil {
		name, whole = found[1], true
		if name == "AllDocs" || strings.Count(index, "/By") > 1 { // a collection or a field with such a name: nobody can tell where it ends
			name = allDocuments
		}
	}
	switch {
	case index == "AllDocs" || whole && loadsOthers.MatchString(rql) || strings.HasPrefix(index, "Auto/") && !whole:
		name = allDocuments
	case !whole:
		return &UsageError{"a query of the index " + index + " in a SnapshotSession", "a save cannot check what it was made of: query a collection"}
	}
	s.snapshot.collections[name] = true
	return nil
}

// readSet is what the server shall check with a save: the guards, and all that was read of a snapshot. It is nil when that is nothing.
func (s *Session) readSet(guards []readDocument) []byte {
	set := struct {
		State                 string `json:",omitempty"`
		Documents             []readDocument
		Prefixes, Collections []string
	}{Documents: guards}
	switch {
	case s.snapshot != nil: // guards are among what it has read
		set.State, set.Documents = s.snapshot.state, slices.Collect(maps.Values(s.snapshot.documents))
		set.Prefixes, set.Collections = slices.Collect(maps.Keys(s.snapshot.prefixes)), slices.Collect(maps.Keys(s.snapshot.collections))
	case len(guards) == 0:
		return nil
	}
	text, err := json.Marshal(set)
	if err != nil {
		panic("BUG: strings have no JSON text: " + err.Error())
	}
	return text
}
