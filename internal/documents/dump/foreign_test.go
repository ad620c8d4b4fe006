package dump_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/documents/dump"
)

// readResult is the result of reading a file.
type readResult struct {
	// Each document is prefixed with its ID if that was derived from a key, and with ~ if the key
	// is unique only within its table (Item.LocalID).
	docs   []string
	report dump.Report
	err    error
}

// messages returns the notes of the report, one per line, followed by "warnings: " and the
// warnings.
func (c *readResult) messages() string {
	return strings.Join(c.report.Notes, "\n") + "\nwarnings: " + strings.Join(c.report.Warnings, "\n")
}

// formatItem returns an item in the notation of readResult.docs, followed by its attachments.
func formatItem(item dump.Item) string {
	text := string(item.Doc.Text())
	if id, _ := item.Doc.Root().Path("@metadata.@id"); item.ForeignID {
		meta := `"@metadata":{"@id":` + string(id.Raw()) + "}"
		text = id.Str() + " " + strings.Replace(strings.Replace(text, ","+meta, "", 1), meta, "", 1)
	}
	if item.LocalID {
		text = "~" + text
	}
	for _, a := range item.Attachments {
		text += fmt.Sprintf(" +%s %s %q", a.Name, a.ContentType, a.Data)
	}
	return text
}

// readFromMark reads file, starting at the given mark. After each item, it calls afterItem with the
// reader's mark and the number of documents collected so far.
func readFromMark(file io.Reader, opts dump.ReadOptions, from dump.Mark, afterItem func(m dump.Mark, docs int)) (c readResult) {
	r, err := dump.Open(file, opts)
	if err != nil {
		return readResult{err: err}
	}
	defer r.Close()
	for err = r.SkipTo(from); err == nil; {
		var item dump.Item
		if item, err = r.Next(); err != nil {
			break
		}
		if !item.Skipped {
			c.docs = append(c.docs, formatItem(item))
		}
		afterItem(r.Mark(), len(c.docs))
	}
	if c.report = r.Report(); !errors.Is(err, io.EOF) {
		c.err = err
	}
	return c
}

// readAndCheckResume reads a file. It also checks that a reader that starts at the beginning or
// resumes at any mark yields the same remaining documents and the same error. These readers get a
// small file one byte at a time.
func readAndCheckResume(t *testing.T, file string, opts dump.ReadOptions) readResult {
	t.Helper()
	marks := map[dump.Mark]int{}
	uninterrupted := readFromMark(strings.NewReader(file), opts, dump.Mark{}, func(m dump.Mark, docs int) { marks[m] = docs })
	marks[dump.Mark{}] = 0
	for mark, done := range marks {
		var in io.Reader = strings.NewReader(file)
		if len(file) < 10_000 {
			in = iotest.OneByteReader(in)
		}
		resumed := readFromMark(in, opts, mark, func(dump.Mark, int) {})
		if got, want := strings.Join(resumed.docs, "\n"), strings.Join(uninterrupted.docs[done:], "\n"); got != want || errorText(resumed.err) != errorText(uninterrupted.err) {
			t.Errorf("%.300s\nfrom %s: got %.300s and %v, want %.300s and %v", file, mark, got, resumed.err, want, uninterrupted.err)
		}
	}
	return uninterrupted
}

// wantDocs checks that file is read without error, is reported as coming from origin, and yields
// the expected documents, given in the notation of readResult.docs.
func wantDocs(t *testing.T, file string, opts dump.ReadOptions, origin dump.Origin, want ...string) readResult {
	t.Helper()
	c := readAndCheckResume(t, file, opts)
	if diff := cmp.Diff(c.docs, want); diff != "" || c.err != nil || c.report.Origin != origin {
		t.Errorf("%.300s\ngot %s and %v, want %s (-got +want)\n%s", file, c.report.Origin, c.err, origin, diff)
	}
	return c
}

// wantReported checks that the notes and warnings of c contain each text. A text that starts with
// "warnings: " must be the start of the first warning.
func wantReported(t *testing.T, c readResult, want ...string) {
	t.Helper()
	for _, text := range want {
		if !strings.Contains(c.messages(), text) {
			t.Errorf("the report lacks %q:\n%s", text, c.messages())
		}
	}
}

// wantRejected checks that opening or reading file fails with an error whose message contains want.
func wantRejected(t *testing.T, file string, opts dump.ReadOptions, want string) {
	t.Helper()
	if c := readAndCheckResume(t, file, opts); !strings.Contains(errorText(c.err), want) {
		t.Errorf("%.300s\ngot %v, want %s", file, c.err, want)
	}
}

// autoDetect holds the zero options, with which the reader detects the format and the origin.
var autoDetect dump.ReadOptions

const (
	oid     = "65a1b2c3d4e5f60718293a4b"
	uuid    = "c8edabc3-f738-4ca3-b68d-ab92a91478a3"
	oidJSON = `{"$oid":"` + oid + `"}`
)

func TestMongo_ConvertsEachType(t *testing.T) {
	var file, want []string
	addCase := func(value, converted string) {
		file = append(file, fmt.Sprintf(`"v%d":%s`, len(file), value))
		want = append(want, fmt.Sprintf(`"v%d":%s`, len(want), converted))
	}
	addCase(`[{"a":`+oidJSON+`}]`, `[{"a":"`+oid+`"}]`)
	for _, date := range []string{`"2024-01-12T10:30:00.123Z"`, `"2024-01-12T11:30:00.123+0100"`, `1705055400123`, `{"$numberLong":"1705055400123"}`} {
		addCase(`{"$date":`+date+`}`, `"2024-01-12T10:30:00.1230000Z"`)
	}
	addCase(`{"$date":{"$numberLong":"-1000000000000"}}`, `"1938-04-24T22:13:20.0000000Z"`)
	addCase(`{"$date":{"$numberLong":"999999999999999999"}}`, `999999999999999999`)
	addCase(`{"$numberDecimal":"1234567890123456789012.345678901230"}`, `1234567890123456789012.345678901230`)
	addCase(`{"$numberDecimal":"1E+6000"}`, `"1E+6000"`)
	addCase(`{"$numberLong":"9007199254740993"}`, `9007199254740993`)
	addCase(`{"$numberInt":"-7"}`, `-7`)
	addCase(`{"$numberDouble":"-0.0"}`, `-0.0`)
	addCase(`{"$numberDouble":"NaN"}`, `"NaN"`)
	addCase(`{"$binary":{"base64":"aGk=","subType":"00"}}`, `"aGk="`)
	addCase(`{"$binary":{"base64":"yO2rw/c4TKO2jauSqRR4ow==","subType":"04"}}`, `"`+uuid+`"`)
	addCase(`{"$type":"03","$binary":"yO2rw/c4TKO2jauSqRR4ow=="}`, `"yO2rw/c4TKO2jauSqRR4ow=="`)
	addCase(`{"$regularExpression":{"pattern":"^a","options":"i"}}`, `"/^a/i"`)
	addCase(`{"$regex":"^a","$options":""}`, `"/^a/"`)
	addCase(`{"$timestamp":{"t":1,"i":2}}`, `{"t":1,"i":2}`)
	addCase(`{"$ref":"users","$id":`+oidJSON+`}`, `"`+oid+`"`)
	addCase(`{"$ref":"Users","$id":{"$numberInt":"7"}}`, `"users/7"`)
	addCase(`{"$ref":"users","$id":`+oidJSON+`,"$db":"other"}`, `{"$ref":"users","$id":"`+oid+`","$db":"other"}`)
	addCase(`{"$undefined":true}`, `null`)
	addCase(`{"$minKey":1}`, `{"$minKey":1}`)
	// a MongoDB query stored as data: next to another property, $date is not converted
	addCase(`{"$gt":{"$numberInt":"1"},"$date":"x"}`, `{"$gt":1,"$date":"x"}`)
	addCase(`"{\"$oid\":1}"`, `"{\"$oid\":1}"`)
	c := wantDocs(t, `{"_id":`+oidJSON+`,`+strings.Join(file, ",")+`}`, autoDetect, dump.MongoDB, oid+" {"+strings.Join(want, ",")+"}")
	wantReported(t, c, "dates converted to ISO 8601 strings in UTC: 5", "warnings: dates outside the years 0 to 9999")

	wantDocs(t, `{"_id":ObjectId("`+oid+`"),"a":NaN,"b":+Infinity,"c":NumberLong(5),"d":"NaN ObjectId(1)"}`, autoDetect,
		dump.MongoDB, oid+` {"a":"NaN","b":"Infinity","c":5,"d":"NaN ObjectId(1)"}`)
	for _, bad := range []string{`{"$oid":"12"}`, `{"$date":"soon"}`, `{"$numberLong":"1,2"}`, `{"$binary":{"base64":"*","subType":"00"}}`} {
		wantRejected(t, `{"_id":`+oidJSON+"}\n"+`{"_id":1,"a":[`+bad+`]}`, autoDetect, `line 2, column 1 (byte 44): item 1 (Documents): field "a": `)
	}
}

func TestMongo_DerivesSameIDsInEachJSONLayout(t *testing.T) {
	docs := []string{
		`{"_id":` + oidJSON + `}`, `{"_id":7,"a":1}`, `{"_id":{"r":"eu/w","n":{"$numberInt":"1"}}}`, `{"_id":"a\\b"}`, `{"_id":{"$uuid":"` + uuid + `"},"a":2}`,
	}
	pretty := strings.NewReplacer(`{"_id"`, "{\r\n\t\"_id\"")
	for _, file := range []string{
		strings.Join(docs, "\n"), "\xEF\xBB\xBF" + strings.Join(docs, ",\r\n\r\n") + ",\r\n",
		"[" + strings.Join(docs, ",") + ",]", "[" + strings.Join(docs, "]\n[") + "]",
		pretty.Replace(strings.Join(docs, "\n")),
		strings.Join(docs, ""), strings.Join(docs, "\r"),
	} {
		wantDocs(t, file, autoDetect, dump.MongoDB, oid+" {}", `~7 {"_id":7,"a":1}`, `~eu%2Fw/1 {"_id":{"r":"eu/w","n":1}}`,
			`~a%5Cb {"_id":"a\\b"}`, uuid+` {"a":2}`)
	}
	wantDocs(t, docs[0], dump.ReadOptions{NoIDs: true}, dump.MongoDB, `{"_id":"`+oid+`"}`)
	wantDocs(t, docs[1], dump.ReadOptions{Origin: dump.MongoDB, Keys: []string{"a"}}, dump.MongoDB, `~1 {"_id":7,"a":1}`)
	wantRejected(t, `{"_id":null}`, dump.ReadOptions{Origin: dump.MongoDB}, "_id is null")
}

// couchRows is a response of CouchDB to _all_docs with include_docs=true. Its rows are a design
// document, a document with an inline attachment and a stub, a deleted document, a key that was not
// found, and a document in conflict.
const couchRows = `{"total_rows":3,"offset":0,"rows":[
{"id":"_design/app","key":"_design/app","value":{"rev":"1-aa"},"doc":{"_id":"_design/app","_rev":"1-aa"}},
{"id":"ada","key":"ada","value":{"rev":"1-aa"},"doc":{"_id":"ada","_rev":"1-aa","n":1,"_attachments":{"a.txt":{"content_type":"text/plain","data":"aGk="},"b":{"stub":true}}}},
{"id":"gone","key":"gone","value":{"rev":"2-aa","deleted":true},"doc":null},
{"key":"nope","error":"not_found"},
{"id":"c","key":"c","value":{"rev":"1-bb"},"doc":{"_id":"c","_rev":"1-bb","_conflicts":["1-aa"]}}
]}
`

func TestCouch_TakesOneDocumentFromEachRow(t *testing.T) {
	c := wantDocs(t, couchRows, autoDetect, dump.CouchDB, `ada {"n":1,"_attachments":{"b":{"stub":true}}} +a.txt text/plain "hi"`, "c {}")
	wantReported(t, c, "deleted documents skipped: 1", `warnings: design documents skipped: 1 ("_design/app")`,
		`only their stubs: 1 ("b")`, `error skipped: 1 ("nope")`, `winning revision: 1 ("c")`)
	doc := `{"_id":"a","_rev":"1-967a00df"}`
	for _, file := range []string{
		doc, `{"docs":[{"_id":"a"}],"new_edits":false}`, `{"results":[{"seq":"1","id":"a","changes":[{"rev":"1-a"}],"doc":` + doc + `}],"pending":0}`,
	} {
		wantDocs(t, file, autoDetect, dump.CouchDB, "a {}")
	}
	wantDocs(t, `{"total_rows":0,"offset":0,"rows":[]}`, autoDetect, dump.CouchDB)
	wantRejected(t, `{"total_rows":1,"rows":[{"id":"a","key":"a","value":{"rev":"1-a"}}]}`, dump.ReadOptions{BadMax: 9}, "include_docs=true")
	wantRejected(t, couchRows[:len(couchRows)-2], autoDetect, "the file is incomplete")
}

const dynamoItem = `{"id":{"S":"a/b"},"n":{"N":"+.50"},"l":{"L":[{"NULL":true},{"BOOL":false},{"M":{"S":{"B":"aGk="}}}]},"s":{"SS":["x"]},"ns":{"NS":["007","12345678901234567890123456789012345678"]},"bs":{"BS":["aGk="]}}`

func TestDynamo_ConvertsEachType(t *testing.T) {
	const want = `{"id":"a/b","n":0.50,"l":[null,false,{"S":"aGk="}],"s":["x"],"ns":[7,12345678901234567890123456789012345678],"bs":["aGk="]}`
	line := `{"Item":` + dynamoItem + "}\n"
	wantReported(t, wantDocs(t, line, autoDetect, dump.DynamoDB, want), "warnings: items that got a generated ID")
	wantDocs(t, line, dump.ReadOptions{Keys: []string{"id", "n"}}, dump.DynamoDB, "~a%2Fb/0.50 "+want)
	wantDocs(t, `{"Item":{"PK":{"S":"U#1"},"SK":{"N":"2"}}}`, autoDetect, dump.DynamoDB, `~U#1/2 {"PK":"U#1","SK":2}`)
	page, last := "{\n\"Items\": ["+dynamoItem+`],"Count":1,"NextToken":"x"}`, `{"Items":[],"Count":0,"ScannedCount":0}`
	keyed := dump.ReadOptions{Keys: []string{"id"}}
	wantReported(t, wantDocs(t, page, keyed, dump.DynamoDB, "~a/b "+want), "warnings: the scan stopped")
	if c := wantDocs(t, page+last, keyed, dump.DynamoDB, "~a/b "+want); len(c.report.Warnings) > 0 {
		t.Errorf("a complete scan reported %s, want no warnings", c.messages())
	}
	wantRejected(t, line, dump.ReadOptions{Keys: []string{"ID"}}, `no string or number in "ID"`)
	wantRejected(t, `{"Item":{"a":{"N":"1x"}}}`, autoDetect, `attribute "a": "1x" is not a number`)
	wantRejected(t, `{"Metadata":{},"Keys":{"a":{"S":"x"}},"NewImage":{}}`, autoDetect, "incremental export")
}

// postgresFiles hold the same two rows as psql 15 writes them. The column j has the type json,
// which keeps line breaks.
var postgresFiles = []string{
	// row_to_json in psql's aligned table, with header and row count
	"   row_to_json   \n-----------------\n {\"id\":1,\"s\":\"\\\"a\\n\\\\ +\",\"j\":[   +\n  ]}\n {\"id\":2}\n(2 rows)\n\n",
	// row_to_json in the unaligned format, with header, row count and CRLF
	"row_to_json\r\n{\"id\":1,\"s\":\"\\\"a\\n\\\\ +\",\"j\":[\r\n]}\r\n{\"id\":2}\r\n(2 rows)\r\n",
	// json_agg in the aligned table, without header and row count
	` [{"id":1,"s":"\"a\n\\ +","j":[]},  +` + "\n" + `  {"id":2}]`,
	// row_to_json in the text format of COPY
	`{"id":1,"s":"\\"a\\n\\\\ +","j":[\n ]}` + "\n" + `{"id":2}`,
	// json_agg in the text format of COPY
	`[{"id":1,"s":"\\"a\\n\\\\ +","j":[]}, \n {"id":2}]`,
	// row_to_json in the CSV format of COPY
	`"{""id"":1,""s"":""\""a\n\\ +"",""j"":[]}"` + "\n" + `"{""id"":2}"`,
}

func TestPostgres_RemovesToolWrapping(t *testing.T) {
	for _, file := range postgresFiles {
		wantDocs(t, file, autoDetect, dump.PostgreSQL, `~1 {"id":1,"s":"\"a\n\\ +","j":[]}`, `~2 {"id":2}`)
	}
	const ambiguous = `{"id":1,"s":"a\\nb"}`
	wantReported(t, wantDocs(t, ambiguous, autoDetect, dump.PlainJSON, ambiguous), "warnings: every backslash is doubled")
	wantDocs(t, ambiguous, dump.ReadOptions{Origin: dump.PostgreSQLCopy}, dump.PostgreSQL, `~1 {"id":1,"s":"a\nb"}`)
	wantDocs(t, `{"id":"`+uuid+`"}`+"\n{\"j\":[\n]}", dump.ReadOptions{Origin: dump.PostgreSQL}, dump.PostgreSQL, uuid+` {"id":"`+uuid+`"}`, `{"j":[]}`)
	wantDocs(t, " row_to_json\n-----\n(0 rows)\n", autoDetect, dump.PostgreSQL)
	wantRejected(t, " row_to_json\n-----\n {\"id\":1}\n {\"id\":x}\n", autoDetect, "line 4, column 8")
	late := readFromMark(strings.NewReader(strings.Repeat(`{"s":"`+strings.Repeat("x", 999)+"\"}\n", 70)+`{"s":"\\"a"}`), autoDetect, dump.Mark{}, func(dump.Mark, int) {})
	if !strings.Contains(errorText(late.err), "postgresql-copy") {
		t.Errorf("an escaped quote after the sample: got %v, want an error that suggests postgresql-copy", late.err)
	}
}

// The files have the layouts in which psql 15 writes jsonb_pretty, NULL rows, columns with other
// names, and wide rows.
func TestPostgres_ReadsOtherColumns(t *testing.T) {
	const first, second = `{"id":1,"s":"a"}`, `{"id":2}`
	const pretty = "{\n    \"id\": 1,\n    \"s\": \"a\"\n}"
	quoted := func(s string) string { return `"` + strings.ReplaceAll(s, `"`, `""`) + "\"\n" }
	wide := func(width int) string {
		margin := strings.Repeat(" ", width/2)
		return margin + "jsonb_agg" + margin + "\n" + strings.Repeat("-", width+9) + "\n [" + first + ", " + second + "]\n(1 row)\n\n"
	}
	for _, file := range []string{
		"jsonb_pretty\n" + pretty + "\n" + second + "\n(2 rows)\n",
		quoted(pretty) + quoted(second),
		quoted("[\n    " + pretty + ",\n    " + second + "\n]"),
		"case\n\n" + first + "\n\n" + second + "\n(4 rows)\n",
		"doc\n[" + first + ", \n " + second + "]\n(1 row)\n",
		"\\N\n" + first + "\n\\N\n" + second + "\n",
		wide(20_000), wide(35_000), wide(100_000), wide(300_000),
	} {
		wantDocs(t, file, autoDetect, dump.PostgreSQL, "~1 "+first, "~2 "+second)
	}
	wantDocs(t, strings.Repeat(" ", 70_000)+second, autoDetect, dump.PlainJSON, second)
	wantDocs(t, " json_agg \n----------\n \n(1 row)\n\n", autoDetect, dump.PostgreSQL)
	wantRejected(t, "Timing is on.\n row_to_json \n-------------\n "+second+"\n(1 row)\n", autoDetect, `\timing`)
	wantRejected(t, "Timing is on.\n "+second+"\n\nTime: 0.5 ms\n", autoDetect, `\timing`)
	wantRejected(t, " name \n------\n a\n(1 row)\n", autoDetect, "a table drawn as text")
	wantRejected(t, " name \n------\n\n", autoDetect, "a table drawn as text")
	wantRejected(t, "  \"id\": 1,\n  \"s\": \"a\"\n}\n", autoDetect, "JSON without its opening brace")
	wantRejected(t, "  \"rows\": [\r\n    {\r\n      \"id\": 1\r\n    }\r\n  ]\r\n}\r\n", autoDetect, "JSON without its opening brace")
	wantRejected(t, " name \n------\n a, b\n c, d\n(2 rows)\n", autoDetect, "a table drawn as text")
	wantDocs(t, "  Sales  \n---------\n id, s\n 1, a\n", autoDetect, dump.AnyOrigin, first)
	wantDocs(t, " Sales \n-------\nid,s\n1,a\n", autoDetect, dump.AnyOrigin, first)
	wantRejected(t, "row_to_json|"+second+"\n", autoDetect, "expanded output")
	wantDocs(t, quoted(pretty), dump.ReadOptions{HeaderLine: -1}, dump.AnyOrigin, `{"Column1":`+first+`}`)
	wantDocs(t, `"{""id"":2}",3`, dump.ReadOptions{HeaderLine: -1}, dump.AnyOrigin, `{"Column1":`+second+`,"Column2":3}`)
	wantRejected(t, "-[ RECORD 1 ]---------\nrow_to_json | "+second+"\n", autoDetect, "expanded output")
	wantRejected(t, strings.Repeat(`{"s":"`+strings.Repeat("x", 40_000)+"\"}\n", 2)+`{"j":[\n]}`, autoDetect, "postgresql-copy")
}

// Documents that only resemble the export of another database are not converted, and cause no notes
// or warnings. The same holds for documents with @metadata. Nothing is converted either if the user
// sets the origin PlainJSON, or in a Rookery dump. MongoDB's notation that first occurs after the
// documents from which the origin is detected is only reported.
func TestOpen_LeavesPlainJSONAlone(t *testing.T) {
	for _, doc := range []string{
		`{"_id":"` + oid + `","path":"C:\\dir"}`, `{"_id":"a","_rev":"draft"}`, `{"rows":3}`, `{"rows":[]}`,
		`{"Item":{"name":"x"}}`, `{"Item":{"a":{"S":"x"}},"n":1}`,
		`{"_id":1,"schema":{"$ref":"#/a","$id":"b"}}`, `{"docs":["a"]}`, `{"name":"order","Items":[{"S":"x"}]}`, `{"id":1,"key":"a","value":{"rev":2}}`,
		`{"_id":` + oidJSON + `,"@metadata":{"@id":"a"}}`, `{"docs":[{"_id":"a"}],"@metadata":{"@id":"a"}}`,
	} {
		if c := wantDocs(t, doc+"\n"+doc, autoDetect, dump.PlainJSON, doc, doc); c.messages() != "\nwarnings: " {
			t.Errorf("%s: got the messages %s, want none", doc, c.messages())
		}
	}
	withMetadata := `{"total_rows":1,"rows":[{"key":"a","value":{"rev":"1-a"},"doc":{"_id":"` + strings.Repeat("a", 100_000) + `"}}],"@metadata":{"@id":"a"}}`
	wantDocs(t, withMetadata, autoDetect, dump.PlainJSON, withMetadata)
	doc := `{"_id":` + oidJSON + `}`
	wantDocs(t, doc, dump.ReadOptions{Origin: dump.PlainJSON}, dump.PlainJSON, doc)
	wantDocs(t, "{\"BuildVersion\":54117,\n\"Docs\":["+doc+`],"Identities":[{"Value":"1"}]}`, autoDetect, dump.AnyOrigin, doc, `{"Value":"1"}`)

	late := strings.Repeat(`{"_id":"a"}`+"\n", 1100) + doc
	wantReported(t, readFromMark(strings.NewReader(late), autoDetect, dump.Mark{}, func(dump.Mark, int) {}), "first in line 1101")
}

// checkSuggestion reads a file twice. Without options, the report must have one warning, which ends
// with remedy. With opts, which follow that suggestion, the file must yield the expected documents.
// The rest of the test covers the option Path, and the hints for files that cannot be imported.
func TestOpen_SuggestsOptionsForUnknownShape(t *testing.T) {
	checkSuggestion := func(file, remedy string, opts dump.ReadOptions, origin dump.Origin, want ...string) {
		t.Helper()
		if c := readAndCheckResume(t, file, autoDetect); len(c.report.Warnings) != 1 || !strings.HasSuffix(c.report.Warnings[0], remedy) {
			t.Errorf("%s: got %s, want %s", file, c.messages(), remedy)
		}
		wantDocs(t, file, opts, origin, want...)
	}
	withPath := func(path string) dump.ReadOptions { return dump.ReadOptions{Path: path} }
	checkSuggestion(`{"page":1,"data":[{"a":1}]}`+"\n"+`{"data":[{"a":2}],"page":2}`, `path to "data"`, withPath("data"), dump.PlainJSON, `{"a":1}`, `{"a":2}`)
	checkSuggestion(`{"u1":{"name":"Ada"},"u2":{"name":"Bob"}}`, `path to "."`, withPath("."), dump.PlainJSON, `~u1 {"name":"Ada"}`, `~u2 {"name":"Bob"}`)
	checkSuggestion(`{"a.b":[{"title":"first post"}],"users":[{"name":"Ada Lovelace"}]}`, `"'a.b'" or "users"`, withPath("$.'a.b'[]"), dump.PlainJSON, `{"title":"first post"}`)
	checkSuggestion(`{"type":"FeatureCollection","features":[{"type":"Feature"}]}`, `path to "features"`, withPath("features"), dump.PlainJSON, `{"type":"Feature"}`)
	hits := `{"took":1,"hits":{"total":1,"hits":[{"_index":"users","_id":"1","_source":{"a":1}}]}}`
	checkSuggestion(hits, `path to "hits.hits"`, withPath("hits.hits"), dump.Elasticsearch, `users/1 {"a":1}`)
	elastic := dump.ReadOptions{Origin: dump.Elasticsearch}
	wantDocs(t, hits, elastic, dump.Elasticsearch, `users/1 {"a":1}`)
	checkSuggestion(`{"index":{"_index":"u","_id":1}}`+"\n"+`{"a":1}`+"\n"+`{"create":{}}`+"\n"+`{"index":{}}`, `"elasticsearch"`,
		elastic, dump.Elasticsearch, `u/1 {"a":1}`, `{"index":{}}`)
	checkSuggestion(`{"a":{"S":"x"},"b":{"N":"1"}}`, `"dynamodb"`, dump.ReadOptions{Origin: dump.DynamoDB}, dump.DynamoDB, `{"a":"x","b":1}`)

	wantReported(t, wantDocs(t, `[{"a":{"b":[{},],"c":1}},{"a":{"b":[]}}]`, withPath("a.b"), dump.PlainJSON, `{}`), `properties outside of "a.b" skipped: 1 ("a.c")`)
	wantRejected(t, `{"a":{"b":[]},"c":1}`, withPath("a.B"), `nothing at the path "a.B" (the object that ends here has "a.b", "c")`)
	wantReported(t, readAndCheckResume(t, `{"data":[{"a":1}]}`, dump.ReadOptions{ItemBytesMax: 10}), "set the path to that list")
	wantDocs(t, `{"":{},"b":{}}`, withPath("."), dump.PlainJSON, `{}`, `~b {}`)
	wantRejected(t, `{"a":1}`, withPath("a"), "neither an array nor an object")
	wantRejected(t, `{"a":[{} {}]}`, withPath("a"), "a comma or ] was expected")
	wantRejected(t, "a,b\n1,2", withPath("a"), "the file is CSV")
	wantRejected(t, `{"delete":{"_id":"1"}}`, elastic, "delete cannot be imported")
	wantRejected(t, "--\r\n-- PostgreSQL database dump\r\n", autoDetect, "pg_dump")
	wantRejected(t, "```json\n{\n  \"a\": 1\n}\n```\n", autoDetect, "JSON preceded by a comment")
	wantRejected(t, "HTTP/1.1 200 OK\r\nServer: CouchDB\r\n\r\n"+couchRows, autoDetect, "curl without -i")
}

// ravenDump returns a dump as a RavenDB server writes it, with items of most kinds. Raw bytes
// follow two of the items. The attachment is followed by attachmentContent. The time series segment
// is followed by three bytes that look like JSON syntax: a quote, a closing bracket and a closing
// brace.
func ravenDump(attachmentContent string) string {
	return `{"BuildVersion":54,"Docs":[{"@metadata":{"@export-type":"Attachment"},"Hash":"h","Size":` +
		fmt.Sprint(len(attachmentContent)) + `,"Tag":"d"}` + attachmentContent + `,{"a":1}],` +
		`"Tombstones":[{"Key":"a","Type":"Document","Collection":"A"},{"Key":"b","Type":"Attachment"}],` +
		`"Indexes":[{"Type":"AutoMap","Definition":{}},{"Type":"Map","Definition":{"Name":"I"}}],"Identities":[{"Key":"a|","Value":"3"}],` +
		`"CompareExchange":[{"Key":"k","Value":"{\"Object\":1}"}],"Counters":[{},{}],` +
		`"CounterGroups":[{"DocId":"a","Values":{"@vals":{"likes":[2,9,3,8],"gone":"A:1","odd":7},"@names":{"likes":"Likes"}}}],` +
		`"TimeSeries":[{"@raven-data":{"DocId":"a","Name":"Heart"},"@raven-blob-size":3}"]}]}`
}

func TestRaven_ReadsRawBytesBetweenItems(t *testing.T) {
	c := wantDocs(t, ravenDump(" \"}\xff"), autoDetect, dump.RavenDB, `{"Hash":"h","Size":4,"Off":0,"Data":"ICJ9/w=="}`, `{"a":1}`,
		`{"Id":"a","Collection":"A"}`, `{"Name":"I"}`, `{"Key":"a|","Value":3}`, `{"Key":"k","Value":{"Object":1}}`, `{"Id":"a","Counters":{"Likes":5},"Deleted":["gone"]}`)
	wantReported(t, c, "auto-indexes skipped", `non-document tombstones skipped: 1 ("Attachment")`,
		`items of "Counters" skipped: 2`, `format is unknown: 1 ("a")`, `is not a time: 1 ("a Heart")`)
	for size, wantChunks := range map[int]int{0: 1, dump.ChunkBytes: 1, dump.ChunkBytes + 1: 2} {
		file := ravenDump(strings.Repeat("{", size))
		if c := readFromMark(strings.NewReader(file), autoDetect, dump.Mark{}, func(dump.Mark, int) {}); c.err != nil || c.report.Read[dump.Attachments] != int64(wantChunks) {
			t.Errorf("%d bytes: got %d chunks and error %v, want the size divided by ChunkBytes and rounded up, at least 1, and no error", size, c.report.Read[dump.Attachments], c.err)
		}
	}
	file := ravenDump("content")
	wantRejected(t, file[:strings.Index(file, "tent")], autoDetect, "ends in the middle of the content of an attachment")
	wantRejected(t, file[:len(file)-4], autoDetect, "ends in the middle of TimeSeries")
	wantRejected(t, strings.Replace(file, `"Size":7`, `"Size":-7`, 1), autoDetect, "does not give their size")
}

// Whichever format is detected, reading in pieces and resuming at any mark yield the same result.
// origin selects one of the nine Origins. Files with many objects are skipped, because the file is
// read again for each of its items.
func FuzzForeign(f *testing.F) {
	for _, seed := range append([]string{
		couchRows, `{"Item":` + dynamoItem + `}`, ravenDump("x"), `{"_id":` + oidJSON + `,"a":{"$date":1},"b":NaN}`, `{"index":{}}` + "\n{}",
		`{"Docs":[{"@metadata":{"@etag":"1",}},],"Attachments":[{"Key":"k","Data":""}],"Indexes":[{"name":"I","definition":{}}],"Identities":[{}]}`,
	},
		postgresFiles...) {
		f.Add([]byte(seed), uint8(0), "")
	}
	f.Add([]byte(`[{"a":{"b":{"c":{}}}}]`), uint8(0), "a.b")
	f.Fuzz(func(t *testing.T, file []byte, origin uint8, path string) {
		if bytes.Count(file, []byte("{")) < 100 {
			readAndCheckResume(t, string(file), dump.ReadOptions{Origin: dump.Origin(origin % 9), Path: path, Compression: dump.Plain, BadMax: 1 << 20})
		}
	})
}

func TestPostgres_DerivesIDsForCSVAsForJSON(t *testing.T) {
	const file = "id,n\n7,a\n"
	wantDocs(t, file, dump.ReadOptions{Origin: dump.PostgreSQL}, dump.PostgreSQL, `~7 {"id":7,"n":"a"}`)
	wantDocs(t, file, dump.ReadOptions{Origin: dump.PostgreSQL, NoIDs: true}, dump.PostgreSQL, `{"id":7,"n":"a"}`)
	wantDocs(t, file, dump.ReadOptions{Keys: []string{"n", "id"}}, dump.AnyOrigin, `~a/7 {"id":7,"n":"a"}`)
	wantDocs(t, file, autoDetect, dump.AnyOrigin, `{"id":7,"n":"a"}`)
}

// An ID that ends in / or | would ask the server to generate an ID, so that character is
// percent-encoded. Each case gives the _id of a document, and the ID that is derived from it.
func TestDerivedID_EscapesTrailingSeparator(t *testing.T) {
	wantID := func(key, want string) {
		t.Helper()
		doc := `{"_id":` + key + `}`
		wantDocs(t, doc, dump.ReadOptions{Origin: dump.MongoDB}, dump.MongoDB, "~"+want+" "+doc)
	}
	wantID(`"http://example.com/"`, "http://example.com%2F")
	wantID(`"a|b|"`, "a|b%7C")
	wantID(`{"a":1,"b":""}`, "1%2F")
}
