package script

import (
	"context"
	"sync"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/script/native"
)

// NativeSteps returns the limit on the steps of a native run. The engine also counts branches and the work of the
// prelude, so it decides on the runs that come anywhere near the limit.
func (l Limits) NativeSteps() int {
	const engineStepsPerStep = 8
	return l.WithDefaults().Steps / engineStepsPerStep
}

type nativeRunner struct {
	native.Machine
	text []byte
}

var nativeRunnerPool = sync.Pool{New: func() any { return new(nativeRunner) }}

// runNative runs p without the engine. If that is not possible, it returns false and has no effect.
func (p *Program) runNative(ctx context.Context, in *Input) (_ Result, ok bool) {
	if p.native == nil || in.PreserveNumberText || ctx.Err() != nil {
		return Result{}, false
	}
	r := nativeRunnerPool.Get().(*nativeRunner)
	defer nativeRunnerPool.Put(r)
	ok = r.Try(native.Options{StepsMax: in.Limits.NativeSteps(), UndefinedAsNull: in.UndefinedAsNull}, func() {
		r.text = r.AppendJSON(r.text[:0], r.call(p, in))
	})
	if !ok || len(r.text) > in.Limits.WithDefaults().ResultBytes || in.Workspace.Use(int64(len(r.text))) != nil {
		return Result{}, false
	}
	return Result{Returned: append([]byte(nil), r.text...), Steps: r.Steps()}, true
}

func (r *nativeRunner) call(p *Program, in *Input) native.Value {
	arguments := append(make([]native.Value, 0, 4), r.root(in.Args, ""))
	for _, v := range in.ExtraArgs {
		arguments = append(arguments, r.root(v.Doc, v.ID))
	}
	return r.Call(p.native, r.root(in.Document, in.ID), arguments...)
}

// IsPure reports whether the body of a Function is known not to call the host.
func IsPure(source string) bool { return native.CompileBody(source) != nil }

var emptyObject, _ = jsondoc.Parse([]byte("{}"))

// root is like run.buildRoot.
func (r *nativeRunner) root(doc jsondoc.Doc, id string) native.Value {
	if len(doc) == 0 {
		doc = emptyObject
	}
	return r.Document(doc.Root(), id)
}
