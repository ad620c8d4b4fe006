package taskapi

import (
	"encoding/json"
	"strconv"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/queuesink"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// putQueueSink creates a queue sink, or replaces the sink with the ID in the URL. The TaskId in the
// body is ignored: clients send back a definition as they have read it, so its ID does not show
// which sink, if any, they mean to replace.
func (h *handler) putQueueSink(r *web.Request) error {
	text, err := r.ReadBody()
	if err != nil {
		return err
	}
	change, err := ongoing.Parse(state.QueueSinkKind, text)
	if err != nil {
		return err
	}
	change.ID, change.RequestID = 0, r.RaftRequestID()
	if id := r.Params.Get("id"); id != "" {
		if change.ID, err = strconv.ParseUint(id, 10, 63); err != nil {
			return &web.InvalidError{What: "parameter id", Value: id, Want: "the TaskId of the sink to replace"}
		}
	}
	changed, err := h.ongoing.Put(r.HTTP.Context(), r.DBName, change)
	if err != nil {
		return err
	}
	return h.writeChangedTask(r, changed.ID, changed.Index)
}

// dryRunQueueSink runs a script of a queue sink on the message in the body, and returns what the
// script would write. The sink is the Configuration in the body, or else the stored sink in the
// parameter "name". In the body, Script is the name of the script to run, and Tombstone marks the
// message as a Kafka record without a value.
func (h *handler) dryRunQueueSink(r *web.Request) error {
	const want = `{"Configuration":{the sink},"Message":"the text of a message"}`
	var body struct {
		Configuration, Message json.RawMessage
		Script, Queue, Key     string
		ID                     string `json:"Id"`
		Headers                map[string]string
		Tombstone              bool
	}
	if err := r.DecodeBody(&body, want); err != nil {
		return err
	}
	if len(body.Configuration) == 0 || string(body.Configuration) == "null" {
		stored, err := h.findRequestedQueueSink(r, "the name of a queue sink, or else a Configuration in the body")
		if err != nil {
			return err
		}
		body.Configuration = stored.Definition
	}
	def, err := queuesink.Parse(body.Configuration)
	if err != nil {
		return err
	}
	message := consume.Message{
		Queue: body.Queue, ID: body.ID, Key: body.Key, Headers: body.Headers, Time: h.now(), Body: body.Message, Tombstone: body.Tombstone,
	}
	// A JSON string holds the message text. Any other JSON value is the message itself.
	if text := ""; json.Unmarshal(body.Message, &text) == nil {
		message.Body = []byte(text)
	}
	result, err := h.ongoing.TestQueueSink(r.HTTP.Context(), r.DBName, queuesink.Options{DB: r.DB, Definition: def}, body.Script, message)
	if err != nil {
		return err
	}
	return r.JSON(result)
}

// findRequestedQueueSink returns the queue sink in the parameter "name". want describes the
// expected value in the error for a missing parameter.
func (h *handler) findRequestedQueueSink(r *web.Request, want string) (state.OngoingTask, error) {
	name := r.Params.Get("name")
	if name == "" {
		return state.OngoingTask{}, &web.InvalidError{What: "parameter name", Want: want}
	}
	_, sink, err := h.ongoing.Find(r.HTTP.Context(), r.DBName, taskconfig.Ref{Kind: state.QueueSinkKind, Name: name})
	return sink, err
}
