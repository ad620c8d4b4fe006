package api

import (
	"encoding/json"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/etl"
)

// putETL creates a task, or replaces the one with the ID in the URL. That in the body does not count: clients send back what they have read.
func (h *handler) putETL(r *request) error {
	var id uint64
	if text := r.params.get("id"); text != "" {
		var err error
		if id, err = strconv.ParseUint(text, 10, 63); err != nil {
			return &invalidError{what: "parameter id", value: text, want: "the TaskId of the task to replace"}
		}
	}
	text, err := r.readBody()
	if err != nil {
		return err
	}
	done, err := h.server.PutETL(r.http.Context(), r.raftRequestID(), r.dbName, id, text)
	if err != nil {
		return err
	}
	return h.tellChangedTask(r, done.ID, done.Index)
}

func (h *handler) resetETL(r *request) error {
	name := r.params.get("configurationName")
	if name == "" {
		return &invalidError{what: "parameter configurationName", want: "the name of an ETL task"}
	}
	result, err := h.server.ResetETL(r.http.Context(), r.raftRequestID(), r.dbName, name, r.params.get("transformationName"), r.params.get("from"))
	if err != nil {
		return err
	}
	return r.json(struct{ RaftCommandIndex uint64 }{result.Index})
}

func (h *handler) tryETL(r *request) error {
	const want = `{"Configuration":{the task},"DocumentIds":["orders/1"]}`
	var body struct {
		Configuration json.RawMessage
		Transform     string
		DocumentIDs   []string `json:"DocumentIds"`
		Documents     []json.RawMessage
		Deleted       bool
	}
	if err := r.decodeBody(&body, want); err != nil {
		return err
	}
	name := r.params.get("name")
	if string(body.Configuration) == "null" {
		body.Configuration = nil
	}
	if len(body.Configuration) == 0 && name == "" {
		return &invalidError{what: "property Configuration", want: "a task as it is put, or the name of a stored one in the parameter name"}
	}
	runner, task, err := h.server.ETLTask(r.http.Context(), r.dbName, name, body.Configuration)
	if err != nil {
		return err
	}
	results, err := runner.Try(r.http.Context(), task, etl.Trial{Transform: body.Transform, IDs: body.DocumentIDs, Documents: body.Documents, Deleted: body.Deleted})
	if err != nil {
		return err
	}
	return r.json(struct{ Results []etl.TrialResult }{results})
}

func (h *handler) checkETL(r *request) (err error) {
	var text []byte
	name := r.params.get("name")
	if name == "" {
		if text, err = r.readBody(); err != nil {
			return err
		}
		if len(text) == 0 {
			return &invalidError{what: "the request body", want: "a task as it is put, or the name of a stored one in the parameter name"}
		}
	}
	runner, task, err := h.server.ETLTask(r.http.Context(), r.dbName, name, text)
	if err != nil {
		return err
	}
	reports, err := runner.Check(r.http.Context(), task)
	if err != nil {
		return err
	}
	return r.json(struct{ Results []etl.Report }{reports})
}

type etlFigures struct {
	TaskName                       string
	TaskID                         uint64 `json:"TaskId"`
	TaskType, ConnectionStringName string
	Owner                          *string
	Status                         etl.State
	Reason                         *string
	Transforms                     []transformFigures
}

type transformFigures struct {
	Name            string
	Status          etl.State
	Reason          *string
	NextTry         *time.Time
	Processed       int64
	Lag             taskLag
	DeadLetters     int
	HeldTombstones  int64
	BatchSize       *int
	Guarantee, Note *string
	LastError       *etl.Failure
	Batches         []batchFigures
}

type batchFigures struct {
	Start                          time.Time
	Documents, Rows, Bytes, Failed int
	TransformMs, LoadMs            float64
}

func (h *handler) getETLStats(r *request) error {
	list, err := h.server.ETLStatuses(r.http.Context(), r.dbName, r.params.get("name"))
	if err != nil {
		return err
	}
	results := make([]etlFigures, len(list))
	for i, t := range list {
		results[i] = etlFigures{
			TaskName: t.Name, TaskID: t.ID, TaskType: t.Kind, ConnectionStringName: t.ConnectionString.Name, Owner: optional(t.Owner), Status: t.Sum.State, Reason: optional(t.Sum.Reason),
			Transforms: []transformFigures{},
		}
		for _, s := range t.Transforms {
			results[i].Transforms = append(results[i].Transforms, figuresOfTransform(s))
		}
	}
	return r.json(struct{ Results []etlFigures }{results})
}

func figuresOfTransform(s etl.Status) transformFigures {
	told := transformFigures{
		Name: s.Name, Status: s.State, Reason: optional(s.Reason), NextTry: moment(s.NextTry), Processed: s.Processed,
		Lag: taskLag{Items: s.Lag.Documents, More: s.Lag.AtLeast, Since: moment(s.Lag.Oldest)}, DeadLetters: s.DeadLetters, HeldTombstones: s.HeldTombstones,
		Guarantee: optional(string(s.Guarantee)), Note: optional(s.Note), Batches: []batchFigures{},
	}
	if s.BatchSize > 0 {
		told.BatchSize = &s.BatchSize
	}
	if s.LastError.Message != "" {
		told.LastError = &s.LastError
	}
	ms := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
	for _, b := range s.Batches {
		told.Batches = append(told.Batches, batchFigures{b.Start, b.Documents, b.Rows, b.Bytes, b.Failed, ms(b.Transform), ms(b.Load)})
	}
	return told
}
