package transform_test

import (
	"io"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// The expected changes are in the notation of describe (see fixture_test.go). A Kafka message
// carries the attachment's content in base64 ("b25l" is "one"), and an SQL row carries it as a
// blob.
//
// copyTask has no script, so it also gets a change for each write to a counter or a time series.
// Such a change includes the document's body only if the document itself comes later in the feed.
// The document's own change names the series without its entries, "Heat()", unless the feed row is
// read again with Cursor.Get, as for a retry.
func TestApply_SendsAttachmentsCountersAndSeries(t *testing.T) {
	s := newSourceDB(t)
	changeCounter := func(kind counter.OpKind) {
		s.mustDo(&database.ChangeCounters{ID: "o", Ops: []counter.Op{{Kind: kind, Name: "Likes", Value: 2}}})
	}
	s.put("o", "Orders", `"a":1`)
	changeCounter(counter.Increment)
	s.mustDo(&database.ChangeSeries{
		In: bundle.SeriesChange{ID: "o", Name: "Heat", Appends: []timeseries.Entry{{At: 0, Values: []float64{1}, Tag: "t"}, {At: 1000, Values: []float64{2}}}},
	})
	uploads := s.NewUploads()
	defer uploads.Close()
	content, err := uploads.Read(t.Context(), strings.NewReader("one"))
	must(t, err)
	s.mustDo(&database.PutAttachment{In: bundle.PutAttachment{DocumentID: "o", Name: "File", Content: content}})

	const readExtensionsScript = "loadToOrders({f: loadAttachment('file'), c: loadCounter('likes') + 1, s: loadTimeSeries('heat', null, new Date(0)), has: [hasAttachment('x'), hasCounter('LIKES'), getAttachments()[0].Size]})"
	const otherProperties = `"c":3,"s":[{"Timestamp":"1970-01-01T00:00:00.0000000Z","Tag":"t","Values":[1]}],"has":[false,true,3]}`
	s.newTask(kafkaDef, ordersTransform(readExtensionsScript)).wantChanges(`+o Orders{"f":"b25l",` + otherProperties)
	sqlTask := s.newTask(sqlDef, ordersTransform(readExtensionsScript))
	sqlTask.wantChanges(`=o Orders{"f":null,` + otherProperties + " blob f=File")
	opened, err := sqlTask.lastResult.Change.Rows[0].Blobs["f"].Open()
	must(t, err)
	if text, err := io.ReadAll(opened); string(text) != "one" || err != nil || opened.Close() != nil {
		t.Errorf("attachment content = %q, %v; want \"one\" and no error", text, err)
	}

	const body = `Orders{"a":1,"@metadata":{"@collection":"Orders"}}`
	copyTask := s.newTask(ravenDef, ordersTransform(""))
	copyTask.wantChanges("+o "+body+" Likes=2", "+o "+body+" Heat([1][2])", "=o "+body+" file File:3 Likes=2 Heat()")
	must(t, s.View(func(tx *storage.ReadTx) error {
		row, _, err := copyTask.cursor.Get(tx, "o", 0)
		must(t, err)
		retried, err := copyTask.Apply(t.Context(), s.DB, tx, &row)
		if got := describe(&retried.Change); !strings.HasSuffix(got, "Heat(cleared[1][2])") {
			t.Errorf("retried change = %s, want the series cleared and sent whole", got)
		}
		return err
	}))
	changeCounter(counter.Increment)
	s.mustDo(&database.ChangeSeries{In: bundle.SeriesChange{ID: "o", Name: "heat", Deletes: []bundle.SeriesRange{{From: 0, To: 0}}}})
	copyTask.wantChanges("+o Likes=4", "+o Heat([2])", "+o Heat(cleared)")
	changeCounter(counter.Delete)
	copyTask.wantChanges("+o "+body+" no Likes", "=o "+body+" file File:3 Heat()")
	sqlTask.wantChanges(`=o Orders{"f":null,"c":1,"s":[],"has":[false,false,3]} blob f=File`)
}
