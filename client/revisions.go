package client

import (
	"context"
	"encoding/json"
	"iter"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// A Revision is a stored version of a document.
type Revision[T any] struct {
	Doc          *T // untracked; nil if Deleted is true
	ID           string
	ChangeVector string
	Modified     time.Time // when this version was written
	Deleted      bool      // the revision records the deletion of the document
}

// Revisions returns an iterator over the revisions of the document with the given ID, newest first.
// The revisions come from one snapshot, and are streamed in one request and decoded as they arrive.
//
// [Store.ConfigureRevisions] controls which revisions the server keeps.
func Revisions[T any](ctx context.Context, s *Session, id string) iter.Seq2[Revision[T], error] {
	return func(yield func(Revision[T], error) bool) {
		c := revisionCall("id", id)
		c.query.Set("pageSize", strconv.Itoa(math.MaxInt32))
		c.stream = true
		resp, err := s.readExtension(ctx, c)
		if err == nil && !resp.found() {
			if err = closeNotFound(resp); err == nil {
				return
			}
		}
		if err != nil {
			yield(Revision[T]{}, err)
			return
		}
		defer func() { _ = resp.stream.Close() }()
		for d, err := range streamArray(resp, "Results", parseDocument) {
			var r Revision[T]
			if err == nil {
				r, err = decodeRevision[T](s, &d)
			}
			if !yield(r, err) || err != nil {
				return
			}
		}
	}
}

// RevisionAsOf returns the revision of a document that was current at the given time. If the server
// has no revision that old, ok is false.
func RevisionAsOf[T any](ctx context.Context, s *Session, id string, at time.Time) (r Revision[T], ok bool, err error) {
	c := revisionCall("id", id)
	c.query.Set("before", at.UTC().Format(dateFormat))
	return loadRevision[T](ctx, s, c)
}

// RevisionAt returns the revision with the given change vector. If the server does not have it, ok
// is false.
func RevisionAt[T any](ctx context.Context, s *Session, changeVector string) (r Revision[T], ok bool, err error) {
	return loadRevision[T](ctx, s, revisionCall("changeVector", changeVector))
}

func revisionCall(queryParam, value string) *call {
	return &call{method: http.MethodGet, path: "/revisions", query: url.Values{queryParam: {value}}, effect: readOnly}
}

func loadRevision[T any](ctx context.Context, s *Session, c *call) (r Revision[T], ok bool, err error) {
	resp, err := s.readExtension(ctx, c)
	if err != nil || !resp.found() {
		return r, false, err
	}
	results, _, err := parseResults(resp)
	if err != nil || len(results) == 0 || results[0] == nil {
		return r, false, err
	}
	r, err = decodeRevision[T](s, results[0])
	return r, err == nil, err
}

func decodeRevision[T any](s *Session, d *rawDocument) (r Revision[T], err error) {
	r = Revision[T]{ID: d.id, ChangeVector: d.changeVector, Deleted: strings.Contains(d.metadata.stringValue("@flags"), "DeleteRevision")}
	if r.Modified, err = time.Parse(time.RFC3339, d.metadata.stringValue(metaLastModified)); err != nil {
		return r, &DecodeError{d.id, err}
	}
	if !r.Deleted {
		r.Doc, err = decode[T](s, d)
	}
	return r, err
}

// revisionCommand is a batch command that stores the current version of a document as a revision.
type revisionCommand struct {
	Type string
	ID   string `json:"Id"`
}

// KeepRevision queues a command that stores a revision of the given document, regardless of the
// revisions configuration. The revision includes the changes that the same [Session.SaveChanges]
// makes to the document.
func (s *Session) KeepRevision(id string) error {
	return s.deferCommand(&deferredCommand{id: id, body: &revisionCommand{"ForceRevisionCreation", id}, writesDocument: true})
}

// A RevisionsPolicy specifies which revisions the server keeps. The zero value keeps all revisions.
type RevisionsPolicy struct {
	Disabled bool `json:",omitempty"`
	AtLeast  int  `json:"MinimumRevisionsToKeep,omitempty"` // number of newest revisions to keep; 0 means no limit
	// PurgeOnDelete deletes all revisions of a document when the document is deleted. Otherwise the
	// deletion is recorded as a revision.
	PurgeOnDelete bool `json:",omitempty"`
}

// ConfigureRevisions sets the revision policies of the database for future writes. The policies in
// collections apply to the named collections, and defaultPolicy applies to all other documents. If
// defaultPolicy is nil, no revisions of those documents are kept.
func (s *Store) ConfigureRevisions(ctx context.Context, defaultPolicy *RevisionsPolicy, collections map[string]RevisionsPolicy) error {
	body := mustJSON(struct {
		Default     *RevisionsPolicy
		Collections map[string]RevisionsPolicy
	}{defaultPolicy, collections})
	resp, err := s.do(ctx, &call{method: http.MethodPost, path: "/admin/revisions/config", body: body, effect: idempotent})
	if err != nil {
		return err
	}
	var result struct{ RaftCommandIndex int64 }
	if err := json.Unmarshal(resp.body, &result); err != nil {
		return &AnswerError{resp.url, err}
	}
	s.observeRaftIndex(result.RaftCommandIndex)
	return nil
}
