package transfer

import (
	"context"
	"errors"
	"hash/crc32"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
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
	seed := uint64(crc32.ChecksumIEEE([]byte(id)))
	result, err := t.engine.Run(ctx, t.program, script.Input{Document: doc, ID: id, Limits: t.limits, Seed: seed})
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
