package query

import (
	"slices"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// The .NET client turns a Select that computes into JavaScript, which expects the stored fields of the
// index among the properties of the document.

// findStoredInScript returns the stored fields whose names occur in the JavaScript of the select clause.
func (r *Result) findStoredInScript() (names []string, _ error) {
	sel := r.plan.selection
	text := sel.plainText
	if sel.program != nil {
		text = sel.program.original.text.String()
	}
	if text == "" {
		return nil, nil
	}
	fields, err := r.db.Index.Reader.Fields()
	for _, f := range fields {
		if f.Options.Stored && strings.Contains(text, "."+f.Name) {
			names = append(names, f.Name)
		}
	}
	return names, err
}

// addStoredFields replaces the source of the projection with a copy that has the stored fields.
func (p *projector) addStoredFields() error {
	r, row := p.r, p.row
	if !r.page.OfficialClient || r.plan.selection == nil || row.Index == nil || row.Document.Data == nil ||
		r.page.FieldSource >= FromDocument {
		return nil
	}
	if p.storedInScript == nil {
		p.storedInScript = sync.OnceValues(r.findStoredInScript)
	}
	names, err := p.storedInScript()
	if len(names) == 0 || err != nil {
		return err
	}
	text, added := []byte{'{'}, make([]string, 0, len(names))
	for _, name := range names {
		v, ok, err := row.Index.Stored(row.indexRow, name)
		if err != nil {
			return err
		}
		if ok {
			text = append(append(jsondoc.AppendString(text, name), ':'), r.markStyle().ReplaceMarks(v.Raw())...)
			text, added = append(text, ','), append(added, name)
		}
	}
	if len(added) == 0 {
		return nil
	}
	if err := r.reserveForRow(textCopies * (len(text) + len(row.Document.Data))); err != nil {
		return err
	}
	for name, v := range row.Document.Data.Root().Fields() {
		if !slices.Contains(added, name) {
			text = append(v.AppendJSON(append(jsondoc.AppendString(text, name), ':')), ',')
		}
	}
	text[len(text)-1] = '}'
	p.slots.Source = new(row.Document)
	p.slots.Source.Data, err = jsondoc.Parse(text)
	return err
}
