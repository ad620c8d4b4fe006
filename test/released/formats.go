package released

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
)

// listFormats returns a line such as "storage.FormatVersion 2" for each format constant in the Go
// files under dir. Format constants are versions, and the magic bytes that precede them. The lines
// use package names rather than directories, so that packages can move.
func listFormats(dir string) ([]string, error) {
	var lines []string
	fileSet := token.NewFileSet()
	err := filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(fileSet, name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, decl := range file.Decls {
			if constants, ok := decl.(*ast.GenDecl); ok && constants.Tok == token.CONST {
				lines = append(lines, listFormatConstants(file.Name.Name, constants)...)
			}
		}
		return nil
	})
	slices.Sort(lines)
	return slices.Compact(lines), err
}

func listFormatConstants(pkg string, constants *ast.GenDecl) (lines []string) {
	for _, spec := range constants.Specs {
		valueSpec := spec.(*ast.ValueSpec)
		for i, value := range valueSpec.Values {
			if literal, ok := value.(*ast.BasicLit); ok && isFormatConstant(valueSpec.Names[i].Name, literal.Kind) {
				lines = append(lines, fmt.Sprintf("%s.%s %s", pkg, valueSpec.Names[i].Name, literal.Value))
			}
		}
	}
	return lines
}

// isFormatConstant reports whether a constant identifies a format. An offset such as "offVersion"
// does not, nor does the product's version string.
func isFormatConstant(name string, kind token.Token) bool {
	name = strings.ToLower(name)
	return !strings.HasPrefix(name, "off") && (strings.HasSuffix(name, "magic") || strings.HasSuffix(name, "version") && kind == token.INT)
}

// unrecordedFormats returns the lines of current for which no release has recorded data. Both
// arguments hold lines from listFormats. The first version of a new format needs no recording yet,
// so a constant that was never recorded is skipped if it is version 1 or holds magic bytes.
func unrecordedFormats(current, recorded []string) (lines []string) {
	known := map[string]bool{}
	for _, line := range recorded {
		name, _, _ := strings.Cut(line, " ")
		known[name] = true
	}
	for _, line := range current {
		name, value, _ := strings.Cut(line, " ")
		isNewFormat := !known[name] && (value == "1" || strings.HasSuffix(strings.ToLower(name), "magic"))
		if !isNewFormat && !slices.Contains(recorded, line) {
			lines = append(lines, line)
		}
	}
	return lines
}
