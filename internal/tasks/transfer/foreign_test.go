package transfer_test

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// importString imports a file, given as its text, with the default dump.Options and without a
// cluster.
func importString(t *testing.T, db *database.DB, file string, o transfer.ImportOptions) (transfer.Report, error) {
	t.Helper()
	o.Options = dump.DefaultOptions()
	return transfer.Import(t.Context(), db, nil, strings.NewReader(file), o, ignoreReport)
}

func documentEtag(t *testing.T, db *database.DB, id string) (etag int64) {
	t.Helper()
	if err := db.View(func(tx *storage.ReadTx) error {
		d, _, err := db.Store().Get(tx, id)
		etag = d.Etag
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return etag
}

// A key such as 1 is unique only within its MongoDB collection, so it gets a prefix. An ObjectId is
// globally unique, and becomes the ID as it is. Each case gives a file, the options, and a
// substring of the import's error, notes and warnings; "<nil>" matches if there is no error. All
// cases import into the same database.
func TestImport_PrefixesKeysFromOtherDatabases(t *testing.T) {
	db := openDB(t, memfs.New(memfs.WithoutCrashTracking()), "db1", database.StorageOptions{})
	check := func(file string, o transfer.ImportOptions, want string) {
		t.Helper()
		r, err := importString(t, db, file, o)
		if got := fmt.Sprint(err, r.Notes, r.Warnings); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", file, got, want)
		}
	}
	mongoOptions := func(collection string) transfer.ImportOptions {
		return transfer.ImportOptions{Collection: collection, Read: dump.ReadOptions{Origin: dump.MongoDB}}
	}
	const oid = "65a1b2c3d4e5f60718293a4b"
	check(`{"_id":1}`, mongoOptions("Users"), "1 became users/1")
	check(`{"_id":1}`, mongoOptions("Orders"), "1 became orders/1")
	check(`{"_id":1}`, mongoOptions(""), "have no prefix")
	check(`{"_id":{"$oid":"`+oid+`"}}`, mongoOptions("Users"), "<nil>")
	check(`{"_id":{"$oid":"`+oid+`"}}`, mongoOptions("Profiles"), "references to them need it too")
	check(`{"_id":"aB"}`+"\n"+`{"_id":"Ab"}`, mongoOptions("Users"), `IDs are case-insensitive, and "users/aB" already exists`)
	check(`{"_id":{"$oid":"`+oid+`"},"sku":"x"}`, transfer.ImportOptions{IDProperty: "sku"}, "<nil>")
	got := map[string]bool{}
	for id, text := range documentsByID(t, db) {
		got[id] = strings.Contains(text, `"_id"`)
	}
	if diff := cmp.Diff(got, map[string]bool{"users/1": true, "orders/1": true, "1": true, oid: false, "profiles/" + oid: false, "users/aB": true, "x": true}); diff != "" {
		t.Errorf("document IDs, and whether each keeps its _id field (-got +want)\n%s", diff)
	}
	check(`{"id":1}`, transfer.ImportOptions{}, `with "id" as the ID field`)
}

// An import stores the attachments of files from other databases under the SHA-256 of their
// contents.
//
// ravenDump is a RavenDB dump with one attachment of two chunks, to which a document and a revision
// refer by a hash that is not its SHA-256. couchDump has a CouchDB document with three inline
// attachments, two of which have the content "hi" (aGk= in base64), and a design document, which is
// skipped.
//
// At the end, the test counts strings in an export of the database. The counts show that the
// SHA-256 has replaced RavenDB's hash in the document and the revision, that two attachments share
// one copy of "hi", and that the attachment "last" has replaced "z".
func TestImport_StoresForeignAttachments(t *testing.T) {
	db := openDB(t, memfs.New(memfs.WithoutCrashTracking()), "db1", database.StorageOptions{})
	hash := func(content string) string {
		sum := sha256.Sum256([]byte(content))
		return base64.StdEncoding.EncodeToString(sum[:])
	}
	raw := strings.Repeat("\x00\"]", dump.ChunkBytes/2)
	docWithAttachment := func(hash, flags string) string {
		return fmt.Sprintf(`{"@metadata":{"@id":"a","@change-vector":"A:1-0123456789012345678901","@flags":%q,"@attachments":[{"Name":"raw","Hash":%q,"ContentType":"","Size":%d}]}}`,
			flags, hash, len(raw))
	}
	foreignHash := hash("not the content")
	ravenDump := fmt.Sprintf(`{"BuildVersion":60,"Docs":[{"@metadata":{"@export-type":"Attachment"},"Hash":%q,"Size":%d}%s,%s],"RevisionDocuments":[%s]}`,
		foreignHash, len(raw), raw, docWithAttachment(foreignHash, "HasAttachments"), docWithAttachment(foreignHash, "Revision"))
	couchDump := `{"docs":[{"_id":"b","_attachments":{"x":{"data":"aGk="},"y":{"data":"aGk="},"z":{"data":""}}},{"_id":"_design/d"}]}`

	// The file is truncated in the second chunk of the attachment.
	stopped, err := importString(t, db, ravenDump[:len(ravenDump)/3*2+2000], transfer.ImportOptions{})
	mark, _ := dump.ParseMark(stopped.Mark)
	if err == nil || mark.Items != 1 {
		t.Fatalf("truncated file: got marker %s and error %v, want a marker after 1 item and an error", mark, err)
	}
	if _, err := importString(t, db, ravenDump, transfer.ImportOptions{ResumeFrom: mark}); err != nil {
		t.Fatal(err)
	}
	r, err := importString(t, db, couchDump, transfer.ImportOptions{})
	if want := (transfer.Counts{ReadCount: 2, WrittenCount: 1, SkippedCount: 1}); err != nil || r.Items["Documents"] != want {
		t.Fatalf("got %+v and %v, want %+v", r.Items, err, want)
	}

	before := documentEtag(t, db, "b")
	if _, err = importString(t, db, couchDump, transfer.ImportOptions{}); err != nil || documentEtag(t, db, "b") != before {
		t.Errorf("a repeated import rewrote the document or failed: %v", err)
	}
	// Import the document with different attachments, and then with the same ones into another
	// collection.
	for _, collection := range []string{"", "Posts"} {
		if _, err = importString(t, db, strings.Replace(couchDump, `"z"`, `"last"`, 1), transfer.ImportOptions{Collection: collection}); err != nil {
			t.Fatal(err)
		}
	}

	var file strings.Builder
	if _, err := transfer.Export(t.Context(), db, nil, &file, uncompressedDumpOptions(dump.DefaultOptions()), ignoreReport); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]int{
		`"Name":"raw","Hash":"` + hash(raw): 2, `","Hash":"` + hash("hi"): 2, `"Name":"z"`: 0, `"Name":"last"`: 1, `"Data":"aGk="`: 1, foreignHash: 0,
	} {
		if got := strings.Count(file.String(), text); got != want {
			t.Errorf("the export has %s %d times, want %d", text, got, want)
		}
	}
}

// The second document has exactly the key of the first, and replaces it. The key of the third
// differs only in case, which is an error.
func TestDryRun_RefusesKeysThatDifferInCase(t *testing.T) {
	o := transfer.ImportOptions{DryRun: true, Read: dump.ReadOptions{Origin: dump.MongoDB}}
	r, err := importString(t, nil, `{"_id":"aB"}{"_id":"aB"}{"_id":"Ab"}`, o)
	if want := (transfer.Counts{ReadCount: 3, WrittenCount: 2, ErroredCount: 1}); err != nil || r.Items["Documents"] != want {
		t.Errorf("got %+v and %v, want %+v", r.Items, err, want)
	}
}

// RetypedColumns does not return a text column that starts with nulls, because setting its type
// explicitly would turn each null into a string. The cells of column a are large, so that the rows
// from which the types are inferred end before the first word in column b.
func TestRetypedColumns_IgnoresTextColumnWithLeadingNulls(t *testing.T) {
	file := "a,b\n" + strings.Repeat(strings.Repeat("x", 1<<20)+",null\n", 4) + "x,word\n"
	if columns, err := transfer.RetypedColumns(t.Context(), strings.NewReader(file), dump.ReadOptions{}); err != nil || len(columns) > 0 {
		t.Errorf("got %+v and %v, want no column", columns, err)
	}
}

func TestImport_TakesIDsFromAColumnWithADot(t *testing.T) {
	r, err := importString(t, nil, "Order No.,b\nA1,2\n", transfer.ImportOptions{DryRun: true, IDProperty: "Order No."})
	if err != nil || r.Items["Documents"].WrittenCount != 1 {
		t.Errorf("Import() = %+v, %v; want 1 document written", r.Items, err)
	}
}
