package client

import (
	"context"
	"net/http"
	"net/url"
	"strings"
)

// A Version is the result of [LoadIfChanged].
type Version[T any] struct {
	Doc          *T     // nil if the document is unchanged or missing
	ChangeVector string // current change vector; empty if the document is missing
	Missing      bool
}

// LoadIfChanged loads the document with the given ID only if its change vector differs from
// changeVector. The session does not track the result.
func LoadIfChanged[T any](ctx context.Context, s *Session, id, changeVector string) (Version[T], error) {
	if err := s.countRequest(); err != nil {
		return Version[T]{}, err
	}
	c := s.loadCall([]string{id}, nil)
	c.cacheable, c.ifNoneMatch = false, changeVector
	resp, err := s.read(ctx, c)
	if err != nil {
		return Version[T]{}, err
	}
	if resp.status == http.StatusNotModified {
		s.recordRead(id, changeVector)
		return Version[T]{ChangeVector: changeVector}, nil
	}
	loaded, err := s.parseLoad([]string{id}, resp)
	if err != nil {
		return Version[T]{}, err
	}
	d := loaded.results[0]
	if d == nil {
		return Version[T]{Missing: true}, nil
	}
	doc, err := decode[T](s, d)
	return Version[T]{Doc: doc, ChangeVector: d.changeVector}, err
}

// Exists reports whether a document with the given ID exists. It always checks with the server,
// regardless of what the session has loaded.
func (s *Session) Exists(ctx context.Context, id string) (bool, error) {
	if id == "" {
		return false, nil
	}
	if err := s.countRequest(); err != nil {
		return false, err
	}
	resp, err := s.read(ctx, &call{method: http.MethodHead, path: "/docs", query: url.Values{"id": {id}}, effect: readOnly})
	if err != nil {
		return false, err
	}
	s.recordRead(id, strings.Trim(resp.header.Get("ETag"), `"`))
	return resp.found(), nil
}

// Refresh reloads the tracked document doc from the server, discarding its unsaved changes. If the
// document no longer exists, ok is false, doc is left unchanged, and the session stops tracking it.
func (s *Session) Refresh(ctx context.Context, doc any) (ok bool, err error) {
	e, err := s.lookupEntity(doc)
	if err != nil {
		return false, err
	}
	if e.isNew {
		return false, &UsageError{"a document that was never saved", "there is nothing to read yet"}
	}
	loaded, err := s.fetch(ctx, []string{e.id}, nil)
	if err != nil {
		return false, err
	}
	d := loaded.results[0]
	if d == nil {
		s.untrack(e)
		return false, nil
	}
	return true, s.reload(e, d)
}

// reload replaces the contents of the tracked value with d, and makes d the baseline for change
// detection.
func (s *Session) reload(e *entity, d *rawDocument) error {
	if err := clearValue(e.doc); err != nil {
		return err
	}
	if err := e.conventions.unmarshal(d.text, e.doc, d.id); err != nil {
		return err
	}
	e.id, e.changeVector, e.metadata, e.deleted, e.isNew, e.expectedChangeVector = d.id, d.changeVector, d.metadata, false, false, nil
	return e.setBaseline(d.text)
}
