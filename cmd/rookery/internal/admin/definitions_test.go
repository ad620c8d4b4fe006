package admin

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// a.JSON is UTF-8 and b.json is UTF-16, each with a byte order mark. The other files must be
// skipped: an editor's lock and backup files, a file in a hidden directory, and a README.
func TestReadDefinitionFiles_DecodesBOMsAndSkipsOtherFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range map[string]string{
		"etl/a.JSON": "\uFEFF{}", "etl/b.json": "\xff\xfe{\x00}\x00", "etl/.#a.json": "{", "etl/a.json~": "{", ".git/c.json": "{", "README.md": "#",
	} {
		write(name, text)
	}
	files, err := readDefinitionFiles(dir)
	var got []string
	for _, f := range files {
		got = append(got, f.File+" "+string(f.Definition))
	}
	if want := "etl/a.JSON {}, etl/b.json {}"; err != nil || strings.Join(got, ", ") != want {
		t.Errorf("readDefinitionFiles() = %q, %v; want %s", got, err, want)
	}

	write("etl/c.json", "{\r\n  \"Name\": \"c\",\r\n}")
	if _, err := readDefinitionFiles(dir); err == nil || !strings.Contains(err.Error(), "c.json: line ") {
		t.Errorf("readDefinitionFiles() with invalid JSON = %v, want an error that names the file and the line", err)
	}
}

func TestKeepSchema_CopiesOnlyTheReference(t *testing.T) {
	f := func(definition, previous, want string) {
		t.Helper()
		if got := keepSchema([]byte(definition), []byte(previous)); string(got) != want {
			t.Errorf("keepSchema(%s, %s) = %s, want %s", definition, previous, got, want)
		}
	}
	f(`{"A":1}`, `{"B":2,"$schema":"s"}`, `{"$schema":"s","A":1}`)
	f(`{}`, `{"$schema":"s"}`, `{"$schema":"s"}`)
	f(`{"A":1}`, ``, `{"A":1}`)
}
