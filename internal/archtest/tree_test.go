package archtest_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// module is the import path of the repository's root.
const module = "github.com/rookerydb/rookery"

// root is the repository root, relative to this package.
const root = "../.."

// sourceFile is one Go file of the main module.
type sourceFile struct {
	name   string // slash-separated path relative to the root
	pkg    string // directory relative to the root, such as "internal/storage"; "." for the root package
	isTest bool   // whether it is a _test.go file
	syntax *ast.File
	fset   *token.FileSet
}

// imports returns the import paths of f.
func (f sourceFile) imports() []string {
	paths := make([]string, len(f.syntax.Imports))
	for i, spec := range f.syntax.Imports {
		paths[i], _ = strconv.Unquote(spec.Path.Value)
	}
	return paths
}

// position formats pos as "file:line".
func (f sourceFile) position(pos token.Pos) string {
	return f.name + ":" + strconv.Itoa(f.fset.Position(pos).Line)
}

// parseTree parses every Go file of the module rooted at dir. It skips directories with their own
// go.mod, which are other modules.
func parseTree(t *testing.T, dir string) []sourceFile {
	t.Helper()
	var files []sourceFile
	fset := token.NewFileSet()
	err := filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		relative, err := filepath.Rel(dir, name)
		if err != nil {
			return err
		}
		relative = filepath.ToSlash(relative)
		if entry.IsDir() {
			return skipDir(name, relative)
		}
		if !strings.HasSuffix(name, ".go") {
			return nil
		}
		syntax, err := parser.ParseFile(fset, name, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		files = append(files, sourceFile{
			name: relative, pkg: path.Dir(relative), isTest: strings.HasSuffix(name, "_test.go"), syntax: syntax, fset: fset,
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// skipDir returns fs.SkipDir for directories that hold no packages of this module.
func skipDir(name, relative string) error {
	if relative == "." {
		return nil
	}
	base := path.Base(relative)
	if base == "testdata" || base == "node_modules" || strings.HasPrefix(base, ".") || strings.HasPrefix(base, "_") {
		return fs.SkipDir
	}
	if _, err := fs.Stat(osFS(name), "go.mod"); err == nil {
		return fs.SkipDir
	}
	return nil
}
