package client_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/client"
)

// The code blocks in the client's guide and reference parse as Go, and the names that they use from
// this package exist. The blocks are not type-checked: a variable named store is taken to be a
// *Store, and a variable named s to be a *Session.
func TestDocs_ReferToExistingNames(t *testing.T) {
	guide, err := os.ReadFile("../docs/develop/go-client.md")
	must(t, err)
	reference, err := os.ReadFile("../docs/reference/go-client.md")
	must(t, err)
	declared := topLevelNames(t)
	typeOfVariable := map[string]reflect.Type{"store": reflect.TypeFor[*client.Store](), "s": reflect.TypeFor[*client.Session]()}
	blocks := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(string(guide)+string(reference), -1)
	if len(blocks) < 10 {
		t.Fatalf("found %d code blocks, want at least 10", len(blocks))
	}
	for _, block := range blocks {
		code := "package p\nfunc _() {\n" + strings.ReplaceAll(block[1], "…", "") + "}"
		file, err := parser.ParseFile(token.NewFileSet(), "client.md", code, 0)
		if err != nil {
			t.Errorf("code block does not parse: %v in\n%s", err, block[1])
			continue
		}
		ast.Inspect(file, func(n ast.Node) bool {
			selector, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			qualifier, _ := selector.X.(*ast.Ident)
			if qualifier == nil {
				return true
			}
			if qualifier.Name == "client" && !declared[selector.Sel.Name] {
				t.Errorf("go-client.md refers to client.%s, which does not exist", selector.Sel.Name)
			}
			if typ, ok := typeOfVariable[qualifier.Name]; ok {
				if _, ok := typ.MethodByName(selector.Sel.Name); !ok {
					t.Errorf("%s has no method %s", typ, selector.Sel.Name)
				}
			}
			return true
		})
	}
}

// topLevelNames returns the top-level names declared in this directory, except methods.
func topLevelNames(t *testing.T) map[string]bool {
	t.Helper()
	files, err := filepath.Glob("*.go")
	must(t, err)
	names := map[string]bool{}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		must(t, err)
		for _, declaration := range file.Decls {
			switch d := declaration.(type) {
			case *ast.FuncDecl:
				names[d.Name.Name] = names[d.Name.Name] || d.Recv == nil
			case *ast.GenDecl:
				for _, spec := range d.Specs {
					switch s := spec.(type) {
					case *ast.TypeSpec:
						names[s.Name.Name] = true
					case *ast.ValueSpec:
						for _, n := range s.Names {
							names[n.Name] = true
						}
					}
				}
			}
		}
	}
	return names
}
