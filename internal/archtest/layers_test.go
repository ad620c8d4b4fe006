package archtest_test

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// osFS returns the operating system's directory dir as an fs.FS.
func osFS(dir string) fs.FS { return os.DirFS(dir) }

// importRules holds the rules of layers.txt: for each package, the packages of this module that it
// may import.
type importRules map[string][]string

// forbiddenDeps holds the "!" rules of layers.txt: for each package, the packages that it must not
// import, directly or transitively.
type forbiddenDeps map[string][]string

// alwaysAllowed lists the packages that every package may import.
var alwaysAllowed = []string{
	"internal/base/fault", "internal/base/invariant", "internal/base/memory", "internal/base/mutation", "internal/base/spill",
	"internal/base/quarantine", "internal/base/cores", "internal/base/unicode15",
}

// layerOrder lists the directories of internal from the top layer down. A package must not import
// from a layer above its own.
var layerOrder = []string{"server", "tasks", "cluster", "database", "query", "documents", "storage", "base"}

// layerIndex returns the index of pkg's layer in layerOrder, or -1 if pkg is in no layer. Packages
// outside internal therefore rank above all layers.
func layerIndex(pkg string) int {
	below, isInternal := strings.CutPrefix(pkg, "internal/")
	if !isInternal {
		return -1
	}
	folder, _, _ := strings.Cut(below, "/")
	return slices.Index(layerOrder, folder)
}

// packageDir expands a name from layers.txt to a directory. The file omits the "internal/" prefix
// for packages that belong to a layer.
func packageDir(name string) string {
	folder, _, _ := strings.Cut(name, "/")
	if slices.Contains(layerOrder, folder) {
		return "internal/" + name
	}
	return name
}

// upwardImports returns a message for each import from a layer above the importing package, and for
// each package of internal that is in no layer. No line in layers.txt can allow these. Imports in
// _test.go files are exempt, but imports in test helper packages, such as storagetest, are not.
func upwardImports(files []sourceFile) []string {
	found := map[string]bool{}
	for _, f := range files {
		if !strings.HasPrefix(f.pkg, "internal/") || f.pkg == "internal/archtest" {
			continue
		}
		importerLayer := layerIndex(f.pkg)
		if importerLayer < 0 {
			found[fmt.Sprintf("package %s is in no layer: move it into one of the directories %s", f.pkg, strings.Join(layerOrder, ", "))] = true
			continue
		}
		for _, imported := range f.imports() {
			to, inModule := moduleRelativeDir(imported)
			if inModule && !f.isTest && layerIndex(to) < importerLayer {
				found[fmt.Sprintf("%s imports %s, which is in a higher layer", f.name, to)] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// parseLayers parses the text of layers.txt. A line is either "package: allowed allowed ..." or
// "package: !forbidden !forbidden ...", and # starts a comment. An allowed name that ends in "/*"
// matches all packages below that directory.
func parseLayers(text string) (importRules, forbiddenDeps, error) {
	rules, forbidden := importRules{}, forbiddenDeps{}
	for i, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(line, "#")
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}
		name, allowed, ok := strings.Cut(line, ":")
		if !ok {
			return nil, nil, fmt.Errorf("layers.txt line %d: want \"package: imports\", have %q", i+1, line)
		}
		name = packageDir(name)
		if strings.HasPrefix(strings.TrimSpace(allowed), "!") {
			for pkg := range strings.FieldsSeq(allowed) {
				forbidden[name] = append(forbidden[name], packageDir(strings.TrimPrefix(pkg, "!")))
			}
			continue
		}
		if _, duplicate := rules[name]; duplicate {
			return nil, nil, fmt.Errorf("layers.txt line %d: %s is listed twice", i+1, name)
		}
		rules[name] = []string{}
		for pkg := range strings.FieldsSeq(allowed) {
			rules[name] = append(rules[name], packageDir(pkg))
		}
	}
	return rules, forbidden, nil
}

// violations returns a message for each forbidden package that is reachable through the imports of
// files. Test files are ignored.
func (d forbiddenDeps) violations(files []sourceFile) []string {
	imports := map[string][]string{}
	for _, f := range files {
		for _, imported := range f.imports() {
			if to, inModule := moduleRelativeDir(imported); inModule && !f.isTest {
				imports[f.pkg] = append(imports[f.pkg], to)
			}
		}
	}
	var found []string
	for from, forbidden := range d {
		chains := transitiveImports(imports, from)
		for _, pkg := range forbidden {
			if chain, ok := chains[pkg]; ok {
				found = append(found, fmt.Sprintf("%s must not reach %s, but does: %s", from, pkg, strings.Join(chain, " -> ")))
			}
		}
	}
	slices.Sort(found)
	return found
}

// transitiveImports returns every package that importer imports, directly or transitively, each
// with a shortest import chain that leads to it. The result also contains importer itself.
func transitiveImports(imports map[string][]string, importer string) map[string][]string {
	chains := map[string][]string{importer: {importer}}
	for queue := []string{importer}; len(queue) > 0; queue = queue[1:] {
		for _, to := range imports[queue[0]] {
			if _, known := chains[to]; !known {
				chains[to] = append(slices.Clone(chains[queue[0]]), to)
				queue = append(queue, to)
			}
		}
	}
	return chains
}

// allows reports whether the rules permit the given import. If fromTestFile is set, the import is
// in a test file, which may import more; see allowedInTests.
func (r importRules) allows(importer, imported string, fromTestFile bool) bool {
	if slices.Contains(alwaysAllowed, imported) || importer == imported || fromTestFile && allowedInTests(importer, imported) {
		return true
	}
	for _, allowed := range r[importer] {
		parent, wildcard := strings.CutSuffix(allowed, "/*")
		if allowed == imported || wildcard && strings.HasPrefix(imported, parent+"/") {
			return true
		}
	}
	return false
}

// allowedInTests reports whether a test file may make the given import even though layers.txt does
// not list it. Tests may import test helper packages (see isTestPackage), internal/base/vfs with
// its simulated file systems, and the root package, which embeds a whole server. They may also
// import the subpackages of their own package, so that one suite can run against all of them.
func allowedInTests(importer, imported string) bool {
	return isTestPackage(imported) || imported == "." || isInPackageTree(imported, []string{"internal/base/vfs", importer})
}

// isTestPackage reports whether pkg contains only tests or is imported only by tests. It goes by
// the name: the package is in the directory test, or its name ends in "test". Such packages have no
// line in layers.txt.
func isTestPackage(pkg string) bool {
	return strings.HasSuffix(path.Base(pkg), "test") || pkg == "test" || strings.HasPrefix(pkg, "test/")
}

// violations returns a message for each import or package in files that the rules do not allow, and
// for each rule that names an unknown package.
func (r importRules) violations(files []sourceFile) []string {
	var found []string
	packages := map[string]bool{}
	for _, f := range files {
		packages[f.pkg] = true
		if isTestPackage(f.pkg) {
			continue
		}
		for _, imported := range f.imports() {
			to, inModule := moduleRelativeDir(imported)
			if inModule && !r.allows(f.pkg, to, f.isTest) {
				found = append(found, fmt.Sprintf("%s imports %s: if that is right, add it to the line of %s in layers.txt", f.name, to, f.pkg))
			}
		}
	}
	for pkg := range packages {
		if _, listed := r[pkg]; !listed && !isTestPackage(pkg) {
			found = append(found, fmt.Sprintf("package %s is not in layers.txt: add a line for it in its layer", pkg))
		}
	}
	for pkg, allowed := range r {
		if !packages[pkg] {
			found = append(found, fmt.Sprintf("layers.txt lists %s, which has no Go files", pkg))
		}
		for _, to := range allowed {
			parent, wildcard := strings.CutSuffix(to, "/*")
			if _, listed := r[parent]; !listed && !wildcard && to != "." {
				found = append(found, fmt.Sprintf("layers.txt lets %s import %s, which it does not list", pkg, to))
			}
		}
	}
	slices.Sort(found)
	return found
}

// moduleRelativeDir converts an import path to a directory relative to the repository root. It
// returns false for other modules and the standard library.
func moduleRelativeDir(imported string) (string, bool) {
	if imported == module {
		return ".", true
	}
	return strings.CutPrefix(imported, module+"/")
}

func readLayers(t *testing.T) (importRules, forbiddenDeps) {
	t.Helper()
	text, err := os.ReadFile("layers.txt")
	if err != nil {
		t.Fatal(err)
	}
	rules, forbidden, err := parseLayers(string(text))
	if err != nil {
		t.Fatal(err)
	}
	return rules, forbidden
}

func TestLayers_EveryImportIsAllowed(t *testing.T) {
	rules, forbidden := readLayers(t)
	files := parseTree(t, root)
	for _, v := range slices.Concat(upwardImports(files), rules.violations(files), forbidden.violations(files)) {
		t.Error(v)
	}
}

// The rules in layers.txt must be acyclic. The compiler would only catch a cycle among the imports
// that are actually used.
func TestLayers_RulesHaveNoCycle(t *testing.T) {
	rules, _ := readLayers(t)
	done := map[string]bool{}
	var walk func(pkg string, chain []string)
	walk = func(pkg string, chain []string) {
		if slices.Contains(chain, pkg) {
			t.Fatalf("layers.txt has an import cycle: %s", strings.Join(append(chain, pkg), " -> "))
		}
		if done[pkg] {
			return
		}
		for to := range rules {
			if to != pkg && rules.allows(pkg, to, false) && !slices.Contains(alwaysAllowed, to) {
				walk(to, append(slices.Clone(chain), pkg))
			}
		}
		done[pkg] = true
	}
	for pkg := range rules {
		walk(pkg, nil)
	}
}

// This test runs the checks on source trees with deliberate violations, to prove that they detect
// them.
func TestLayers_DetectsViolations(t *testing.T) {
	wantViolations := func(layersText string, sources map[string]string, want ...string) {
		t.Helper()
		rules, forbidden, err := parseLayers(layersText)
		if err != nil {
			t.Fatal(err)
		}
		files := parseTree(t, writeTree(t, sources))
		got := slices.Concat(rules.violations(files), forbidden.violations(files))
		if diff := cmp.Diff(got, want); diff != "" {
			t.Errorf("violations (-got +want):\n%s", diff)
		}
	}
	const importServerAPI = `import _ "` + module + `/internal/server/api"`

	// A package has an import that its line in layers.txt does not list.
	wantViolations("internal/server/api:\ninternal/storage:", map[string]string{
		"internal/server/api/a.go": "package api",
		"internal/storage/s.go":    "package storage\n" + importServerAPI,
	}, "internal/storage/s.go imports internal/server/api: if that is right, add it to the line of internal/storage in layers.txt")
	// Files for other operating systems are checked too.
	wantViolations("internal/server/api:\ninternal/storage:", map[string]string{
		"internal/server/api/a.go":      "package api",
		"internal/storage/s_windows.go": "package storage\n" + importServerAPI,
	}, "internal/storage/s_windows.go imports internal/server/api: if that is right, add it to the line of internal/storage in layers.txt")
	// A package is missing from layers.txt.
	wantViolations("internal/server/api:", map[string]string{"internal/server/api/a.go": "package api", "internal/util/u.go": "package util"},
		"package internal/util is not in layers.txt: add a line for it in its layer")
	// The rules list a package that no longer exists, and a misspelled import.
	wantViolations("internal/server/api: internal/sotrage\ninternal/gone:", map[string]string{"internal/server/api/a.go": "package api"},
		"layers.txt lets internal/server/api import internal/sotrage, which it does not list",
		"layers.txt lists internal/gone, which has no Go files")
	// Only tests may import test helpers.
	wantViolations("internal/server/api:", map[string]string{
		"internal/server/api/a.go":      "package api\nimport _ \"" + module + "/internal/dbtest\"",
		"internal/server/api/a_test.go": "package api_test\nimport _ \"" + module + "/internal/dbtest\"",
		"internal/dbtest/d.go":          "package dbtest\n" + importServerAPI,
	}, "internal/server/api/a.go imports internal/dbtest: if that is right, add it to the line of internal/server/api in layers.txt")
	// In-memory file systems and a package's own subpackages may also be imported only by tests,
	// unless layers.txt lists them.
	wantViolations("internal/server/api:\ninternal/server/api/part:\ninternal/base/vfs:\ninternal/base/vfs/memfs:", map[string]string{
		"internal/server/api/a.go": "package api\nimport _ \"" + module + "/internal/base/vfs/memfs\"",
		"internal/server/api/a_test.go": "package api_test\nimport (\n_ \"" + module +
			"/internal/base/vfs/memfs\"\n_ \"" + module + "/internal/server/api/part\"\n)",
		"internal/server/api/part/p.go":  "package part",
		"internal/base/vfs/v.go":         "package vfs",
		"internal/base/vfs/memfs/mem.go": "package memfs",
	}, "internal/server/api/a.go imports internal/base/vfs/memfs: if that is right, add it to the line of internal/server/api in layers.txt")
	// A forbidden package is reached transitively. Imports of test files do not count.
	wantViolations("internal/a: internal/b\ninternal/a: !internal/c !internal/d\ninternal/b: internal/c\ninternal/c:\ninternal/d:", map[string]string{
		"internal/a/a.go":      "package a\nimport _ \"" + module + "/internal/b\"",
		"internal/b/b.go":      "package b\nimport _ \"" + module + "/internal/c\"",
		"internal/b/b_test.go": "package b_test",
		"internal/c/c.go":      "package c",
		"internal/c/c_test.go": "package c_test\nimport _ \"" + module + "/internal/dtest\"",
		"internal/dtest/d.go":  "package dtest\nimport _ \"" + module + "/internal/d\"",
		"internal/d/d.go":      "package d",
	}, "internal/a must not reach internal/c, but does: internal/a -> internal/b -> internal/c")
	// Subpackages matched by a wildcard and the packages in alwaysAllowed are accepted, and a
	// nested module is not checked at all.
	wantViolations("internal/a: internal/a/*\ninternal/a/b:\ninternal/base/fault:", map[string]string{
		"internal/a/a.go":          "package a\nimport (\n_ \"" + module + "/internal/a/b\"\n_ \"" + module + "/internal/base/fault\"\n)",
		"internal/a/b/b.go":        "package b",
		"internal/base/fault/f.go": "package fault",
		"tools/go.mod":             "module tools",
		"tools/t.go":               "package tools\n" + importServerAPI,
	})
}

func TestLayers_DetectsUpwardImports(t *testing.T) {
	wantViolations := func(sources map[string]string, want ...string) {
		t.Helper()
		if diff := cmp.Diff(upwardImports(parseTree(t, writeTree(t, sources))), want); diff != "" {
			t.Errorf("upward imports (-got +want):\n%s", diff)
		}
	}
	importServerAPI := `import _ "` + module + `/internal/server/api"`
	wantViolations(map[string]string{"internal/storage/table/t.go": "package table\n" + importServerAPI},
		"internal/storage/table/t.go imports internal/server/api, which is in a higher layer")
	wantViolations(map[string]string{"internal/storage/storagetest/s.go": "package storagetest\n" + importServerAPI},
		"internal/storage/storagetest/s.go imports internal/server/api, which is in a higher layer")
	wantViolations(map[string]string{"internal/util/u.go": "package util"},
		"package internal/util is in no layer: move it into one of the directories server, tasks, cluster, database, query, documents, storage, base")
	// Accepted: imports from a lower layer, within a layer, from outside internal, and in tests.
	wantViolations(map[string]string{
		"internal/server/node/n.go":        "package node\n" + importServerAPI,
		"internal/storage/table/t_test.go": "package table_test\n" + importServerAPI,
		"cmd/rookery/main.go":              "package main\n" + importServerAPI,
		"internal/server/api/a.go":         "package api\nimport _ \"" + module + "/internal/base/fault\"",
	})
}

func TestParseLayers_RejectsMalformedInput(t *testing.T) {
	wantError := func(text, want string) {
		t.Helper()
		_, _, err := parseLayers(text)
		if err == nil || err.Error() != want {
			t.Errorf("parseLayers(%q) error = %v, want %s", text, err, want)
		}
	}
	wantError("internal/server/api", `layers.txt line 1: want "package: imports", have "internal/server/api"`)
	wantError("# plan\na:\na: b", "layers.txt line 3: a is listed twice")
}

// writeTree writes sources to a temporary directory and returns its path.
func writeTree(t *testing.T, sources map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range sources {
		file := path.Join(dir, name)
		if err := os.MkdirAll(path.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}
