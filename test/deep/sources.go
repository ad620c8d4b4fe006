package main

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// recentChangeWindow is how far before the last commit a change still counts as recent.
const recentChangeWindow = 24 * time.Hour

// repository describes a Git working tree. File names are relative to root, with forward slashes.
type repository struct {
	root    string
	files   []string        // tracked and untracked files, without the ignored ones
	changed map[string]bool // files with recent or uncommitted changes
	// the first digits of the commit hash, by which the order of the parts is rotated
	rotation uint64
}

func openRepository(ctx context.Context, dir string) (*repository, error) {
	root, err := runCommand(ctx, dir, "git", "rev-parse", "--show-toplevel")
	if err != nil {
		return nil, err
	}
	r := &repository{root: strings.TrimSpace(root), changed: map[string]bool{}}
	head, err := runCommand(ctx, r.root, "git", "log", "-1", "--no-show-signature", "--format=%ct %H")
	if err != nil {
		return nil, err
	}
	var committed int64
	if _, err := fmt.Sscanf(head, "%d %8x", &committed, &r.rotation); err != nil {
		return nil, fmt.Errorf("parse the last commit %q: %w", head, err)
	}
	if r.files, err = r.gitFiles(ctx, "ls-files", "--cached", "--others", "--exclude-standard"); err != nil {
		return nil, err
	}
	since := strconv.FormatInt(committed-int64(recentChangeWindow.Seconds()), 10)
	for _, args := range [][]string{
		{"log", "--max-age=" + since, "--no-show-signature", "--format=", "--name-only", "--no-renames"},
		{"diff", "--name-only", "--no-renames", "HEAD"},
		{"ls-files", "--others", "--exclude-standard"},
	} {
		names, err := r.gitFiles(ctx, args...)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			r.changed[name] = true
		}
	}
	return r, nil
}

// gitFiles runs a Git command that prints file names.
func (r *repository) gitFiles(ctx context.Context, args ...string) ([]string, error) {
	out, err := runCommand(ctx, r.root, "git", append(args, "-z")...)
	return strings.FieldsFunc(out, func(c rune) bool { return c == 0 || c == '\n' }), err
}

// hasChanged reports whether a file that p covers has changed recently. p covers its packages with
// their tests, the packages of this module that they import, and p.paths.
//
// It runs "go list" twice. The first run (-deps -test) lists all that the packages and their tests
// import; the tests of these dependencies are not covered. The second run lists only p.packages,
// and marks their tests as covered.
func (r *repository) hasChanged(ctx context.Context, p part) (bool, error) {
	packages := map[string]bool{}
	for _, coversTests := range []bool{false, true} {
		args := []string{"list", "-tags", "invariants", "-f", "{{if and .Module .Module.Main}}{{.Dir}}{{end}}"}
		if !coversTests {
			args = append(args, "-deps", "-test")
		}
		out, err := runCommand(ctx, r.root, "go", append(args, p.packages...)...)
		if err != nil {
			return false, err
		}
		for dir := range strings.FieldsSeq(out) {
			relative, err := filepath.Rel(r.root, dir)
			if err != nil {
				return false, err
			}
			packages[filepath.ToSlash(relative)] = coversTests
		}
	}
	return slices.ContainsFunc(coveredFiles(r.files, packages, p.paths), func(name string) bool { return r.changed[name] }), nil
}

// coveredFiles returns the files that belong to paths or to packages, and go.mod and go.sum.
// packages is keyed by directory, and its value is true if the package's tests and testdata are
// covered too.
//
// A package owns the files below it, such as testdata, down to the next package. The root package
// and docs own only their Go files: the binary embeds the manual, but editing a page does not call
// for long tests.
func coveredFiles(files []string, packages map[string]bool, paths []string) []string {
	packageDirs := map[string]bool{}
	for _, name := range files {
		if strings.HasSuffix(name, ".go") {
			packageDirs[path.Dir(name)] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(files), func(name string) bool {
		inPath := slices.ContainsFunc(paths, func(p string) bool { return name == p || strings.HasPrefix(name, p+"/") })
		if inPath || name == "go.mod" || name == "go.sum" {
			return false
		}
		packageDir := path.Dir(name)
		for packageDir != "." && !packageDirs[packageDir] {
			packageDir = path.Dir(packageDir)
		}
		coversTests, coversPackage := packages[packageDir]
		isTest := strings.HasSuffix(name, "_test.go") || strings.Contains(name, "/testdata/")
		isNonCode := (packageDir == "." || packageDir == "docs") && !strings.HasSuffix(name, ".go")
		return !coversPackage || isTest && !coversTests || isNonCode
	})
}

// runCommand runs a command in dir and returns its standard output.
func runCommand(ctx context.Context, dir, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", name, args[0], err, &stderr)
	}
	return string(out), nil
}
