package data

import (
	"compress/gzip"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestImport_StrictFailsOnOmissions(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	const file = `{"BuildVersion":54,"Later":[{}],"Identities":[{"Key":"a|","Value":1}],"CompareExchange":[{"Key":"k","Value":{"Object":1}}]}`
	check := func(wantCode int, args ...string) {
		t.Helper()
		code, out := program.RunCombined(t, file, args...)
		if code != wantCode || strings.Count(out, `"Later"`) != 1 || !strings.Contains(out, "left out: ") || strings.Contains(out, "resume") {
			t.Errorf("%q: exit code %d and output %s; want %d, one omission and no advice to resume", args, code, out, wantCode)
		}
	}
	check(0, "import", url, "-")
	check(1, "import", url, "--strict", "-")
	check(1, "import", url, "--strict", "--dry-run", "-")
	check(1, "import", url+"Missing", "--strict", "--dry-run", "-")
}

func TestImport_StrictCoversWholeDirectory(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	const doc = "\x0e\x00\x00\x00\x10_id\x00\x01\x00\x00\x00\x00"
	check := func(name, content string, wantCode int, want string, args ...string) {
		t.Helper()
		dir := t.TempDir()
		if err := os.CopyFS(dir, fstest.MapFS{name: {Data: []byte(content)}, "shop/z.bson": {Data: []byte(doc)}}); err != nil {
			t.Fatal(err)
		}
		code, out := program.RunCombined(t, "{oops}\n", append([]string{"import", url, "--strict", dir}, args...)...)
		if code != wantCode || !strings.Contains(out, want) || !strings.Contains(out, "z.bson: IDs taken") {
			t.Errorf("%s: exit code %d and output %s; want %d, %q and an import of z.bson", name, code, out, wantCode, want)
		}
	}
	check("admin/system.version.bson", doc, 0, "admin: MongoDB's own")
	check("config/empty.bson", "", 0, "config: MongoDB's own")
	check("admin/system.users.bson", doc, 1, "admin: warning: left out")
	check("shop/system.js.bson", doc, 1, "js.bson: warning: left out")
	check("shop/a.metadata.json", `{"indexes":[{"v":2,"key":{"n":1},"name":"n_1"}]}`, 1, "left out: MongoDB indexes")
	check("shop/z.metadata.json", `{"indexes":[]}`, 0, "metadata of mongodump")
	check("shop/a.metadata.json", `{"options":{},"indexes":[]}`, 0, "metadata of mongodump")
	const stringKey = "\x10\x00\x00\x00\x02_id\x00\x02\x00\x00\x001\x00\x00"
	check("shop/a.bson", doc+doc, 0, "more than once")
	check("shop/a.bson", doc+stringKey, 1, "left out: documents replaced")
	check("shop/%5A.bson", stringKey, 1, "z.bson: warning: left out: documents replaced") // the collection Z
	check("local/x.bson", doc, 1, "--resume=0:0:incomplete", "-")
	check("prelude.json", "", 1, "earlier summary", "--resume=0:0:incomplete")
}

func TestImport_DamagedFileIsNotResumed(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	var file strings.Builder
	z, _ := gzip.NewWriterLevel(&file, gzip.NoCompression)
	_, _ = z.Write([]byte(`{"BuildVersion":54,"Docs":[{"n":1000,"@metadata":{"@id":"a"}}],` + strings.Repeat(" ", 4<<20) + `"Indexes":[]}`))
	_ = z.Close()
	// The second change causes a syntax error long before the checksum.
	for old, damaged := range map[string]string{"1000": "9000", "}}],": "}}]x"} {
		code, out := program.RunCombined(t, strings.Replace(file.String(), old, damaged, 1), "import", url, "-")
		if code != 1 || !strings.Contains(out, "start over") || strings.Contains(out, "resume") || strings.Contains(out, "nothing was") {
			t.Errorf("%s: exit code %d and output %s; want 1 and advice to start over", damaged, code, out)
		}
	}
}
