package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// A package owns its test data and subdirectories, but not the packages in them. The root package
// owns only its Go files.
func TestCoveredFiles_AssignsFilesToNearestPackage(t *testing.T) {
	files := []string{
		"Makefile", "README.md", "doc.go", "docs/docs.go", "docs/page.md", "go.mod", "go.sum",
		"internal/a/a.go", "internal/a/b/b.go", "internal/a/b/testdata/fuzz/1", "internal/a/testdata/x.golden",
		"studio/dist/app.js", "studio/studio.go", "studio/ui/src/App.svelte",
	}
	check := func(packages, paths []string, want ...string) {
		t.Helper()
		set := map[string]bool{}
		for _, p := range packages {
			set[p] = true
		}
		if diff := cmp.Diff(coveredFiles(files, set, paths), want); diff != "" {
			t.Errorf("covered by %v and %v (-got +want):\n%s", packages, paths, diff)
		}
	}
	check([]string{"internal/a"}, nil, "go.mod", "go.sum", "internal/a/a.go", "internal/a/testdata/x.golden")
	if got := coveredFiles(files, map[string]bool{"internal/a": false}, nil); len(got) != 3 {
		t.Errorf("covered by a package that is only imported: %q, want it without its test data", got)
	}
	check([]string{"internal/a/b"}, nil, "go.mod", "go.sum", "internal/a/b/b.go", "internal/a/b/testdata/fuzz/1")
	check(nil, []string{"docs/page.md"}, "docs/page.md", "go.mod", "go.sum")
	check([]string{"docs"}, nil, "docs/docs.go", "go.mod", "go.sum")
	check([]string{"."}, []string{"studio/ui"}, "doc.go", "go.mod", "go.sum", "studio/ui/src/App.svelte")
}

func TestHasChanged_FollowsImportsAndRecentCommits(t *testing.T) {
	t.Parallel()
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
	commit := func(date string) {
		t.Helper()
		for _, args := range []string{"init", "add .", "-c user.name=t -c user.email=t@example.org commit --no-gpg-sign -m change"} {
			cmd := exec.CommandContext(t.Context(), "git", strings.Fields(args)...)
			cmd.Dir, cmd.Env = dir, append(os.Environ(), "GIT_COMMITTER_DATE="+date)
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Fatalf("git %s: %v\n%s", args, err, out)
			}
		}
	}
	check := func(situation string, want bool) {
		t.Helper()
		repo, err := openRepository(t.Context(), dir)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := repo.hasChanged(t.Context(), part{packages: []string{"./a"}}); err != nil || got != want {
			t.Errorf("%s: hasChanged() = %v, %v; want %v", situation, got, err, want)
		}
	}
	write("go.mod", "module example.org/m\n\ngo 1.27\n")
	write("a/a.go", "package a\n\nimport _ \"example.org/m/b\"\n")
	write("b/b.go", "package b\n")
	commit("2024-05-01T12:00:00Z")
	write("c/c.go", "package c\n")
	commit("2024-05-03T12:00:00Z")
	check("a commit to a package that is not imported", false)
	write("b/b.go", "package b // changed\n")
	check("an uncommitted change to an imported package", true)
	commit("2024-05-03T13:00:00Z")
	write("c/c.go", "package c // changed\n")
	commit("2024-05-04T12:00:00Z")
	check("a change to an imported package 23 hours before the last commit", true)
}

// The changed parts c and e always come first. The orders are those of the rotations 0 to 3.
func TestPrioritize_RotatesChangedAndUnchangedParts(t *testing.T) {
	all := []part{{name: "a"}, {name: "b"}, {name: "c"}, {name: "d"}, {name: "e"}}
	for rotation, want := range []string{"ceabd", "ecbda", "cedab", "ecabd"} {
		got := ""
		for _, p := range prioritize(all, map[string]bool{"c": true, "e": true}, uint64(rotation)) {
			got += p.name
		}
		if got != want {
			t.Errorf("rotation %d: got %s, want %s", rotation, got, want)
		}
	}
}

func TestFitsBefore_LeavesAMargin(t *testing.T) {
	now := time.Date(2024, 5, 6, 7, 0, 0, 0, time.UTC)
	check := func(p part, deadline time.Time, want bool) {
		t.Helper()
		if got := p.fitsBefore(now, deadline); got != want {
			t.Errorf("%+v: fitsBefore(%v) = %v, want %v", p, deadline, got, want)
		}
	}
	check(part{duration: 4 * time.Minute}, now.Add(5*time.Minute), true)
	check(part{duration: 4 * time.Minute}, now.Add(4*time.Minute), false)
	check(part{duration: time.Minute, needsInstall: true}, now.Add(time.Hour), false)
	check(part{duration: time.Hour, needsInstall: true}, time.Time{}, true)
}

func TestVariantBefore_FallsBackToTheBriefVariant(t *testing.T) {
	now := time.Date(2024, 5, 6, 7, 0, 0, 0, time.UTC)
	whole := part{targets: []string{"whole"}, briefTarget: "brief", duration: 10 * time.Minute}
	check := func(deadline time.Time, want string) {
		t.Helper()
		got := "nothing"
		if p, fits := whole.variantBefore(now, deadline); fits {
			got = p.targets[0]
		}
		if got != want {
			t.Errorf("variantBefore(%v) runs %s, want %s", deadline, got, want)
		}
	}
	check(time.Time{}, "whole")
	check(now.Add(time.Hour), "whole")
	check(now.Add(3*time.Minute), "brief")
	check(now.Add(2*time.Minute), "nothing")
}

func TestNightlyWorkflow_RunsEveryPart(t *testing.T) {
	workflow, err := os.ReadFile("../../.github/workflows/nightly.yml")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range parts {
		if !strings.Contains(string(workflow), " - "+p.name+"\n") {
			t.Errorf("the matrix of nightly.yml lacks the part %s", p.name)
		}
	}
}
