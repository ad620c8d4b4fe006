package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
)

// A PatchOption configures a patch. See [Param] and [IfMissing].
type PatchOption interface{ applyPatch(*patch) }

type patchOptionFunc func(*patch)

func (f patchOptionFunc) applyPatch(p *patch) { f(p) }

// IfMissing returns an option that creates the document if it does not exist, by running script on
// an empty document and storing the result. The script receives the same parameters as the patch.
func IfMissing(script string) PatchOption {
	return patchOptionFunc(func(p *patch) { p.IfMissing = &patchScript{Script: script} })
}

// A patch holds the scripts to run on one document.
type patch struct {
	Patch     patchScript
	IfMissing *patchScript `json:"PatchIfMissing,omitempty"`
}

type patchScript struct {
	Script string
	Values map[string]any `json:",omitempty"`
}

func newPatch(script string, options []PatchOption) patch {
	p := patch{Patch: patchScript{Script: script, Values: map[string]any{}}}
	for _, o := range options {
		o.applyPatch(&p)
	}
	if p.IfMissing != nil {
		p.IfMissing.Values = p.Patch.Values
	}
	return p
}

// patchCommand is a patch command in a batch.
type patchCommand struct {
	Type           string
	ID             string `json:"Id"`
	ReturnDocument bool
	patch
}

// Patch queues a JavaScript patch for the next [Session.SaveChanges]. The script modifies the
// document on the server, so the document does not need to be loaded.
//
// In the script, the keyword "this" refers to the document, and a parameter such as Param("n", 5)
// is available as args.n. See docs/reference/scripts.md for the full script API. If the document
// does not exist, the patch does nothing unless [IfMissing] is given.
//
// If the session tracks the document, SaveChanges updates the tracked value with the result of the
// patch.
func (s *Session) Patch(id, script string, options ...PatchOption) error {
	return s.deferCommand(&deferredCommand{id: id, body: &patchCommand{Type: "PATCH", ID: id, patch: newPatch(script, options)}})
}

// incrementScript adds args.by to the number at args.path. A missing value counts as 0.
const incrementScript = `let at = this;
for (const name of args.path.slice(0, -1)) at = at[name];
const last = args.path[args.path.length - 1];
at[last] = (at[last] || 0) + args.by;`

// Increment queues a patch that adds delta to the numeric field at path, such as "Stock" or
// "Address.Visits". The addition uses the value that the field has on the server when the patch
// runs.
func (s *Session) Increment(id, path string, delta float64) error {
	return s.Patch(id, incrementScript, Param("path", strings.Split(path, ".")), Param("by", delta))
}

// Patched is the result of [PatchNow].
type Patched[T any] struct {
	Status       PatchStatus
	Doc          *T // the document after the patch, untracked; nil if it does not exist
	ChangeVector string
}

// A PatchStatus describes the effect of a patch on its document.
type PatchStatus string

// The possible outcomes of a patch.
const (
	PatchedDocument  PatchStatus = "Patched"
	CreatedDocument  PatchStatus = "Created"              // created by the IfMissing script
	UnchangedByPatch PatchStatus = "NotModified"          // the script changed nothing
	NothingToPatch   PatchStatus = "DocumentDoesNotExist" // no document, and no IfMissing script
)

// PatchNow is like [Session.Patch] but runs the script immediately, and returns the resulting
// document.
func PatchNow[T any](ctx context.Context, s *Session, id, script string, options ...PatchOption) (Patched[T], error) {
	if err := s.countRequest(); err != nil {
		return Patched[T]{}, err
	}
	body, err := json.Marshal(newPatch(script, options))
	if err != nil {
		return Patched[T]{}, &UsageError{"a parameter of a patch", err.Error()}
	}
	resp, err := s.write(ctx, &call{method: http.MethodPatch, path: "/docs", query: url.Values{"id": {id}}, body: body, effect: nonIdempotent})
	if err != nil {
		return Patched[T]{}, err
	}
	var result struct {
		Status           PatchStatus
		ModifiedDocument json.RawMessage
		ChangeVector     string
	}
	if err := json.Unmarshal(resp.body, &result); err != nil {
		return Patched[T]{}, &AnswerError{resp.url, err}
	}
	p := Patched[T]{Status: result.Status, ChangeVector: result.ChangeVector}
	d, err := parseOrNull(result.ModifiedDocument)
	if err != nil {
		return p, &AnswerError{resp.url, err}
	}
	if d == nil {
		return p, nil
	}
	if d.id == "" {
		d.id = id
	}
	p.Doc, err = decode[T](s, d)
	return p, err
}
