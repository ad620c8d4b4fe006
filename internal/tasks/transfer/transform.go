package transfer

import (
	"context"
	"errors"
	"hash/crc32"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/script"
)

// transform runs a script on each document. The script sees the document with all its metadata as
// "this", and the modified document is transferred. A document is skipped if the script returns
// null or throws 'skip'.
type transform struct {
	engine  *script.Engine
	program *script.Program
	limits  script.Limits
}

// newTransform compiles a script, which may run for stepsMax steps (loop iterations and calls; see
// script.Limits) per document. It returns nil if source is empty. The error is errNoScripts if the
// database has no script engine, or else comes from script.Engine.Compile.
func newTransform(db *database.DB, source string, stepsMax int) (*transform, error) {
	if source == "" {
		return nil, nil
	}
	t := &transform{}
	if t.engine, t.limits = db.Scripts(); t.engine == nil {
		return nil, errNoScripts
	}
	t.limits.Steps = max(stepsMax, 1)
	var err error
	t.program, err = t.engine.Compile(source, script.PatchBody)
	return t, err
}

var errNoScripts = errors.New("this database was opened without a script engine")

// run returns the transformed document, or nil if the script skips it.
func (t *transform) run(ctx context.Context, id string, doc jsondoc.Doc) (jsondoc.Doc, error) {
	// The seed gives each document its own random numbers, and keeps a transfer repeatable.
	return t.runWithSeed(ctx, id, doc, uint64(crc32.ChecksumIEEE([]byte(id))))
}

// transformDocument runs the import's script on doc, which is the item with the given ordinal in
// the file. It returns nil if the script skips the document.
func (imp *importer) transformDocument(ctx context.Context, e *entry, doc jsondoc.Doc, ordinal int64) (out jsondoc.Doc, err error) {
	if e.hasGeneratedID {
		// The ID is only a prefix so far, which all documents share.
		seed := uint64(ordinal)<<32 | uint64(crc32.ChecksumIEEE(doc.Text()))
		out, err = imp.transform.runWithSeed(ctx, e.id, doc, seed)
	} else {
		out, err = imp.transform.run(ctx, e.id, doc)
	}
	if err != nil || out == nil {
		return nil, err
	}
	id := stringField(out.Root(), "@metadata.@id")
	if id != "" && id != e.id && id != stringField(doc.Root(), "@metadata.@id") {
		imp.findings.scriptChangedID = true
	}
	return out, nil
}

// runWithSeed is like run, with the given seed for Math.random.
func (t *transform) runWithSeed(ctx context.Context, id string, doc jsondoc.Doc, seed uint64) (jsondoc.Doc, error) {
	workspace := script.NewWorkspace(memory.FromContext(ctx))
	defer workspace.Release()
	var result script.Result
	err := workspace.Retry(ctx, func() (err error) {
		result, err = t.engine.Run(ctx, t.program, script.Input{Document: doc, ID: id, Limits: t.limits, Seed: seed, Workspace: &workspace})
		return err
	})
	if thrown, ok := errors.AsType[*script.ScriptError](err); ok && thrown.Name == "" && thrown.Msg == "skip" {
		return nil, nil
	}
	switch {
	case err != nil:
		return nil, err
	case string(result.Returned) == "null":
		return nil, nil
	case !result.Changed:
		return doc, nil
	case result.Parsed != nil:
		return result.Parsed, nil
	}
	return jsondoc.Parse(result.Document)
}
