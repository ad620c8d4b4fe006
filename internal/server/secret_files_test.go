package server_test

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
)

// A secret is the content of a regular file in the secrets directory, without trailing line breaks.
// Secret refuses names and links that lead out of the directory, names with a part that starts with
// a dot, directories, and files that are empty, too large or missing.
func TestSecret_ComesFromAFileInTheDirectory(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("links need a privilege")
	}
	tempDir := t.TempDir()
	dir := filepath.Join(tempDir, "secrets")
	write := func(name, text string) error { return os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600) }
	err := errors.Join(
		os.MkdirAll(filepath.Join(dir, "..2030"), 0o700), os.Mkdir(filepath.Join(dir, "shop"), 0o700),
		write("plain", "one\r\n"), write("shop/hook", "two"), write("empty", ""), write("large", strings.Repeat("x", 1<<20)), write("../outside", "private"),
		// the layout that Kubernetes creates
		write("..2030/mounted", "three"), os.Symlink("..2030", filepath.Join(dir, "..data")), os.Symlink("..data/mounted", filepath.Join(dir, "mounted")),
		os.Symlink("../outside", filepath.Join(dir, "link")),
	)
	if err != nil {
		t.Fatal(err)
	}
	s := mustOpen(t, testOptions(memfs.New(), "--Security.SecretsDirectory="+dir))
	for name, want := range map[string]string{"plain": "one", "shop/hook": "two", "mounted": "three"} {
		if got, err := s.Secret(name); got.Reveal() != want || err != nil {
			t.Errorf("%s is %q (%v), want %q", name, got.Reveal(), err, want)
		}
	}
	for _, name := range []string{
		"../outside", "shop/../../outside", "/plain", `..\outside`, "link", "..data/mounted", "shop", "empty", "large", "missing", "",
	} {
		if got, err := s.Secret(name); err == nil || strings.Contains(err.Error(), tempDir) {
			t.Errorf("Secret(%q) = %.20q, %v; want an error that does not reveal the path", name, got.Reveal(), err)
		}
	}
	if _, err := mustOpen(t, testOptions(memfs.New())).Secret("plain"); err == nil || !strings.Contains(err.Error(), "Security.SecretsDirectory") {
		t.Errorf("Secret() without the setting = %v, want an error that names Security.SecretsDirectory", err)
	}
}
