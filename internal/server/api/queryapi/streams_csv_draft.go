package queryapi

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/spool"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

var errDraftUseless = errors.New("the strings of the file need quotes")

// A csvDraft holds the rows of a CSV file in temporary storage, on the assumption that its strings need no quotes.
// Whether they do is known only after the last row.
type csvDraft struct {
	request     *web.Request
	columns     *dump.Columns
	parts       []*csvDraftPart // one for each worker
	bytes       atomic.Int64
	isAbandoned atomic.Bool // the rows are too large, and are only observed
}

// A csvDraftPart belongs to one goroutine.
type csvDraftPart struct {
	csvPass
	columns *dump.Columns
	writer  *dump.CSVWriter
	text    spool.Buffer
	blocks  []csvDraftBlock // the last one is being written
}

// A csvDraftBlock is the text of consecutive rows.
type csvDraftBlock struct {
	number     uint32 // see query.Result.Block
	text       *spool.Buffer
	start, end int64
}

// sendDraft makes columns observe the rows, and sends the file unless that takes a second pass.
func sendDraft(r *web.Request, columns *dump.Columns, forEach func(*csvPass) error) (isSent bool, err error) {
	d := &csvDraft{request: r, columns: columns}
	defer d.close()
	first, err := d.addPart()
	if err != nil {
		return false, err
	}
	if err := forEach(&first.csvPass); err != nil && !errors.Is(err, errDraftUseless) {
		return false, err
	}
	var blocks []csvDraftBlock
	for _, part := range d.parts {
		part.endBlock()
		blocks = append(blocks, part.blocks...)
		columns.AddObservations(part.columns)
	}
	if !columns.NeedsValues() || d.isAbandoned.Load() {
		return false, nil
	}
	slices.SortFunc(blocks, func(a, b csvDraftBlock) int { return cmp.Compare(a.number, b.number) })
	return true, sendBlocks(web.BodyWriter{Response: r.Response}, columns, blocks)
}

func sendBlocks(body io.Writer, columns *dump.Columns, blocks []csvDraftBlock) error {
	header, err := dump.NewCSVWriter(body, dump.CSVOptions{Columns: columns})
	if err != nil {
		return err
	}
	err = header.Close()
	buf := make([]byte, 64<<10)
	for i := 0; i < len(blocks) && err == nil; i++ {
		b := blocks[i]
		_, err = io.CopyBuffer(body, io.NewSectionReader(b.text, b.start, b.end-b.start), buf)
	}
	return err
}

func (d *csvDraft) close() {
	for _, part := range d.parts {
		part.text.Close()
		part.reserved.Release()
	}
}

func (d *csvDraft) addPart() (_ *csvDraftPart, err error) {
	p := &csvDraftPart{request: d.request, reserved: d.request.Memory().NewReservation(), draft: d}
	p.blocks = []csvDraftBlock{{text: &p.text}}
	d.parts = append(d.parts, p)
	p.columns = d.columns.Clone()
	if p.writer, err = dump.NewCSVWriter(p, dump.CSVOptions{Columns: p.columns, OmitHeader: true}); err != nil {
		return nil, err
	}
	p.start(p.columns, p.observeAndWriteDocument, p.observeAndWriteProperties)
	return p, nil
}

// newSink is the argument of query.Result.VisitRows.
func (d *csvDraft) newSink(worker *query.Result) (func(*query.Row) error, error) {
	p, err := d.addPart()
	return func(row *query.Row) error {
		if number := worker.Block(); number != p.blocks[len(p.blocks)-1].number {
			p.endBlock()
			p.blocks = append(p.blocks, csvDraftBlock{number: number, text: &p.text, start: p.text.Len()})
		}
		return p.addResult(worker, row)
	}, err
}

func (p *csvDraftPart) observeAndWriteDocument(doc jsondoc.Doc) error {
	if p.columns.ObserveValues(doc); !p.columns.NeedsValues() {
		return errDraftUseless
	}
	return p.writer.Add(doc)
}

func (p *csvDraftPart) observeAndWriteProperties(row []jsondoc.Property) error {
	if p.columns.ObserveProperties(row); !p.columns.NeedsValues() {
		return errDraftUseless
	}
	return p.writer.AddProperties(row)
}

func (p *csvDraftPart) endBlock() {
	_ = p.writer.Flush() // Write does not fail.
	p.blocks[len(p.blocks)-1].end = p.text.Len()
}

// Write abandons the draft instead of failing, because a second pass needs no storage.
func (p *csvDraftPart) Write(text []byte) (int, error) {
	d := p.draft
	isTooLarge := d.bytes.Add(int64(len(text))) > csvDraftBytesMax
	if isTooLarge || d.isAbandoned.Load() || p.text.Append(d.request.HTTP.Context(), text) != nil {
		d.isAbandoned.Store(true)
		p.text.Close()
	}
	return len(text), nil
}
