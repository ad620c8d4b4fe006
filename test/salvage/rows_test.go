package salvage_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/salvage"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/table/row"
	"github.com/rookerydb/rookery/test/salvage/salvagetest"
)

// Rows of unknown kinds, here 9 and 200, are counted, and never mistaken for documents. The size of
// a row is the sum of its fields: the first row of kind 9 has 9 bytes. The row of an attachment is
// counted as an extension, and the last two values, which are not rows at all, do not count as
// damage.
func TestRun_CountsUnknownKinds(t *testing.T) {
	const attachmentKind = 6
	long := bytes.Repeat([]byte("long"), 10_000)
	disk := salvagetest.BuildRaw(t,
		salvagetest.Row(t, "a", 1, `{}`),
		row.Append(nil, 9, []byte("revision"), []byte("x")), row.Append(nil, 9, long), row.Append(nil, 200),
		row.Append(nil, attachmentKind, []byte("a\x00"), nil),
		[]byte("no row at all"), nil,
	)
	got := runSalvage(t, disk)
	if unknown := got.report.Rows.Unknown; unknown["9"] != (salvage.Count{Count: 2, Bytes: int64(len(long) + 9)}) ||
		unknown["200"].Count != 1 || len(unknown) != 2 {
		t.Errorf("Rows.Unknown = %+v, want 2 rows of kind 9 and 1 of kind 200", unknown)
	}
	if got.report.Rows.Extensions["attachments"].Count != 1 {
		t.Errorf("Rows.Extensions = %+v, want 1 attachment", got.report.Rows.Extensions)
	}
	if len(got.documents) != 1 || len(got.deleted) > 0 || got.report.HasDamage() {
		t.Errorf("documents = %v, possibly deleted = %v, damage %v; want one document and nothing else", got.documents, got.deleted, got.report.HasDamage())
	}
}

// Deleted rows that were never overwritten are found, even in pages that are in use. They are
// written to the file of possibly deleted documents, not to the file of live ones. BuildRawDeleted
// deletes the first two rows.
func TestRun_SeparatesDeletedRows(t *testing.T) {
	long := `{"t":"` + strings.Repeat("x", 20_000) + `"}`
	disk := salvagetest.BuildRawDeleted(t, 2,
		salvagetest.Row(t, "gone/1", 1, `{"n":1}`), salvagetest.Row(t, "gone/long", 2, long), salvagetest.Row(t, "kept/1", 3, `{"n":3}`),
		salvagetest.Row(t, "kept/long", 4, long), row.Append(nil, 9, []byte("of another table")),
	)
	got := runSalvage(t, disk)
	if len(got.documents) != 2 || got.documents["kept/1"] == "" || got.documents["kept/long"] == "" {
		t.Errorf("documents = %.300v, want kept/1 and kept/long", got.documents)
	}
	if len(got.deleted) != 2 || got.deleted["gone/1"] == "" || got.deleted["gone/long"] == "" || got.report.HasDamage() {
		t.Errorf("possibly deleted = %.300v, damage %v; want gone/1 and gone/long, and no damage", got.deleted, got.report.HasDamage())
	}
}

// A malformed row with a valid checksum is reported with its ID, and is not written.
func TestRun_RejectsMalformedRows(t *testing.T) {
	wantRejected := func(wantReason string, change func(fields [][]byte) [][]byte) {
		t.Helper()
		doc, err := jsondoc.Parse([]byte(`{"a":1}`))
		must(t, err)
		fields := change(salvagetest.Fields("Some/1", 7, doc))
		got := runSalvage(t, salvagetest.BuildRaw(t, row.Append(nil, docrow.DocumentKind, fields...)))
		if len(got.documents)+len(got.deleted) > 0 || !got.report.HasDamage() || len(got.report.DamagedValues) != 1 {
			t.Fatalf("%s: documents = %v, possibly deleted = %v, damaged values = %+v; want only one damaged value", wantReason, got.documents, got.deleted, got.report.DamagedValues)
		}
		if d := got.report.DamagedValues[0]; !strings.Contains(d.Reason, wantReason) {
			t.Errorf("got %+v, want a reason with %q", d, wantReason)
		}
	}
	setField := func(i int, b []byte) func([][]byte) [][]byte {
		return func(fields [][]byte) [][]byte { fields[i] = b; return fields }
	}
	scalar, err := jsondoc.Parse([]byte(`7`))
	must(t, err)
	meta, err := jsondoc.Parse([]byte(`{"@metadata":[]}`))
	must(t, err)
	wantRejected("does not match its lowercase ID", setField(docrow.FieldKey, []byte("other")))
	wantRejected("etag 0 was never assigned", setField(docrow.FieldEtag, make([]byte, 8)))
	wantRejected("invalid change vector", setField(docrow.FieldVector, []byte(`","@id":"forged`)))
	wantRejected("fields", func(fields [][]byte) [][]byte { return fields[:8] })
	wantRejected("must be a JSON object", setField(docrow.FieldData, scalar))
	wantRejected("@metadata must be an object", setField(docrow.FieldData, meta))
	wantRejected("", setField(docrow.FieldData, []byte(`{"a":1}`))) // JSON text is not the stored encoding
	wantRejected("", setField(docrow.FieldData, nil))
}

// For a damaged overflow value, the report always lists the pages, and names the document if its ID
// is readable. Each case flips one bit at an offset from the start of the overflow run of Long/1.
func TestRun_ReportsDamagedOverflowValues(t *testing.T) {
	body := `{"text":"` + strings.Repeat("0123456789", 5000) + `"}`
	checkBitFlip := func(name, wantID string, offset int) {
		t.Helper()
		disk := salvagetest.BuildRaw(t, salvagetest.Row(t, "Long/1", 1, body), salvagetest.Row(t, "Long/2", 2, body))
		var firstRun page.No
		disk.Corrupt(salvagetest.DataFile, func(b []byte) []byte {
			off := bytes.Index(b, []byte("Long/1")) &^ (page.SizeBytes - 1)
			firstRun = page.No(off / page.SizeBytes)
			b[off+offset] ^= 1
			return b
		})
		got := runSalvage(t, disk)
		if len(got.documents) != 1 || got.documents["long/2"] == "" {
			t.Errorf("%s: got %d documents, want only long/2", name, len(got.documents))
		}
		if len(got.report.DamagedValues) != 1 {
			t.Fatalf("%s: DamagedValues = %+v, want one", name, got.report.DamagedValues)
		}
		if v := got.report.DamagedValues[0]; v.ID != wantID || v.Verified || v.Page != firstRun {
			t.Errorf("%s: got %+v, want the unverified ID %q at page %d", name, v, wantID, firstRun)
		}
		if !got.listsDamaged(firstRun) {
			t.Errorf("%s: page %d is not listed: %+v", name, firstRun, got.report.DamagedPages)
		}
	}
	checkBitFlip("a bit in a later page of the run", "Long/1", 5*page.SizeBytes)
	checkBitFlip("a bit in the page's number", "", 1)
	checkBitFlip("a bit in the row's header", "", page.HeaderBytes+1)
}
