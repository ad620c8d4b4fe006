package released

import (
	"bytes"
	"fmt"
	"go/format"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

// publicPackages lists the packages whose exported names are covered by the compatibility promise.
var publicPackages = []string{
	"github.com/rookerydb/rookery",
	"github.com/rookerydb/rookery/client",
	"github.com/rookerydb/rookery/client/mask",
	"github.com/rookerydb/rookery/client/rql",
	"github.com/rookerydb/rookery/rookerytest",
}

// apiHeader is the start of the file that writeAPI writes.
const apiHeader = `// Package api uses all that the public packages exported, with its exact type: where something is removed or changed, it does not compile.
// It was written when the release was recorded.
package api

`

// writeAPI writes a Go source file that refers to everything that the public packages export. The
// file consists of declarations such as "var _ TYPE = client.Name", so it no longer compiles if a
// name is removed or its type changes.
func writeAPI(file string) error {
	imp, err := newExportImporter(publicPackages)
	if err != nil {
		return err
	}
	w := newAPIWriter()
	for _, path := range publicPackages {
		p, err := imp.Import(path)
		if err != nil {
			return err
		}
		w.imports[path] = true
		w.linef("\n// Package %s", path)
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				w.writeObject(p.Name()+"."+name, o)
			}
		}
	}
	text, err := w.source()
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o644)
}

// newExportImporter returns an importer that reads the compiler's export data for packages.
func newExportImporter(packages []string) (types.Importer, error) {
	list := exec.Command("go", append([]string{"list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}"}, packages...)...)
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	files := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		files[path] = file
	}
	open := func(path string) (io.ReadCloser, error) { return os.Open(files[path]) }
	return importer.ForCompiler(token.NewFileSet(), "gc", open), nil
}

// apiWriter collects declarations that refer to exported names, and the imports that they need.
type apiWriter struct {
	pkg          *types.Package
	typeArgument types.Type // the generated file's empty struct "doc", which instantiates generics
	imports      map[string]bool
	body         bytes.Buffer
}

func newAPIWriter() *apiWriter {
	pkg := types.NewPackage("api", "api")
	doc := types.NewNamed(types.NewTypeName(token.NoPos, pkg, "doc", nil), types.NewStruct(nil, nil), nil)
	return &apiWriter{pkg: pkg, typeArgument: doc, imports: map[string]bool{}}
}

func (w *apiWriter) linef(layout string, args ...any) { fmt.Fprintf(&w.body, layout+"\n", args...) }

// unnamedResult matches the placeholder that export data uses for a result without a name.
var unnamedResult = regexp.MustCompile(`#rv\d+ `)

// formatType formats a type as code in another package would write it.
func (w *apiWriter) formatType(t types.Type) string {
	return unnamedResult.ReplaceAllString(types.TypeString(t, func(p *types.Package) string {
		if p == w.pkg {
			return ""
		}
		w.imports[p.Path()] = true
		return p.Name()
	}), "")
}

// writeObject writes the declarations for one exported name. The value of a constant is checked
// with a map literal that has a duplicate key, and so fails to compile, if the value differs.
func (w *apiWriter) writeObject(qualifiedName string, o types.Object) {
	switch o := o.(type) {
	case *types.Const:
		w.linef("var _ %s = %s", w.formatType(types.Default(o.Type())), qualifiedName)
		w.linef("var _ = map[bool]int{false: 0, %s == %s: 1} // twice the same key unless it has this value", qualifiedName, o.Val().ExactString())
	case *types.Var:
		w.linef("var _ %s = %s", w.formatType(o.Type()), qualifiedName)
	case *types.Func:
		w.writeFunc(qualifiedName, o.Signature())
	case *types.TypeName:
		w.writeType(o.Type())
	}
}

func (w *apiWriter) writeFunc(qualifiedName string, sig *types.Signature) {
	if n := sig.TypeParams().Len(); n > 0 {
		qualifiedName += "[" + strings.TrimSuffix(strings.Repeat("doc, ", n), ", ") + "]"
		sig = w.instantiate(sig, n).(*types.Signature)
	}
	w.linef("var _ %s = %s", w.formatType(sig), qualifiedName)
}

// instantiate instantiates a generic type or signature, with w.typeArgument for each of its n type
// parameters.
func (w *apiWriter) instantiate(t types.Type, n int) types.Type {
	instance, err := types.Instantiate(nil, t, slices.Repeat([]types.Type{w.typeArgument}, n), false)
	if err != nil {
		panic("BUG: " + err.Error()) // without validation, only a wrong number of arguments can fail
	}
	return instance
}

// writeType writes declarations for a type, and for its exported fields and methods.
func (w *apiWriter) writeType(t types.Type) {
	if named, ok := t.(*types.Named); ok && named.TypeParams().Len() > 0 {
		t = w.instantiate(named, named.TypeParams().Len())
	}
	w.linef("var _ %s", w.formatType(t))
	if s, ok := t.Underlying().(*types.Struct); ok {
		for field := range s.Fields() {
			if field.Exported() {
				w.linef("var _ %s = (*new(%s)).%s", w.formatType(field.Type()), w.formatType(t), field.Name())
			}
		}
	}
	receiver := t
	if !types.IsInterface(t) {
		receiver = types.NewPointer(t)
	}
	for m := range types.NewMethodSet(receiver).Methods() {
		if m.Obj().Exported() && len(m.Index()) == 1 { // promoted methods are covered by their own types
			w.writeMethod(receiver, m)
		}
	}
}

// writeMethod writes a declaration that checks the type of the method expression (T).Method, which
// is a function with the receiver as its first parameter.
func (w *apiWriter) writeMethod(receiver types.Type, m *types.Selection) {
	sig := m.Type().(*types.Signature)
	params := []*types.Var{types.NewParam(token.NoPos, nil, "", receiver)}
	for p := range sig.Params().Variables() {
		params = append(params, types.NewParam(token.NoPos, nil, "", p.Type()))
	}
	methodExprType := types.NewSignatureType(nil, nil, nil, types.NewTuple(params...), sig.Results(), sig.Variadic())
	w.linef("var _ %s = (%s).%s", w.formatType(methodExprType), w.formatType(receiver), m.Obj().Name())
}

// source returns the complete, formatted file. It imports the standard library's packages, whose
// paths have no dot, in a group before the others.
func (w *apiWriter) source() ([]byte, error) {
	var text bytes.Buffer
	text.WriteString(apiHeader + "import (\n")
	paths := slices.Sorted(maps.Keys(w.imports))
	for _, path := range paths {
		if !strings.Contains(path, ".") {
			fmt.Fprintf(&text, "%q\n", path)
		}
	}
	text.WriteString("\n")
	for _, path := range paths {
		if strings.Contains(path, ".") {
			fmt.Fprintf(&text, "%q\n", path)
		}
	}
	text.WriteString(")\n\ntype doc struct{}\n")
	text.Write(w.body.Bytes())
	return format.Source(text.Bytes())
}
