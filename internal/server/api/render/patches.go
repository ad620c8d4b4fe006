package render

import (
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// PatchResponse is like PatchOutcome, but also appends the modified and the original document, and
// closes the object.
func PatchResponse(r *web.Response, out *patch.Outcome, debug bool) {
	PatchOutcome(r, out, debug)
	r.Str(`,"ModifiedDocument":`)
	r.RawOrNull(out.Modified)
	r.Str(`,"OriginalDocument":`)
	r.RawOrNull(out.Original)
	r.Str(`}`)
}

// PatchOutcome appends the status of a patch and the properties that every patch response has. The
// status comes first, as a bare value: the caller must have opened the object and written the name
// of the status property, and must close the object. If debug is set, PatchOutcome includes the
// script's output and its actions: calls to write functions such as put.
func PatchOutcome(r *web.Response, out *patch.Outcome, debug bool) {
	r.Quote(string(out.Status))
	if out.ChangeVector != "" {
		r.Str(`,"ChangeVector":`)
		r.Quote(out.ChangeVector)
		r.Str(`,"LastModified":"`)
		r.Buf = timestamp.Append(r.Buf, out.LastModified)
		r.Str(`","Collection":`)
		r.Quote(out.Collection)
	} else {
		r.Str(`,"ChangeVector":null,"LastModified":null,"Collection":null`)
	}
	r.Str(`,"Debug":`)
	if !debug {
		r.Str(`null`)
		return
	}
	// Callers look for the script's output under either name.
	for _, prefix := range []string{`{"Info":[`, `],"Output":[`} {
		r.Str(prefix)
		for i, line := range out.Output {
			if i > 0 {
				r.Str(`,`)
			}
			r.Quote(line)
		}
	}
	r.Str(`],"Actions":[`)
	for i, a := range out.Actions {
		if i > 0 {
			r.Str(`,`)
		}
		writeAction(r, a)
	}
	r.Str(`]}`)
}

func writeAction(r *web.Response, a patch.Action) {
	r.Str(`{"Name":`)
	r.Quote(a.Name)
	r.Str(`,"Arguments":[`)
	for i, arg := range a.Args {
		if i > 0 {
			r.Str(`,`)
		}
		if arg == nil {
			r.Str(`null`)
		} else {
			r.Raw(arg.Text())
		}
	}
	r.Str(`]}`)
}
