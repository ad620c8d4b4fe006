package taskapi

import (
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// deadLetterHandler serves the routes that list, retry and discard the dead letters of one kind of
// task: subscriptions, ETL tasks or queue sinks. It works on this node's replica.
//
// A task stores an entry (deadletter.Entry) for each item that it fails to deliver. The entry
// either waits for another attempt (state Retrying), or is a dead letter (state Dead), which waits
// for a user.
type deadLetterHandler struct {
	// find returns the list of entries, in both states, of the task that the request names.
	find func(*web.Request) (deadletter.List, error)
	// readState reads from the request which state the listed entries must have. If readState is
	// nil, entries in either state are listed.
	readState func(*web.Request) (deadletter.State, error)
	// write writes one page of entries and the total number of entries.
	write func(r *web.Request, page []deadletter.Entry, total int) error
	now   func() time.Time
}

func (d deadLetterHandler) list(r *web.Request) error {
	list, err := d.find(r)
	if err != nil {
		return err
	}
	state := deadletter.AnyState
	if d.readState != nil {
		if state, err = d.readState(r); err != nil {
			return err
		}
	}
	start, size, err := r.Page()
	if err != nil {
		return err
	}
	var page []deadletter.Entry
	total := 0
	err = r.View(func(tx *storage.ReadTx) (err error) {
		page, total, err = list.Page(tx, state, start, min(size, deadLettersPageMax))
		return err
	})
	if err != nil {
		return err
	}
	return d.write(r, page, total)
}

func (d deadLetterHandler) retry(r *web.Request) error {
	return d.changeSelected(r, func(l deadletter.List, s deadletter.Selection) (int, error) {
		return l.Retry(r.HTTP.Context(), s, d.now())
	})
}

func (d deadLetterHandler) discard(r *web.Request) error {
	return d.changeSelected(r, func(l deadletter.List, s deadletter.Selection) (int, error) {
		return l.Discard(r.HTTP.Context(), s)
	})
}

// changeSelected calls apply with the task's entries and the selection in the request. apply
// returns the number of entries that it changed, and changeSelected responds with that number.
func (d deadLetterHandler) changeSelected(r *web.Request, apply func(deadletter.List, deadletter.Selection) (int, error)) error {
	selection, err := readSelection(r)
	if err != nil {
		return err
	}
	list, err := d.find(r)
	if err != nil {
		return err
	}
	count, err := apply(list, selection)
	if err != nil {
		return err
	}
	// Apply the write concern even if this request changed nothing. It may be the retry of a
	// request that made the changes, but failed before they were replicated.
	if err := r.DB.TrackCommitted(r.HTTP.Context()); err != nil {
		return err
	}
	r.IntField(`{"Count":`, int64(count))
	r.Str(`}`)
	return nil
}

// readSelection reads which entries to change. The body must either list document IDs in Ids or set
// All, but not both. An empty request is an error, so that it is never taken to mean all entries.
func readSelection(r *web.Request) (selection deadletter.Selection, err error) {
	const want = `either {"Ids":["orders/1"]} or {"All":true}`
	if r.ContentLength == 0 {
		return selection, &web.InvalidError{What: "the request body", Want: want}
	}
	body, err := r.ReadObject()
	if err != nil {
		return selection, err
	}
	if selection.All, err = web.BoolField(body, "All"); err != nil {
		return selection, err
	}
	ids, hasIDs := body.Field("Ids")
	if hasIDs = hasIDs && !ids.IsNull(); hasIDs == selection.All {
		return selection, &web.InvalidError{What: "the request body", JSON: web.Truncate(string(body.Raw())), Want: want}
	}
	if selection.All {
		return selection, nil
	}
	if ids, err = web.ArrayField(body, "Ids", "document IDs"); err != nil {
		return selection, err
	}
	selection.IDs = slices.Grow(selection.IDs, ids.Len()) // See web.StringsField.
	for id := range ids.Items() {
		if id.Kind() != jsondoc.String {
			return selection, web.FieldError("Ids", ids, "an array of document IDs")
		}
		selection.IDs = append(selection.IDs, id.Str())
	}
	return selection, nil
}

// subscriptionDeadLetters returns the dead letters of the subscription that the request names.
func (h *handler) subscriptionDeadLetters(r *web.Request) (deadletter.List, error) {
	name, err := subscriptionName(r)
	if err != nil {
		return deadletter.List{}, err
	}
	d, err := h.server.Cluster().State().Find(r.DBName)
	if err != nil {
		return deadletter.List{}, err
	}
	def, ok := d.Subscription(name)
	if !ok {
		return deadletter.List{}, &subscription.NotFoundError{Name: name}
	}
	return deadletter.List{DB: r.DB, Task: def.ID}, nil
}

// etlDeadLetters returns the dead letters of the ETL task that the request names, or of one of its
// transforms.
func (h *handler) etlDeadLetters(r *web.Request) (deadletter.List, error) {
	name := r.Params.Get("name")
	if name == "" {
		return deadletter.List{}, &web.InvalidError{What: "parameter name", Want: "the name of an ETL task"}
	}
	task, err := h.ongoing.FindETL(r.HTTP.Context(), r.DBName, name)
	return deadletter.List{DB: r.DB, Task: task.Key, Script: r.Params.Get("transform")}, err
}

// queueSinkDeadLetters returns the dead letters of the queue sink that the request names, or of one
// of its scripts.
func (h *handler) queueSinkDeadLetters(r *web.Request) (deadletter.List, error) {
	sink, err := h.findRequestedQueueSink(r, "the name of a queue sink")
	return deadletter.List{DB: r.DB, Task: sink.Key, Script: r.Params.Get("script")}, err
}

// deadLetterStateParam reads the parameter "state", which defaults to Dead.
func deadLetterStateParam(r *web.Request) (deadletter.State, error) {
	text := r.Params.Get("state")
	switch {
	case text == "", strings.EqualFold(text, string(deadletter.Dead)):
		return deadletter.Dead, nil
	case strings.EqualFold(text, string(deadletter.Retrying)):
		return deadletter.Retrying, nil
	}
	return "", &web.InvalidError{What: "parameter state", Value: text, Want: "Dead or Retrying"}
}

// writeSubscriptionDeadLetters writes a page in the format of the subscription routes.
func writeSubscriptionDeadLetters(r *web.Request, page []deadletter.Entry, total int) error {
	r.IntField(`{"TotalResults":`, int64(total))
	r.Str(`,"Results":[`)
	for i := range page {
		r.Comma(i)
		writeDeadLetter(r.Response, &page[i])
	}
	r.Str(`]}`)
	return nil
}

func writeDeadLetter(r *web.Response, e *deadletter.Entry) {
	r.Str(`{"Id":`)
	r.Quote(e.ID)
	r.Str(`,"ChangeVector":`)
	r.Quote(e.ChangeVector)
	r.Str(`,"State":`)
	r.Quote(string(e.State()))
	r.IntField(`,"Tries":`, int64(e.Tries))
	r.Str(`,"Error":`)
	r.Quote(e.Error)
	r.TimeField(`,"FailedAt":`, e.FailedAt)
	r.TimeField(`,"NextTry":`, e.NextTry)
	r.Str(`}`)
}

// scriptDeadLetter is the JSON form of a dead letter of an ETL task or a queue sink. Transform is
// the name of the ETL transform or of the sink's script that failed. deadletter.Entry explains the
// other fields.
type scriptDeadLetter struct {
	ID                      string `json:"Id"`
	Transform, ChangeVector string
	Deleted, Retrying       bool
	Step, Error             string
	Line                    *int
	Input                   *string
	FailedAt                time.Time
}

// writeScriptDeadLetters writes a page in the format of the ETL and queue sink routes.
func writeScriptDeadLetters(r *web.Request, page []deadletter.Entry, total int) error {
	results := make([]scriptDeadLetter, len(page))
	for i, e := range page {
		results[i] = scriptDeadLetter{
			ID: e.ID, Transform: e.Script, ChangeVector: e.ChangeVector,
			Deleted: e.Deleted, Retrying: !e.Dead,
			Step: e.Step, Error: e.Error, Input: web.NilIfEmpty(e.Input), FailedAt: e.FailedAt,
		}
		if e.Line > 0 {
			results[i].Line = &e.Line
		}
	}
	return r.JSON(struct {
		Results      []scriptDeadLetter
		TotalResults int
	}{results, total})
}
