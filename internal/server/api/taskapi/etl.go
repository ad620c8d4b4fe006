package taskapi

import (
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/tasks/etl"
)

// putETL creates an ETL task, or replaces the task with the ID in the URL. The TaskId in the body
// is ignored: clients send back a definition as they have read it, so its ID does not show which
// task, if any, they mean to replace.
func (h *handler) putETL(r *web.Request) error {
	var id uint64
	if text := r.Params.Get("id"); text != "" {
		var err error
		if id, err = strconv.ParseUint(text, 10, 63); err != nil {
			return &web.InvalidError{What: "parameter id", Value: text, Want: "the TaskId of the task to replace"}
		}
	}
	text, err := r.ReadBody()
	if err != nil {
		return err
	}
	o := ongoing.PutETLOptions{ID: id, RequestID: r.RaftRequestID()}
	o.Reset = slices.DeleteFunc(r.Params.All("reset"), func(name string) bool { return name == "" })
	var warnings []string
	if r.FromOfficialClient() { // Programs for RavenDB may declare tables later.
		o.OnUndeclaredTarget = func(err error) { warnings = append(warnings, "the task cannot run yet: "+err.Error()) }
	}
	changed, err := h.ongoing.PutETL(r.HTTP.Context(), r.DBName, o, text)
	if err != nil {
		return err
	}
	return h.writeChangedTask(r, changed.ID, changed.Index, warnings...)
}

// resetETL restarts one transform of an ETL task, or all of them, at the point of the change feed
// in the parameter "from". The default is the beginning. A transform is one script of the task,
// together with the collections that it reads.
func (h *handler) resetETL(r *web.Request) error {
	name := r.Params.Get("configurationName")
	if name == "" {
		return &web.InvalidError{What: "parameter configurationName", Want: "the name of an ETL task"}
	}
	result, err := h.ongoing.ResetETL(r.HTTP.Context(), r.RaftRequestID(), r.DBName, name,
		[]string{r.Params.Get("transformationName")}, r.Params.Get("from"))
	if err != nil {
		return err
	}
	return r.JSON(struct{ RaftCommandIndex uint64 }{result.Index})
}

// dryRunETL runs the transforms of an ETL task on some documents, and returns what the task would
// send. The task is the Configuration in the body, or else the stored task in the parameter "name".
// The body names stored documents in DocumentIds, or contains documents in Documents. With Deleted,
// they are treated as if they had just been deleted.
func (h *handler) dryRunETL(r *web.Request) error {
	const want = `{"Configuration":{the task},"DocumentIds":["orders/1"]}`
	var body struct {
		Configuration json.RawMessage
		Transform     string
		DocumentIDs   []string `json:"DocumentIds"`
		Documents     []json.RawMessage
		Deleted       bool
	}
	if err := r.DecodeBody(&body, want); err != nil {
		return err
	}
	name := r.Params.Get("name")
	if string(body.Configuration) == "null" {
		body.Configuration = nil
	}
	if len(body.Configuration) == 0 && name == "" {
		return &web.InvalidError{
			What: "property Configuration", Want: "a task definition, or the name of a stored one in the parameter name",
		}
	}
	runner, task, err := h.ongoing.ETLTask(r.HTTP.Context(), r.DBName, name, body.Configuration)
	if err != nil {
		return err
	}
	results, err := runner.DryRun(r.HTTP.Context(), task, etl.DryRun{
		Transform: body.Transform, IDs: body.DocumentIDs, Documents: body.Documents, Deleted: body.Deleted,
	})
	if err != nil {
		return err
	}
	return r.JSON(struct{ Results []etl.DryRunResult }{results})
}

// checkETL connects to the destination of an ETL task, and reports whether it is reachable, and
// which required permissions and tables are missing. The task is the stored task in the parameter
// "name", or else the definition in the body.
func (h *handler) checkETL(r *web.Request) (err error) {
	var text []byte
	name := r.Params.Get("name")
	if name == "" {
		if text, err = r.ReadBody(); err != nil {
			return err
		}
		if len(text) == 0 {
			return &web.InvalidError{
				What: "the request body", Want: "a task definition, or the name of a stored one in the parameter name",
			}
		}
	}
	runner, task, err := h.ongoing.ETLTask(r.HTTP.Context(), r.DBName, name, text)
	if err != nil {
		return err
	}
	reports, err := runner.Check(r.HTTP.Context(), task)
	if err != nil {
		return err
	}
	return r.JSON(struct{ Results []etl.Report }{reports})
}

// etlMetrics is the JSON form of the statistics of an ETL task.
type etlMetrics struct {
	TaskName                       string
	TaskID                         uint64 `json:"TaskId"`
	TaskType, ConnectionStringName string
	Owner                          *string
	Status                         etl.State
	Reason                         *string
	Transforms                     []transformMetrics
}

// transformMetrics is the JSON form of the status of one transform (etl.Status). HeldTombstones
// counts the tombstones that are retained until the transform has sent their deletions. Guarantee
// says what happens at the destination if a batch is repeated after a failure. BatchSize and
// Batches describe only the batches that this node has sent.
type transformMetrics struct {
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
	Batches         []batchMetrics
}

// batchMetrics is the JSON form of etl.BatchStats. Rows counts the rows that the script produced.
// TransformMs is the time taken to read, transform and render the batch, and LoadMs is the time
// taken to deliver it.
type batchMetrics struct {
	Start                          time.Time
	Documents, Rows, Bytes, Failed int
	TransformMs, LoadMs            float64
}

func (h *handler) getETLStats(r *web.Request) error {
	list, err := h.ongoing.ETLStatuses(r.HTTP.Context(), r.DBName, r.Params.Get("name"))
	if err != nil {
		return err
	}
	results := make([]etlMetrics, len(list))
	for i, t := range list {
		results[i] = etlMetrics{
			TaskName: t.Name, TaskID: t.ID, TaskType: t.Kind, ConnectionStringName: t.ConnectionString.Name,
			Owner: web.NilIfEmpty(t.Owner), Status: t.Aggregate.State, Reason: web.NilIfEmpty(t.Aggregate.Reason),
			Transforms: []transformMetrics{},
		}
		for _, s := range t.Transforms {
			results[i].Transforms = append(results[i].Transforms, newTransformMetrics(s))
		}
	}
	return r.JSON(struct{ Results []etlMetrics }{results})
}

func newTransformMetrics(s etl.Status) transformMetrics {
	m := transformMetrics{
		Name: s.Name, Status: s.State, Reason: web.NilIfEmpty(s.Reason), NextTry: web.NilIfZero(s.NextTry), Processed: s.Processed,
		Lag:         taskLag{Items: s.Lag.Documents, More: s.Lag.AtLeast, Since: web.NilIfZero(s.Lag.Oldest)},
		DeadLetters: s.DeadLetters, HeldTombstones: s.HeldTombstones,
		Guarantee: web.NilIfEmpty(string(s.Guarantee)), Note: web.NilIfEmpty(s.Note), Batches: []batchMetrics{},
	}
	if s.BatchSize > 0 {
		m.BatchSize = &s.BatchSize
	}
	if s.LastError.Message != "" {
		m.LastError = &s.LastError
	}
	milliseconds := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
	for _, b := range s.Batches {
		m.Batches = append(m.Batches, batchMetrics{b.Start, b.Documents, b.Rows, b.Bytes, b.Failed, milliseconds(b.Transform), milliseconds(b.Load)})
	}
	return m
}
