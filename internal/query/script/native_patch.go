package script

import (
	"bytes"
	"context"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/script/native"
)

const (
	// Each edit of a native patch copies the document, while the engine prints it only once. A patch may make
	// as many edits as copy nativeCopiedBytesMax, within these bounds.
	nativeEditsMin       = 8
	nativeEditsMax       = 64
	nativeCopiedBytesMax = 256 << 10

	// nativeDocumentBytesMax bounds the time of one edit, which cannot be interrupted.
	nativeDocumentBytesMax = 4 << 20

	// uncheckedDocumentBytesMax is the largest document that is exempt from the checks of runNativePatch.
	uncheckedDocumentBytesMax = 1 << 20
)

// FieldPaths returns the paths of all fields that a patch reads or assigns, or nil if they are not known.
// The caller must not modify them.
func (p *Program) FieldPaths() [][]string { return p.native.Paths() }

// RunOnExcerpt runs p on in.Document, which is an excerpt with the fields at FieldPaths from a
// document of documentBytes. If none of the fields changes its length, their new values are those
// that Engine.Run would give them in the whole document. ok is false if p needs the engine.
func (p *Program) RunOnExcerpt(ctx context.Context, in Input, documentBytes int) (result Result, ok bool, err error) {
	if documentBytes > in.Limits.WithDefaults().ResultBytes {
		return Result{}, false, nil
	}
	return p.runNativePatch(ctx, &in, documentBytes)
}

// runNativePatch is like runNative for a patch. documentBytes is the length of in.Document, or of the whole
// document if that is an excerpt.
//
// Two rare results are left to the engine: a document above Limits.ResultBytes, and a computed number with so
// many digits that the engine might copy its spelling from another field (see run.exactText). For
// compatibility, assignments to a small document are exempt from both checks.
func (p *Program) runNativePatch(ctx context.Context, in *Input, documentBytes int) (_ Result, ok bool, err error) {
	if p.native == nil || in.PreserveNumberText || len(in.Document) == 0 || documentBytes > nativeDocumentBytesMax ||
		in.Document.Root().Kind() != jsondoc.Object || ctx.Err() != nil {
		return Result{}, false, nil
	}
	options := native.Options{
		StepsMax: max(in.Limits.NativeSteps(), 1),
		EditsMax: min(max(nativeCopiedBytesMax/documentBytes, nativeEditsMin), nativeEditsMax),
	}
	resultBytesMax := in.Limits.WithDefaults().ResultBytes
	if documentBytes <= uncheckedDocumentBytesMax && p.FieldPaths() != nil {
		options.NumberBytesMax, resultBytesMax = math.MaxInt, math.MaxInt
	} else if tracksNumberSources {
		options.NumberBytesMax = exactDigitsMax
	}
	r := nativeRunnerPool.Get().(*nativeRunner)
	defer nativeRunnerPool.Put(r)
	edits := make([]native.Edit, 0, nativeEditsMin)
	var returned native.Value
	ok = r.Try(options, func() {
		returned = r.call(p, in)
		edits = r.AppendEdits(edits)
	})
	if !ok || returned.Kind != native.Undefined {
		return Result{}, false, nil
	}
	if len(edits) == 0 { // A Result must own its memory.
		text := in.Document.Text()
		return Result{Document: bytes.Clone(text), Steps: r.Steps()}, len(text) <= resultBytesMax, nil
	}
	doc, err := applyEdits(ctx, in, edits, resultBytesMax)
	if doc == nil {
		return Result{}, err != nil, err
	}
	return Result{Document: doc.Text(), Parsed: doc, Changed: true, Steps: r.Steps()}, true, nil
}

// applyEdits returns a changed copy of in.Document, or nil if the engine must report a problem. For a large
// document, it checks ctx and Limits.Time after each edit, and fails as the engine would.
func applyEdits(ctx context.Context, in *Input, edits []native.Edit, resultBytesMax int) (jsondoc.Doc, error) {
	doc, reservedBytes, started := in.Document, len(in.Document), time.Now()
	for _, e := range edits {
		next := applyEdit(doc, e)
		if next == nil || len(next.Text()) > resultBytesMax {
			return nil, nil
		}
		if len(in.Document) > uncheckedDocumentBytesMax {
			if err := checkTime(ctx, started, in.Limits.WithDefaults().Time); err != nil {
				return nil, err
			}
		}
		if grown := len(next) - reservedBytes; grown > 0 {
			reservedBytes += grown
			if err := in.Workspace.Use(3 * int64(grown)); err != nil { // Setting a value copies it twice more.
				return nil, err
			}
		}
		if &next[0] != &doc[0] && &doc[0] != &in.Document[0] {
			bufpool.Put(doc)
		}
		doc = next
	}
	return doc, nil
}

// applyEdit returns nil if the result would exceed the limits of a document.
func applyEdit(doc jsondoc.Doc, e native.Edit) (next jsondoc.Doc) {
	if e.Text == nil {
		next, _ = jsondoc.Remove(doc, e.Path)
	} else {
		next, _ = jsondoc.Set(doc, e.Path, e.Text)
	}
	return next
}

// checkTime returns an error if ctx has ended, or more than limit has passed since started.
func checkTime(ctx context.Context, started time.Time, limit time.Duration) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	// A coarse clock may report no time at all, although a statement takes at least a nanosecond.
	if max(time.Since(started), time.Nanosecond) >= limit {
		return &LimitError{Limit: Time, Value: limit.String()}
	}
	return nil
}
