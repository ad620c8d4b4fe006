package docapi

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/operation"
)

// append appends one change to the message: an array, whose end comes when it is sent.
func (f *changesFeed) append(c changes.Change) error {
	switch c := c.(type) {
	case changes.Document:
		f.appendDocument(c)
	case changes.Counter:
		f.appendCounter(c)
	case changes.TimeSeries:
		f.appendTimeSeries(c)
	case changes.Index:
		f.begin(`{"Type":"IndexChange","Value":{"Type":`)
		f.message.Quote(string(c.Act))
		f.member(`,"Name":`, c.Name)
		f.message.Str(`}}`)
	case changes.Operation:
		s, err := f.operations.Status(f.db.Name(), operation.ID(c.ID))
		if err != nil || s.StartedAt.IsZero() {
			return nil // there is none, or it has ended long ago, or nothing but its id is known yet
		}
		return f.appendOperation(s)
	case changes.Outdated:
		f.begin(`{"Type":"AggressiveCacheChange","Value":{}}`)
	case changes.Confirmation:
		f.begin(`{"Type":"Confirm","CommandId":`)
		f.message.Int(c.CommandID)
		f.message.Str(`}`)
	}
	return nil
}

// begin begins an element of the array with text.
func (f *changesFeed) begin(text string) {
	if len(f.message.Buf) == 0 {
		f.message.Str(`[`)
	} else {
		f.message.Str(`,`)
	}
	f.message.Str(text)
}

func (f *changesFeed) member(name, value string) {
	f.message.Str(name)
	f.message.Quote(value)
}

func (f *changesFeed) appendDocument(c changes.Document) {
	f.begin(`{"Type":"DocumentChange","Value":{"Type":`)
	f.message.Quote(string(c.Act))
	f.member(`,"Id":`, c.ID)
	f.member(`,"CollectionName":`, c.Collection)
	f.member(`,"ChangeVector":`, c.ChangeVector)
	f.message.Str(`}}`)
}

func (f *changesFeed) appendCounter(c changes.Counter) {
	f.begin(`{"Type":"CounterChange","Value":{"Type":`)
	f.message.Quote(string(c.Act))
	f.member(`,"Name":`, c.Name)
	f.message.IntField(`,"Value":`, c.Value)
	f.appendOwner(c.DocumentID, c.Collection, c.ChangeVector)
}

func (f *changesFeed) appendTimeSeries(c changes.TimeSeries) {
	f.begin(`{"Type":"TimeSeriesChange","Value":{"Type":`)
	f.message.Quote(string(c.Act))
	f.member(`,"Name":`, c.Name)
	f.message.Str(`,"From":`)
	f.appendBound(c.From)
	f.message.Str(`,"To":`)
	f.appendBound(c.To)
	f.appendOwner(c.DocumentID, c.Collection, c.ChangeVector)
}

// appendOwner ends a change of what belongs to a document.
func (f *changesFeed) appendOwner(id, collection, changeVector string) {
	f.member(`,"DocumentId":`, id)
	f.member(`,"CollectionName":`, collection)
	f.member(`,"ChangeVector":`, changeVector)
	f.message.Str(`}}`)
}

// appendBound appends the first or last instant of a range; null when it has none.
func (f *changesFeed) appendBound(t time.Time) {
	if t.IsZero() {
		f.message.Str(`null`)
		return
	}
	f.message.Str(`"`)
	f.message.Buf = instant.Append(f.message.Buf, t)
	f.message.Str(`"`)
}

// appendOperation appends how an operation stands.
func (f *changesFeed) appendOperation(s operation.Status) error {
	if !f.message.CanSeeOperation(s) {
		return nil
	}
	f.begin(`{"Type":"OperationStatusChange","Value":{"OperationId":`)
	f.message.Int(int64(s.ID))
	f.message.Str(`,"State":`)
	if err := render.OperationState(f.handler.env, &f.message, s); err != nil {
		return err
	}
	f.message.Str(`}}`)
	return nil
}
