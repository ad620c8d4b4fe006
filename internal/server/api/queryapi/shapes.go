package queryapi

import (
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query/shape"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor/advisor"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// shapeRoutes returns the routes for query statistics, slow queries and advice.
func (h *handler) shapeRoutes() []web.Route {
	const (
		kind   = `Kind: 'query' | 'stream' | 'patch' | 'delete' | 'other' | 'invalid'`
		work   = `IndexName?: string, Results: int, Scanned: int, Skipped: int`
		advice = `Advice?: {Kind: 'FilterToWhere' | 'StreamResults' | 'StopWaiting', Text: string, Query: string, Calls: int, LastSeenAt: time}[]`
	)
	pageSize := []openapi.Param{{"pageSize", "int", "the most results to return; all by default"}}
	return web.InGroup("Database diagnostics", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/debug/queries/shapes", Permission: access.ReadDatabase,
			Handler: h.getShapes,
			Summary: "Lists the statistics of each query shape on this node, by descending total time.",
			Query:   pageSize,
			Responses: []string{`200 {NodeTag: string, Since: time, Calls: int, TotalInMs: number, TotalResults: int, ` +
				`Results: {Id: string, ` + kind + `, Shape: string, Calls: int, Errors: int, LastError?: string, ` +
				`TotalInMs: number, P50InMs: number, P99InMs: number, MaxInMs: number, LastCalledAt: time, ` + work +
				`, StaleCalls: int, Waits: int, HintCalls: int, Hints?: {Kind: string, Calls: int, LastSeenAt: time}[], ` +
				`Marks?: {Kind: 'IndexChanged' | 'Slower', At: time, Text: string}[], ` + advice + `}[]}`},
		},
		{
			Method: "GET", Path: "/databases/{db}/debug/queries/slow", Permission: access.ReadDatabase,
			Handler: h.getSlowQueries,
			Summary: "Lists the latest slow queries on this node, newest first.",
			Query:   pageSize,
			Responses: []string{`200 {NodeTag: string, ThresholdInMs: number, Results: {ShapeId: string, ` + kind +
				`, Shape: string, StartTime: time, DurationInMs: number, PlanInMs: number, IndexWaitInMs: number, RunInMs: number, ` +
				work + `, IsStale: bool, Error?: string, TraceId?: string, ` + advice + `}[]}`},
		},
		{
			Method: "GET", Path: "/databases/{db}/debug/queries/index-advice", Permission: access.ReadDatabase,
			Handler: h.getIndexAdvice,
			Summary: "Lists the static indexes that no node uses, or that another index covers.",
			Responses: []string{
				`200 {Results: {Kind: 'UnusedIndex' | 'CoveredIndex', Index: string, CoveredBy?: string, Text: string, Command: string}[]}`,
			},
		},
	})
}

// shapeStats is the JSON form of shape.Stats.
type shapeStats struct {
	ID    string `json:"Id"`
	Kind  shape.Kind
	Shape string
	shape.Counters
	TotalInMs, P50InMs, P99InMs, MaxInMs float64

	LastCalledAt time.Time
	LastError    string            `json:",omitempty"`
	IndexName    string            `json:",omitempty"`
	Marks        []shape.Mark      `json:",omitempty"`
	Advice       []shape.Advice    `json:",omitempty"`
	Hints        []shape.HintCount `json:",omitempty"`
}

// slowQuery is the JSON form of shape.SlowQuery.
type slowQuery struct {
	ShapeID   string `json:"ShapeId"`
	Kind      shape.Kind
	Shape     string
	StartTime time.Time

	DurationInMs, PlanInMs, IndexWaitInMs, RunInMs float64
	Results, Scanned, Skipped                      int64

	IsStale   bool
	IndexName string         `json:",omitempty"`
	Error     string         `json:",omitempty"`
	TraceID   string         `json:"TraceId,omitempty"`
	Advice    []shape.Advice `json:",omitempty"`
}

// roundedMs converts seconds to milliseconds with three decimals.
func roundedMs(seconds float64) float64 { return math.Round(seconds*1e6) / 1e3 }

// readShapeRequest returns the statistics of the request's database, and the page size.
func (h *handler) readShapeRequest(r *web.Request) (table *shape.Table, pageSize int, err error) {
	if table = h.executor.Shapes(r.DB); table == nil {
		return nil, 0, fault.Errorf(fault.Unavailable, "database %s is closing", r.DB.Name())
	}
	pageSize, err = r.IntParam("pageSize", math.MaxInt)
	return table, pageSize, err
}

func (h *handler) getShapes(r *web.Request) error {
	table, pageSize, err := h.readShapeRequest(r)
	if err != nil {
		return err
	}
	list := table.List()
	calls, seconds := table.Totals()
	results := []shapeStats{}
	for _, s := range list[:min(len(list), pageSize)] {
		results = append(results, shapeStats{
			ID: s.Shape.ID, Kind: s.Shape.Kind, Shape: s.Shape.Text, Counters: s.Counters,
			TotalInMs: roundedMs(s.TotalSeconds), MaxInMs: roundedMs(s.Max.Seconds()),
			P50InMs: roundedMs(s.P50.Seconds()), P99InMs: roundedMs(s.P99.Seconds()),
			LastCalledAt: s.LastCalledAt.UTC(), LastError: s.LastError,
			IndexName: s.Index, Marks: s.Marks, Advice: s.Advice, Hints: s.Hints,
		})
	}
	return r.JSON(struct {
		NodeTag      string
		Since        time.Time
		Calls        uint64
		TotalInMs    float64
		TotalResults int
		Results      []shapeStats
	}{h.server.NodeTag(), table.Since().UTC(), calls, roundedMs(seconds), len(list), results})
}

func (h *handler) getSlowQueries(r *web.Request) error {
	table, pageSize, err := h.readShapeRequest(r)
	if err != nil {
		return err
	}
	list := table.SlowQueries()
	results := []slowQuery{}
	for _, q := range list[:min(len(list), pageSize)] {
		results = append(results, slowQuery{
			ShapeID: q.Shape.ID, Kind: q.Shape.Kind, Shape: q.Shape.Text, StartTime: q.StartedAt.UTC(),
			DurationInMs: roundedMs(q.Duration.Seconds()), PlanInMs: roundedMs(q.PlanTime.Seconds()),
			IndexWaitInMs: roundedMs(q.IndexTime.Seconds()),
			RunInMs:       roundedMs((q.Duration - q.PlanTime - q.IndexTime).Seconds()),
			Results:       q.Results, Scanned: q.Scanned, Skipped: q.Skipped,
			IsStale: q.Stale, IndexName: q.Index, Error: q.Error, TraceID: q.TraceID, Advice: q.Advice,
		})
	}
	return r.JSON(struct {
		NodeTag       string
		ThresholdInMs float64
		Results       []slowQuery
	}{h.server.NodeTag(), roundedMs(table.SlowAfter().Seconds()), results})
}

func (h *handler) getIndexAdvice(r *web.Request) error {
	return r.JSON(struct{ Results []advisor.Advice }{h.server.Advisor().List(r.HTTP.Context(), r.DB)})
}
