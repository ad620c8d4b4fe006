package main

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// A package owns its test data and the folders below it, but not the packages there; the root owns its Go files only.
func TestCovered_FollowsPackages(t *testing.T) {
	files := []string{
		"Makefile", "README.md", "doc.go", "docs/docs.go", "docs/page.md", "go.mod", "go.sum",
		"internal/a/a.go", "internal/a/b/b.go", "internal/a/b/testdata/fuzz/1", "internal/a/testdata/x.golden",
		"studio/dist/app.js", "studio/studio.go", "studio/ui/src/App.svelte",
	}
	f := func(packages, folders []string, want ...string) {
		t.Helper()
		set := map[string]bool{}
		for _, p := range packages {
			set[p] = true
		}
		if diff := cmp.Diff(covered(files, set, folders), want); diff != "" {
			t.Errorf("covered by %v and %v (-got +want):\n%s", packages, folders, diff)
		}
	}
	f([]string{"internal/a"}, nil, "go.mod", "go.sum", "internal/a/a.go", "internal/a/testdata/x.golden")
	if got := covered(files, map[string]bool{"internal/a": false}, nil); len(got) != 3 {
		t.Errorf("covered by a package that is only imported: %q, want it without its test data", got)
	}
	f([]string{"internal/a/b"}, nil, "go.mod", "go.sum", "internal/a/b/b.go", "internal/a/b/testdata/fuzz/1")
	f([]string{"docs"}, nil, "docs/docs.go", "go.mod", "go.sum")
	f([]string{"."}, []string{"studio/ui"}, "doc.go", "go.mod", "go.sum", "studio/ui/src/App.svelte")
}

func TestHash_ChangesWithWhatAPackageImports(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		file := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write("go.mod", "module example.org/m\n\ngo 1.26\n")
	write("a/a.go", "package a\n\nimport _ \"example.org/m/b\"\n")
	write("b/b.go", "package b\n")
	write("c/c.go", "package c\n")
	hash := func() string {
		t.Helper()
		h, err := tree{dir, []string{"a/a.go", "b/b.go", "c/c.go", "go.mod"}}.hash(t.Context(), part{packages: []string{"./a"}})
		if err != nil {
			t.Fatal(err)
		}
		return h
	}
	first := hash()
	write("c/c.go", "package c // changed\n")
	if hash() != first {
		t.Error("a package that is not imported changed the hash")
	}
	write("b/b.go", "package b // changed\n")
	if hash() == first {
		t.Error("a package that is imported did not change the hash")
	}
}

func TestPasses_AreReadAsWritten(t *testing.T) {
	file := filepath.Join(t.TempDir(), "passed.tsv")
	want := passes{"fuzz": {"0a1b", 83 * time.Second}, "crash": {"ff", time.Second}}
	if err := want.write(file); err != nil {
		t.Fatal(err)
	}
	got, err := readPasses(file)
	if diff := cmp.Diff(got, want, cmp.AllowUnexported(pass{})); err != nil || diff != "" {
		t.Errorf("read %v (-got +want):\n%s", err, diff)
	}
	if none, err := readPasses(file + ".gone"); err != nil || len(none) != 0 {
		t.Errorf("without a file: %v, %v", none, err)
	}
	if err := (passes{}).write(file); err != nil {
		t.Fatal(err)
	}
	if none, err := readPasses(file); err != nil || len(none) != 0 {
		t.Errorf("an empty file: %v, %v", none, err)
	}
	if err := os.WriteFile(file, []byte("crash\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := readPasses(file); err == nil {
		t.Error("a line without a hash was read")
	}
}

func TestFits_GoesByTheLastTime(t *testing.T) {
	now := time.Date(2024, 5, 6, 7, 0, 0, 0, time.UTC)
	f := func(took, left time.Duration, want bool) {
		t.Helper()
		if got := fits(took, now, now.Add(left)); got != want {
			t.Errorf("%s within %s: got %v", took, left, got)
		}
	}
	f(4*time.Minute, 5*time.Minute, true)
	f(4*time.Minute, 4*time.Minute, false) // it may take a little longer than last time
	if !fits(time.Hour, now, time.Time{}) {
		t.Error("there was no limit")
	}
}
