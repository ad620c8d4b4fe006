package api

import (
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

// scriptLetter is a dead letter of a task with scripts.
type scriptLetter struct {
	ID                      string `json:"Id"`
	Transform, ChangeVector string
	Deleted, Retrying       bool
	Step, Error             string
	Line                    *int
	Input                   *string
	FailedAt                time.Time
}

func (h *handler) getETLDeadLetters(r *request) error {
	list, err := h.etlDeadLetters(r)
	if err != nil {
		return err
	}
	return r.scriptLetters(list)
}

// scriptLetters answers with a page of a list, from this node's replica. Those that wait for their retry are among them.
func (r *request) scriptLetters(list deadletter.List) error {
	start, size, err := r.page()
	if err != nil {
		return err
	}
	var page []deadletter.Entry
	total := 0
	err = r.view(func(tx *storage.ReadTx) (err error) {
		page, total, err = list.Page(tx, deadletter.AnyState, start, min(size, deadLettersPageMax))
		return err
	})
	if err != nil {
		return err
	}
	results := make([]scriptLetter, len(page))
	for i, e := range page {
		results[i] = scriptLetter{
			ID: e.ID, Transform: e.Script, ChangeVector: e.ChangeVector, Deleted: e.Deleted, Retrying: !e.Dead, Step: e.Step, Error: e.Error, Input: optional(e.Input), FailedAt: e.FailedAt,
		}
		if e.Line > 0 {
			results[i].Line = &e.Line
		}
	}
	return r.json(struct {
		Results      []scriptLetter
		TotalResults int
	}{results, total})
}

func (h *handler) retryETLDeadLetters(r *request) error {
	return r.changeDeadLetters(h.etlDeadLetters, func(l deadletter.List, s deadletter.Selection) (int, error) {
		return l.Retry(r.http.Context(), s, h.now())
	})
}

func (h *handler) discardETLDeadLetters(r *request) error {
	return r.changeDeadLetters(h.etlDeadLetters, func(l deadletter.List, s deadletter.Selection) (int, error) {
		return l.Discard(r.http.Context(), s)
	})
}

// etlDeadLetters returns those of the task that the request names, or of one of its transforms.
func (h *handler) etlDeadLetters(r *request) (deadletter.List, error) {
	name := r.params.get("name")
	if name == "" {
		return deadletter.List{}, &invalidError{what: "parameter name", want: "the name of an ETL task"}
	}
	task, err := h.server.FindETL(r.http.Context(), r.dbName, name)
	return deadletter.List{DB: r.db, Task: task.Key, Script: r.params.get("transform")}, err
}
