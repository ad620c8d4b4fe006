//go:build !slim && !nobson

package dump_test

import (
	"strings"
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/rookerydb/rookery/internal/documents/dump"
)

// The fixtures of these tests were written by mongodump 100.13.0.

func marshalBSON(t *testing.T, doc bson.M) string {
	t.Helper()
	raw, err := bson.Marshal(doc)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

func TestBSON_ReadsCollectionFile(t *testing.T) {
	const want = `65a1b2c3d4e5f60718293a4b {"name":"Zoë","born":"1960-01-02T03:04:05.6780000Z",` +
		`"n":9007199254740993,"d":1.10,"f":0.1,"b":"AQI=","a":[{"x":null},true]}`
	file := readFixture(t, "users.bson")
	wantDocs(t, file+file, autoDetect, dump.MongoDB, want, want)
	wantDocs(t, "", options{Format: dump.BSON}, dump.MongoDB)

	// The length of this document starts with the magic number of gzip.
	text := strings.Repeat("x", 0x8B1F-len(marshalBSON(t, bson.M{"a": ""})))
	wantDocs(t, marshalBSON(t, bson.M{"a": text}), autoDetect, dump.MongoDB, `{"a":"`+text+`"}`)

	oplog := marshalBSON(t, bson.M{"op": "n", "ns": "", "ts": bson.Timestamp{T: 1}})
	wantReported(t, wantDocs(t, oplog, autoDetect, dump.MongoDB), "oplog entries skipped: 1")
}

func TestBSON_RejectsDamage(t *testing.T) {
	file := readFixture(t, "users.bson")
	wantRejected(t, file+file[:20], autoDetect, "incomplete")
	wantRejected(t, file+"\xFF\xFF\xFF\x7F", autoDetect, "invalid length")
	wantRejected(t, strings.Replace(file, "Zo", "\xFFo", 1), autoDetect, "not UTF-8")
	deep := bson.M{}
	for range 300 {
		deep = bson.M{"_id": deep}
	}
	wantRejected(t, marshalBSON(t, deep), autoDetect, "levels deep")
}

func TestBSON_ReadsArchive(t *testing.T) {
	file := readFixture(t, "shop.archive")
	result := readAndCheckResume(t, file, autoDetect)
	if result.err != nil || len(result.docs) != 3 || !strings.Contains(result.docs[2], `"@collection":"users"`) {
		t.Errorf("got %q and %v, want two orders and a user", result.docs, result.err)
	}
	wantReported(t, result, `MongoDB indexes skipped: 1 ("users.name_1")`)
	wantRejected(t, strings.Replace(file, "Zo", "Jo", 1), autoDetect, "fails its checksum")
	const terminator = "\xFF\xFF\xFF\xFF"
	for end := range len(file) {
		if strings.HasSuffix(file[:end], terminator) {
			wantRejected(t, file[:end], autoDetect, "incomplete")
		}
	}

	file = readFixture(t, "two-databases.archive")
	wantRejected(t, file, autoDetect, `several databases: "other", "shop"`)
	wantRejected(t, file, options{Path: "x"}, "is not in the archive")
	for _, path := range []string{"other", "other.orders"} {
		wantDocs(t, file, options{Path: path}, dump.MongoDB, `~1 {"_id":1,"@metadata":{"@id":"1","@collection":"orders"}}`)
	}
}

func FuzzBackupTools(f *testing.F) {
	f.Add(readFixture(f, "users.bson"))
	f.Add(readFixture(f, "shop.archive"))
	f.Add(couchBackup)
	f.Add(pouchDump)
	f.Fuzz(func(_ *testing.T, file string) {
		readFromMark(strings.NewReader(file), options{BadMax: 10}, dump.Mark{}, func(dump.Mark, int) {})
	})
}
