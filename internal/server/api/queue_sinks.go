package api

import (
	"encoding/json"
	"strconv"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/queuesink"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// putQueueSink creates a sink, or replaces the one with the ID in the URL. That in the body does not count: clients send back what they have read.
func (h *handler) putQueueSink(r *request) error {
	text, err := r.readBody()
	if err != nil {
		return err
	}
	change, err := server.ParseOngoing(state.QueueSinkKind, text)
	if err != nil {
		return err
	}
	change.ID, change.RequestID = 0, r.raftRequestID()
	if id := r.params.get("id"); id != "" {
		if change.ID, err = strconv.ParseUint(id, 10, 63); err != nil {
			return &invalidError{what: "parameter id", value: id, want: "the TaskId of the sink to replace"}
		}
	}
	done, err := h.server.PutOngoingTask(r.http.Context(), r.dbName, change)
	if err != nil {
		return err
	}
	return h.tellChangedTask(r, done.ID, done.Index)
}

func (h *handler) tryQueueSink(r *request) error {
	const want = `{"Configuration":{the sink},"Message":"the text of a message"}`
	var body struct {
		Configuration, Message json.RawMessage
		Script, Queue, Key     string
		ID                     string `json:"Id"`
		Headers                map[string]string
		Tombstone              bool
	}
	if err := r.decodeBody(&body, want); err != nil {
		return err
	}
	if len(body.Configuration) == 0 || string(body.Configuration) == "null" {
		stored, err := h.namedQueueSink(r, "the name of a queue sink, or else a Configuration in the body")
		if err != nil {
			return err
		}
		body.Configuration = stored.Definition
	}
	def, err := queuesink.Parse(body.Configuration)
	if err != nil {
		return err
	}
	m := consume.Message{Queue: body.Queue, ID: body.ID, Key: body.Key, Headers: body.Headers, Time: h.now(), Body: body.Message, Tombstone: body.Tombstone}
	if text := ""; json.Unmarshal(body.Message, &text) == nil { // else it is the JSON itself
		m.Body = []byte(text)
	}
	trial, err := h.server.TryQueueSink(r.http.Context(), r.dbName, queuesink.Options{DB: r.db, Definition: def}, body.Script, m)
	if err != nil {
		return err
	}
	return r.json(trial)
}

func (h *handler) getQueueSinkDeadLetters(r *request) error {
	list, err := h.queueSinkDeadLetters(r)
	if err != nil {
		return err
	}
	return r.scriptLetters(list)
}

func (h *handler) retryQueueSinkDeadLetters(r *request) error {
	return r.changeDeadLetters(h.queueSinkDeadLetters, func(l deadletter.List, s deadletter.Selection) (int, error) {
		return l.Retry(r.http.Context(), s, h.now())
	})
}

func (h *handler) discardQueueSinkDeadLetters(r *request) error {
	return r.changeDeadLetters(h.queueSinkDeadLetters, func(l deadletter.List, s deadletter.Selection) (int, error) {
		return l.Discard(r.http.Context(), s)
	})
}

// queueSinkDeadLetters returns those of the sink that the request names, or of one of its scripts.
func (h *handler) queueSinkDeadLetters(r *request) (deadletter.List, error) {
	sink, err := h.namedQueueSink(r, "the name of a queue sink")
	return deadletter.List{DB: r.db, Task: sink.Key, Script: r.params.get("script")}, err
}

func (h *handler) namedQueueSink(r *request, want string) (state.OngoingTask, error) {
	name := r.params.get("name")
	if name == "" {
		return state.OngoingTask{}, &invalidError{what: "parameter name", want: want}
	}
	_, sink, err := h.server.FindOngoingTask(r.http.Context(), r.dbName, server.OngoingRef{Kind: state.QueueSinkKind, Name: name})
	return sink, err
}
