package query

import (
	"strings"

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
	if text == "" || !r.page.OfficialClient {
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

// addStoredFields replaces the source of the projection with a copy that has the stored fields that it lacks.
func (p *projector) addStoredFields() (err error) {
	r, row := p.r, p.row
	if len(p.storedInScript) == 0 || row.Index == nil || row.Document.Data == nil {
		return nil
	}
	text, root := []byte{'{'}, row.Document.Data.Root()
	for _, name := range p.storedInScript {
		v, isStored, err := row.Index.Stored(row.indexRow, name)
		if err != nil {
			return err
		}
		if _, isInDocument := root.Field(name); isStored && !isInDocument {
			text = append(jsondoc.AppendString(text, name), ':')
			text = append(append(text, r.markStyle().ReplaceMarks(v.Raw())...), ',')
		}
	}
	if len(text) == 1 {
		return nil
	}
	if err := r.reserveForRow(textCopies * (len(text) + len(row.Document.Data))); err != nil {
		return err
	}
	for name, v := range root.Fields() {
		text = append(v.AppendJSON(append(jsondoc.AppendString(text, name), ':')), ',')
	}
	text[len(text)-1] = '}'
	p.slots.Source = new(row.Document)
	p.slots.Source.Data, err = jsondoc.Parse(text)
	return err
}
