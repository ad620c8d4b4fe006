package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
)

// PatchOption gives a patch more than its script.
type PatchOption interface{ applyPatch(*patch) }

type patchOptionFunc func(*patch)

func (f patchOptionFunc) applyPatch(p *patch) { f(p) }

// IfMissing runs a script on an empty document when there is none, and stores what it makes of it. Parameters are the same.
func IfMissing(script string) PatchOption {
	return patchOptionFunc(func(p *patch) { p.IfMissing = &patchScript{Script: script} })
}

// patch is what shall happen to one document.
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

// patchCommand is a patch in a batch.
type patchCommand struct {
	Type           string
	ID             string `json:"Id"`
	ReturnDocument bool
	patch
}

// Patch notes that a script shall change a document where it is stored, without loading it. The document is this, and Param("n", 5) is args.n; what else
// scripts can do: docs/patching.md. Where there is no document nothing happens, unless IfMissing says otherwise.
//
// When the session has the document, its value has what the script made of it after SaveChanges.
func (s *Session) Patch(id, script string, options ...PatchOption) error {
	return s.actLater(&act{id: id, body: &patchCommand{Type: "PATCH", ID: id, patch: newPatch(script, options)}})
}

// incrementScript adds to the number at args.path; what is not there counts as 0.
const incrementScript = `let at = this;
for (const name of args.path.slice(0, -1)) at = at[name];
const last = args.path[args.path.length - 1];
at[last] = (at[last] || 0) + args.by;`

// Increment notes that a number shall be added to a field, such as Stock or Address.Visits, whatever its value is then.
func (s *Session) Increment(id, path string, by float64) error {
	return s.Patch(id, incrementScript, Param("path", strings.Split(path, ".")), Param("by", by))
}

// Patched is what a patch has done.
type Patched[T any] struct {
	Status       PatchStatus
	Doc          *T // as it is now; nil when there is none. It is not tracked
	ChangeVector string
}

// PatchStatus says what became of a document that was patched.
type PatchStatus string

// What becomes of documents.
const (
	PatchedDocument  PatchStatus = "Patched"
	CreatedDocument  PatchStatus = "Created"              // by the script of IfMissing
	UnchangedByPatch PatchStatus = "NotModified"          // the script left it as it was
	NothingToPatch   PatchStatus = "DocumentDoesNotExist" // and there was no IfMissing
)

// PatchNow runs a script as Session.Patch does, at once, and returns the document that it left.
func PatchNow[T any](ctx context.Context, s *Session, id, script string, options ...PatchOption) (Patched[T], error) {
	if err := s.spend(); err != nil {
		return Patched[T]{}, err
	}
	body, err := json.Marshal(newPatch(script, options))
	if err != nil {
		return Patched[T]{}, &UsageError{"a parameter of a patch", err.Error()}
	}
	a, err := s.write(ctx, &call{method: http.MethodPatch, path: "/docs", query: url.Values{"id": {id}}, body: body, effect: once})
	if err != nil {
		return Patched[T]{}, err
	}
	var out struct {
		Status           PatchStatus
		ModifiedDocument json.RawMessage
		ChangeVector     string
	}
	if err := json.Unmarshal(a.body, &out); err != nil {
		return Patched[T]{}, &AnswerError{a.url, err}
	}
	p := Patched[T]{Status: out.Status, ChangeVector: out.ChangeVector}
	d, err := parseOrNull(out.ModifiedDocument)
	if err != nil {
		return p, &AnswerError{a.url, err}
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
