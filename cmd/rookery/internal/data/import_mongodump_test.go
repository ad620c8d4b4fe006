package data

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

func TestImport_ExpandsMongodumpDirectory(t *testing.T) {
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"one/prelude.json": {}, "one/admin/system.version.metadata.json": {}, "one/shop/system.js.bson": {},
		"one/shop/a+b%2Bc.bson.gz": {}, "one/shop/users.bson": {}, "one/shop/users.metadata.json": {},
		"two/a/x.bson": {}, "two/b/x.bson": {},
	})
	if err != nil {
		t.Fatal(err)
	}
	flags := importFlags{stringParams: map[string]*string{"collection": new(string)}}
	names, _, err := flags.expandDirectories([]string{filepath.Join(dir, "one")})
	if err != nil {
		t.Fatal(err)
	}
	files, err := flags.resolveFiles(names)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, file := range files {
		_, options, err := flags.params(file)
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, file.source+":"+options.Collection)
	}
	if diff := cmp.Diff(got, []string{"a+b%2Bc.bson.gz:a b+c", "users.bson:users", "users.metadata.json:"}); diff != "" {
		t.Errorf("files and collections (-got +want):\n%s", diff)
	}
	if _, _, err := flags.expandDirectories([]string{filepath.Join(dir, "two")}); err == nil || !strings.Contains(err.Error(), "several databases") {
		t.Errorf("two databases: got %v, want a refusal", err)
	}
}
