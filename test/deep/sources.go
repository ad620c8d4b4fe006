package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// tree is what the repository has, as git and go see it.
type tree struct {
	root  string
	files []string // from the root, with "/"; what .gitignore names is not among them
}

func readTree(ctx context.Context, root string) (tree, error) {
	out, err := output(ctx, root, "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	if err != nil {
		return tree{}, err
	}
	files := strings.Split(strings.TrimRight(out, "\x00"), "\x00")
	slices.Sort(files)
	return tree{root, slices.Compact(files)}, nil
}

// hash returns one hash for all sources that p covers: its packages with their tests, what they import of this module, its folders, and its command.
func (t tree) hash(ctx context.Context, p part) (string, error) {
	packages := map[string]bool{}
	for _, tests := range []bool{false, true} {
		list := []string{"list", "-tags", "invariants", "-f", "{{if and .Module .Module.Main}}{{.Dir}}{{end}}"}
		if !tests {
			list = append(list, "-deps", "-test")
		}
		out, err := output(ctx, t.root, "go", append(list, p.packages...)...)
		if err != nil {
			return "", err
		}
		for dir := range strings.FieldsSeq(out) {
			relative, err := filepath.Rel(t.root, dir)
			if err != nil {
				return "", err
			}
			packages[filepath.ToSlash(relative)] = tests
		}
	}
	sum := sha256.New()
	fmt.Fprintln(sum, p.run)
	for _, name := range covered(t.files, packages, p.folders) {
		text, err := os.ReadFile(filepath.Join(t.root, filepath.FromSlash(name)))
		if os.IsNotExist(err) {
			continue // removed, but not yet from git's index
		}
		if err != nil {
			return "", err
		}
		fmt.Fprintf(sum, "%s %x\n", name, sha256.Sum256(text))
	}
	return hex.EncodeToString(sum.Sum(nil)[:12]), nil
}

// covered returns the files of folders and of packages, whose values say whether their tests count. A package owns what lies below it, such as testdata, down to
// the next package; the root owns its Go files and the list of modules only. So does docs: the binary carries its pages, but editing one doesn't call for long tests.
func covered(files []string, packages map[string]bool, folders []string) []string {
	owners := map[string]bool{}
	for _, name := range files {
		if strings.HasSuffix(name, ".go") {
			owners[path.Dir(name)] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(files), func(name string) bool {
		if name == "go.mod" || name == "go.sum" || slices.ContainsFunc(folders, func(f string) bool { return strings.HasPrefix(name, f+"/") }) {
			return false
		}
		owner := path.Dir(name)
		for owner != "." && !owners[owner] {
			owner = path.Dir(owner)
		}
		tests, imported := packages[owner]
		isTest := strings.HasSuffix(name, "_test.go") || strings.Contains(name, "/testdata/")
		return !imported || isTest && !tests || (owner == "." || owner == "docs") && !strings.HasSuffix(name, ".go")
	})
}

// output runs a command in dir and returns what it prints.
func output(ctx context.Context, dir, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", name, args[0], err, &stderr)
	}
	return string(out), nil
}
