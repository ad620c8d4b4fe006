package api

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// getDeadLetters lists the documents of a subscription that have failed, from this node's replica.
func (h *handler) getDeadLetters(r *request) error {
	list, err := h.deadLetters(r)
	if err != nil {
		return err
	}
	state := deadletter.Dead
	switch text := r.params.get("state"); {
	case strings.EqualFold(text, string(deadletter.Retrying)):
		state = deadletter.Retrying
	case text != "" && !strings.EqualFold(text, string(deadletter.Dead)):
		return &invalidError{what: "parameter state", value: text, want: "Dead or Retrying"}
	}
	start, size, err := r.page()
	if err != nil {
		return err
	}
	var page []deadletter.Entry
	total := 0
	err = r.view(func(tx *storage.ReadTx) (err error) {
		page, total, err = list.Page(tx, state, start, min(size, deadLettersPageMax))
		return err
	})
	if err != nil {
		return err
	}
	r.member(`{"TotalResults":`, int64(total))
	r.str(`,"Results":[`)
	for i := range page {
		r.comma(i)
		r.deadLetter(&page[i])
	}
	r.str(`]}`)
	return nil
}

func (r *reply) deadLetter(e *deadletter.Entry) {
	r.str(`{"Id":`)
	r.quote(e.ID)
	r.str(`,"ChangeVector":`)
	r.quote(e.ChangeVector)
	r.str(`,"State":`)
	r.quote(string(e.State()))
	r.member(`,"Tries":`, int64(e.Tries))
	r.str(`,"Error":`)
	r.quote(e.Error)
	r.moment(`,"FailedAt":`, e.FailedAt)
	r.moment(`,"NextTry":`, e.NextTry)
	r.str(`}`)
}

func (h *handler) retryDeadLetters(r *request) error {
	return r.changeDeadLetters(h.deadLetters, func(l deadletter.List, s deadletter.Selection) (int, error) {
		return l.Retry(r.http.Context(), s, h.now())
	})
}

func (h *handler) discardDeadLetters(r *request) error {
	return r.changeDeadLetters(h.deadLetters, func(l deadletter.List, s deadletter.Selection) (int, error) {
		return l.Discard(r.http.Context(), s)
	})
}

func (r *request) changeDeadLetters(find func(*request) (deadletter.List, error), change func(deadletter.List, deadletter.Selection) (int, error)) error {
	selection, err := r.readSelection()
	if err != nil {
		return err
	}
	list, err := find(r)
	if err != nil {
		return err
	}
	count, err := change(list, selection)
	if err == nil {
		err = r.db.TrackCommitted(r.http.Context()) // an earlier attempt may have left nothing to change
	}
	if err != nil {
		return err
	}
	r.member(`{"Count":`, int64(count))
	r.str(`}`)
	return nil
}

// readSelection wants to be told which: a request that names nothing must not mean everything.
func (r *request) readSelection() (s deadletter.Selection, err error) {
	const want = `either {"Ids":["orders/1"]} or {"All":true}`
	if r.length == 0 {
		return s, &invalidError{what: "the request body", want: want}
	}
	body, err := r.readObject()
	if err != nil {
		return s, err
	}
	if s.All, err = boolMember(body, "All"); err != nil {
		return s, err
	}
	ids, given := body.Field("Ids")
	if given = given && !ids.IsNull(); given == s.All {
		return s, &invalidError{what: "the request body", json: clip(string(body.Raw())), want: want}
	}
	if s.All {
		return s, nil
	}
	if ids, err = arrayMember(body, "Ids", "document IDs"); err != nil {
		return s, err
	}
	for id := range ids.Items() {
		if id.Kind() != jsondoc.String {
			return s, memberError("Ids", ids, "an array of document IDs")
		}
		s.IDs = append(s.IDs, id.Str())
	}
	return s, nil
}

// deadLetters returns those of the subscription that the request names.
func (h *handler) deadLetters(r *request) (deadletter.List, error) {
	name, err := r.subscriptionName()
	if err != nil {
		return deadletter.List{}, err
	}
	d, err := h.server.Cluster().State().Find(r.dbName)
	if err != nil {
		return deadletter.List{}, err
	}
	def, ok := d.Subscription(name)
	if !ok {
		return deadletter.List{}, &subscription.MissingError{Name: name}
	}
	return deadletter.List{DB: r.db, Task: def.ID}, nil
}
