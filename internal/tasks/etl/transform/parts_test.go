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

func TestApply_Parts(t *testing.T) {
	s := newSource(t)
	count := func(act counter.OpKind) {
		s.do(&database.ChangeCounters{ID: "o", Ops: []counter.Op{{Kind: act, Name: "Likes", Value: 2}}})
	}
	s.put("o", "Orders", `"a":1`)
	count(counter.Increment)
	s.do(&database.ChangeSeries{
		In: bundle.SeriesChange{ID: "o", Name: "Heat", Appends: []timeseries.Entry{{At: 0, Values: []float64{1}, Tag: "t"}, {At: 1000, Values: []float64{2}}}},
	})
	uploads := s.NewUploads()
	defer uploads.Close()
	content, err := uploads.Read(t.Context(), strings.NewReader("one"))
	must(t, err)
	s.do(&database.PutAttachment{In: bundle.PutAttachment{DocumentID: "o", Name: "File", Content: content}})

	const reads = "loadToOrders({f: loadAttachment('file'), c: loadCounter('likes') + 1, s: loadTimeSeries('heat', null, new Date(0)), has: [hasAttachment('x'), hasCounter('LIKES'), getAttachments()[0].Size]})"
	const rest = `"c":3,"s":[{"Timestamp":"1970-01-01T00:00:00.0000000Z","Tag":"t","Values":[1]}],"has":[false,true,3]}`
	s.task(kafka, ordersTransform(reads)).want(`+o Orders{"f":"b25l",` + rest)
	table := s.task(sql, ordersTransform(reads))
	table.want(`=o Orders{"f":null,` + rest + " blob f=File")
	opened, err := table.last.Change.Rows[0].Blobs["f"].Open()
	must(t, err)
	if text, err := io.ReadAll(opened); string(text) != "one" || err != nil || opened.Close() != nil {
		t.Errorf("attachment content = %q, %v; want one", text, err)
	}

	const body = `Orders{"a":1,"@metadata":{"@collection":"Orders"}}`
	whole := s.task(raven, ordersTransform(""))
	whole.want("+o "+body+" Likes=2", "+o "+body+" Heat([1][2])", "=o "+body+" file File:3 Likes=2 Heat()")
	must(t, s.View(func(tx *storage.ReadTx) error {
		row, _, err := whole.cursor.Get(tx, "o", 0)
		must(t, err)
		retried, err := whole.Apply(t.Context(), s.DB, tx, &row)
		if got := describe(&retried.Change); !strings.HasSuffix(got, "Heat(cleared[1][2])") {
			t.Errorf("retried change = %s, want the series cleared and sent whole", got)
		}
		return err
	}))
	count(counter.Increment)
	s.do(&database.ChangeSeries{In: bundle.SeriesChange{ID: "o", Name: "heat", Deletes: []bundle.SeriesRange{{From: 0, To: 0}}}})
	whole.want("+o Likes=4", "+o Heat([2])", "+o Heat(cleared)")
	count(counter.Delete)
	whole.want("+o "+body+" no Likes", "=o "+body+" file File:3 Heat()")
	table.want(`=o Orders{"f":null,"c":1,"s":[],"has":[false,false,3]} blob f=File`)
}
