package docapi

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/operation"
)

// appendChange appends one change to the current message. A message is a JSON array, which flush
// closes.
func (f *changesSocket) appendChange(c changes.Change) error {
	switch c := c.(type) {
	case changes.Document:
		f.appendDocument(c)
	case changes.Counter:
		f.appendCounter(c)
	case changes.TimeSeries:
		f.appendTimeSeries(c)
	case changes.Index:
		f.beginElement(`{"Type":"IndexChange","Value":{"Type":`)
		f.message.Quote(string(c.Type))
		f.appendStringField(`,"Name":`, c.Name)
		f.message.Str(`}}`)
	case changes.Operation:
		s, err := f.operations.Status(f.db.Name(), operation.ID(c.ID))
		if err != nil || s.StartedAt.IsZero() {
			return nil // The operation is unknown, ended long ago, or has only had its ID reserved.
		}
		return f.appendOperation(s)
	case changes.CacheInvalidation:
		f.beginElement(`{"Type":"AggressiveCacheChange","Value":{}}`)
	case changes.Confirmation:
		f.beginElement(`{"Type":"Confirm","CommandId":`)
		f.message.Int(c.CommandID)
		f.message.Str(`}`)
	}
	return nil
}

// beginElement starts a new array element with text.
func (f *changesSocket) beginElement(text string) {
	if len(f.message.Buf) == 0 {
		f.message.Str(`[`)
	} else {
		f.message.Str(`,`)
	}
	f.message.Str(text)
}

// appendStringField appends prefix, which is literal JSON such as `,"Name":`, and the quoted value.
func (f *changesSocket) appendStringField(prefix, value string) {
	f.message.Str(prefix)
	f.message.Quote(value)
}

func (f *changesSocket) appendDocument(c changes.Document) {
	f.beginElement(`{"Type":"DocumentChange","Value":{"Type":`)
	f.message.Quote(string(c.Type))
	f.appendStringField(`,"Id":`, c.ID)
	f.appendStringField(`,"CollectionName":`, c.Collection)
	f.appendStringField(`,"ChangeVector":`, c.ChangeVector)
	f.message.Str(`}}`)
}

func (f *changesSocket) appendCounter(c changes.Counter) {
	f.beginElement(`{"Type":"CounterChange","Value":{"Type":`)
	f.message.Quote(string(c.Type))
	f.appendStringField(`,"Name":`, c.Name)
	f.message.IntField(`,"Value":`, c.Value)
	f.appendDocumentFields(c.DocumentID, c.Collection, c.ChangeVector)
}

func (f *changesSocket) appendTimeSeries(c changes.TimeSeries) {
	f.beginElement(`{"Type":"TimeSeriesChange","Value":{"Type":`)
	f.message.Quote(string(c.Type))
	f.appendStringField(`,"Name":`, c.Name)
	f.message.Str(`,"From":`)
	f.appendBound(c.From)
	f.message.Str(`,"To":`)
	f.appendBound(c.To)
	f.appendDocumentFields(c.DocumentID, c.Collection, c.ChangeVector)
}

// appendDocumentFields appends the properties that identify the document of a counter or time
// series change, and closes the element.
func (f *changesSocket) appendDocumentFields(id, collection, changeVector string) {
	f.appendStringField(`,"DocumentId":`, id)
	f.appendStringField(`,"CollectionName":`, collection)
	f.appendStringField(`,"ChangeVector":`, changeVector)
	f.message.Str(`}}`)
}

// appendBound appends one end of a time range, or null if t is zero.
func (f *changesSocket) appendBound(t time.Time) {
	if t.IsZero() {
		f.message.Str(`null`)
		return
	}
	f.message.Str(`"`)
	f.message.Buf = timestamp.Append(f.message.Buf, t)
	f.message.Str(`"`)
}

// appendOperation appends the state of an operation, if the caller may see it.
func (f *changesSocket) appendOperation(s operation.Status) error {
	if !f.message.CanSeeOperation(s) {
		return nil
	}
	f.beginElement(`{"Type":"OperationStatusChange","Value":{"OperationId":`)
	f.message.Int(int64(s.ID))
	f.message.Str(`,"State":`)
	if err := render.OperationState(f.handler.env, &f.message, s); err != nil {
		return err
	}
	f.message.Str(`}}`)
	return nil
}
