package archtest_test

import (
	"fmt"
	"go/ast"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// deterministicPackages lists the packages whose behavior a test must be able to reproduce exactly.
// They get their file system, clock and randomness from the caller.
var deterministicPackages = []string{
	"internal/storage", "internal/documents/docstore", "internal/base/jsondoc", "internal/base/changevector", "internal/base/sortkey",
	"internal/query/rql", "internal/query", "internal/documents/salvage", "internal/base/vfs/memfs", "internal/base/vfs/errorfs",
}

// determinismExempt lists subpackages of deterministic packages that may read the clock, because
// they run scripts or wait for data.
var determinismExempt = []string{"internal/query/index", "internal/query/patch", "internal/query/script"}

// allowedModules lists the only third-party modules that the packages in internal/storage and
// internal/base/sortkey may use.
var allowedModules = []string{"golang.org/x/sys", "golang.org/x/crypto", "github.com/klauspost/compress", "github.com/zeebo/xxh3"}

// isInPackageTree reports whether pkg is one of roots or a subpackage of one.
func isInPackageTree(pkg string, roots []string) bool {
	return slices.ContainsFunc(roots, func(root string) bool { return pkg == root || strings.HasPrefix(pkg, root+"/") })
}

// wallClockFuncs lists the functions of package time that read the clock or wait on it.
var wallClockFuncs = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTicker", "NewTimer"}

// seededRandNames lists the names in math/rand/v2 that do not use the global random source.
var seededRandNames = []string{
	"Rand", "New", "Source", "PCG", "NewPCG", "ChaCha8", "NewChaCha8", "Zipf", "NewZipf",
}

// determinismViolations returns a message for each place where a deterministic package directly
// uses the operating system, the network, the clock, global randomness or a forbidden module.
//
// Background flushes and syncs are driven by time, so the storage packages, except for
// storage/table, may create timers. They may not use the clock in any other way.
func determinismViolations(files []sourceFile) []string {
	var violations []string
	for _, f := range files {
		if f.isTest || isTestPackage(f.pkg) || !isInPackageTree(f.pkg, deterministicPackages) || isInPackageTree(f.pkg, determinismExempt) {
			continue
		}
		violations = append(violations, forbiddenImports(f)...)
		names := importNames(f)
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			selector, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			pkg, ok := selector.X.(*ast.Ident)
			if !ok {
				return true
			}
			if fix := fixIfForbidden(f.pkg, names[pkg.Name], selector.Sel.Name); fix != "" {
				violations = append(violations, fmt.Sprintf("%s: %s.%s: %s", f.position(n.Pos()), pkg.Name, selector.Sel.Name, fix))
			}
			return true
		})
	}
	slices.Sort(violations)
	return violations
}

// forbiddenImports returns a message for each package that f must not import at all.
func forbiddenImports(f sourceFile) []string {
	var violations []string
	for _, imported := range f.imports() {
		switch {
		case slices.Contains([]string{"os", "io/ioutil", "os/exec", "os/signal"}, imported):
			violations = append(violations, fmt.Sprintf("%s imports %s: go through vfs, so that a test can simulate a power cut", f.name, imported))
		case imported == "math/rand", imported == "crypto/rand":
			violations = append(violations, fmt.Sprintf("%s imports %s: take a *rand.Rand of math/rand/v2 from the caller", f.name, imported))
		case imported == "net" || strings.HasPrefix(imported, "net/"):
			violations = append(violations, fmt.Sprintf("%s imports %s: these layers must not use the network", f.name, imported))
		case isInPackageTree(f.pkg, []string{"internal/storage", "internal/base/sortkey"}) && isForbiddenModule(imported):
			violations = append(violations, fmt.Sprintf("%s imports %s: storage layers may only use the standard library and %s",
				f.name, imported, strings.Join(allowedModules, ", ")))
		}
	}
	return violations
}

// isForbiddenModule reports whether imported belongs to a third-party module that is not in
// allowedModules.
func isForbiddenModule(imported string) bool {
	first, _, _ := strings.Cut(imported, "/")
	_, inModule := moduleRelativeDir(imported)
	return strings.Contains(first, ".") && !inModule && !isInPackageTree(imported, allowedModules)
}

// fixIfForbidden checks a use of the named identifier from the package at importPath, in a file of
// the importing package. It returns advice on what to use instead, or "" if the use is allowed.
func fixIfForbidden(importer, importPath, name string) string {
	timers := []string{"AfterFunc", "NewTicker", "NewTimer"}
	switch {
	case importPath == "time" && isInPackageTree(importer, []string{"internal/storage"}) && importer != "internal/storage/table" && slices.Contains(timers, name):
		return ""
	case importPath == "time" && slices.Contains(wallClockFuncs, name):
		return "take the time from the clock in Options"
	case importPath == "math/rand/v2" && !slices.Contains(seededRandNames, name):
		return "draw from a *rand.Rand that the caller seeded"
	}
	return ""
}

// importNames maps the local name of each import of f to its import path.
func importNames(f sourceFile) map[string]string {
	names := map[string]string{}
	for _, spec := range f.syntax.Imports {
		imported, _ := strconv.Unquote(spec.Path.Value)
		name := imported[strings.LastIndex(imported, "/")+1:]
		if imported == "math/rand/v2" {
			name = "rand"
		}
		if spec.Name != nil {
			name = spec.Name.Name
		}
		names[name] = imported
	}
	return names
}

// This test covers all of deterministicPackages, not only internal/storage.
func TestStorage_UsesInjectedFilesClockAndRandomness(t *testing.T) {
	for _, v := range determinismViolations(parseTree(t, root)) {
		t.Error(v)
	}
}

// This test runs determinismViolations on small source trees, to prove that it detects violations.
// The arguments of wantViolations are the name and the text of the tree's only file, and the
// expected messages.
func TestStorage_DetectsDeterminismViolations(t *testing.T) {
	wantViolations := func(name, source string, want ...string) {
		t.Helper()
		got := determinismViolations(parseTree(t, writeTree(t, map[string]string{name: source})))
		if diff := cmp.Diff(got, want); diff != "" {
			t.Errorf("%s (-got +want):\n%s", name, diff)
		}
	}
	const violatingSource = "package storage\nimport (\n\"math/rand/v2\"\n\"os\"\nclock \"time\"\n)\nvar a = clock.Now()\nvar b = rand.IntN(3)\n" +
		"var c = rand.New(rand.NewPCG(1, 2))\nvar d = os.Args\nvar e clock.Duration = clock.Second\n"
	wantViolations("internal/storage/journal/j.go", violatingSource,
		"internal/storage/journal/j.go imports os: go through vfs, so that a test can simulate a power cut",
		"internal/storage/journal/j.go:7: clock.Now: take the time from the clock in Options",
		"internal/storage/journal/j.go:8: rand.IntN: draw from a *rand.Rand that the caller seeded")
	// Tests, test helpers and the real file system are exempt.
	wantViolations("internal/storage/journal/j_test.go", violatingSource)
	wantViolations("internal/storage/storagetest/s.go", violatingSource)
	wantViolations("internal/base/vfs/real.go", violatingSource)
	// Using a function as a value counts like calling it.
	wantViolations("internal/documents/docstore/d.go", "package docstore\nimport \"time\"\nvar now = time.Now\n",
		"internal/documents/docstore/d.go:3: time.Now: take the time from the clock in Options")
	// The storage packages may create timers for their background loops, except for storage/table.
	wantViolations("internal/storage/loop.go", "package storage\nimport \"time\"\nvar t = time.NewTimer(time.Second)\n")
	wantViolations("internal/storage/table/loop.go", "package table\nimport \"time\"\nvar t = time.NewTimer(time.Second)\n",
		"internal/storage/table/loop.go:3: time.NewTimer: take the time from the clock in Options")
	// Third-party modules are restricted.
	wantViolations("internal/storage/z.go", "package storage\nimport (\n_ \"github.com/klauspost/compress/s2\"\n_ \"go.etcd.io/bbolt\"\n)\n",
		"internal/storage/z.go imports go.etcd.io/bbolt: storage layers may only use the standard library and "+strings.Join(allowedModules, ", "))
}
