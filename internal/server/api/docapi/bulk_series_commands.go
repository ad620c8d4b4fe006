package docapi

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// This file decodes the time series commands of a batch.

// decodeSeries decodes a TimeSeries or TimeSeriesWithIncrements command.
func (*bulkRequest) decodeSeries(v jsondoc.Value) (bulkCommand, error) {
	id, err := requiredStringField(v, "Id", "the document ID")
	if err != nil {
		return bulkCommand{}, err
	}
	change, ok := v.Field("TimeSeries")
	if !ok || change.Kind() != jsondoc.Object {
		return bulkCommand{}, &web.InvalidError{What: "property TimeSeries", Want: "a JSON object"}
	}
	c := &database.ChangeSeries{}
	if c.In, err = decodeSeriesChange(id, change); err != nil {
		return bulkCommand{}, err
	}
	return bulkCommand{c, func(r *web.Response) { writeSeriesResult(r, "TimeSeries", id, c.Out) }}, nil
}

// decodeSeriesCopy decodes a TimeSeriesCopy.
func (*bulkRequest) decodeSeriesCopy(v jsondoc.Value) (bulkCommand, error) {
	c := &database.CopySeries{}
	for name, field := range map[string]*string{
		"Id": &c.In.ID, "Name": &c.In.Name, "DestinationId": &c.In.TargetID, "DestinationName": &c.In.TargetName,
	} {
		var err error
		if *field, err = requiredStringField(v, name, "a string"); err != nil {
			return bulkCommand{}, err
		}
	}
	var err error
	c.In.Range, err = decodeSeriesRange(v)
	return bulkCommand{c, func(r *web.Response) { writeSeriesResult(r, "TimeSeriesCopy", c.In.TargetID, c.Out) }}, err
}

// requiredStringField reads a string property that must not be empty. want describes the expected
// value in the error.
func requiredStringField(v jsondoc.Value, name, want string) (string, error) {
	text, err := web.StringField(v, name)
	if err == nil && text == "" {
		err = &web.InvalidError{What: "property " + name, Want: want}
	}
	return text, err
}

func writeSeriesResult(r *web.Response, typ, id string, out bundle.SeriesResult) {
	r.Str(`{"Type":`)
	r.Quote(typ)
	r.Str(`,"Id":`)
	r.Quote(id)
	if out.ChangeVector != "" {
		r.Str(`,"ChangeVector":`)
		r.Quote(out.ChangeVector)
	}
	if out.DocumentChangeVector != "" {
		writeDocumentChangeVectors(r, out.Previous, out.DocumentChangeVector)
	}
	r.Str(`}`)
}

// writeDocumentChangeVectors appends the document's change vector after a command and, if the
// command created a new version, the change vector before it. previous is empty otherwise.
//
// If previous is the change vector that the client holds, no other client wrote the document in
// between, so the client can safely replace its change vector with current.
func writeDocumentChangeVectors(r *web.Response, previous, current string) {
	r.Str(`,"DocumentChangeVector":`)
	r.Quote(current)
	if previous != "" {
		r.Str(`,"PreviousDocumentChangeVector":`)
		r.Quote(previous)
	}
}
