package render

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/query/running"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// shownQueryBytesMax limits the text and the parameters that are shown for a running query.
const shownQueryBytesMax = 16 << 10

// DatabaseQueries is the JSON form of the queries that are running in one database.
type DatabaseQueries struct {
	DatabaseName   string
	RunningQueries []runningQuery
}

type runningQuery struct {
	QueryID      int64   `json:"QueryId"`
	IndexName    *string // nil if not known yet
	StartTime    time.Time
	DurationInMs int64
	IsStreaming  bool
	QueryInfo    queryInfo
}

type queryInfo struct {
	Query           string
	QueryParameters json.RawMessage
	IsCut           bool // the text was truncated, or the parameters were omitted
}

// ListRunningQueries returns the running queries of a database, or of all databases if the name is
// empty. It omits databases without running queries.
func ListRunningQueries(env *web.Env, database string) []DatabaseQueries {
	return groupQueries(env.Executor.Running().List(database), env.Now())
}

// ListRunningShapes returns the running queries of all databases, without literals and parameters.
func ListRunningShapes(env *web.Env) []DatabaseQueries {
	list := env.Executor.Running().List("")
	for i := range list {
		list[i].Text, list[i].Parameters = list[i].Shape, nil
	}
	return groupQueries(list, env.Now())
}

func groupQueries(list []running.Status, now time.Time) []DatabaseQueries {
	all := []DatabaseQueries{}
	positionByDatabase := map[string]int{}
	for _, q := range list {
		i, known := positionByDatabase[q.Database]
		if !known {
			i, positionByDatabase[q.Database] = len(all), len(all)
			all = append(all, DatabaseQueries{DatabaseName: q.Database})
		}
		all[i].RunningQueries = append(all[i].RunningQueries, newRunningQuery(&q, now))
	}
	return all
}

func newRunningQuery(q *running.Status, now time.Time) runningQuery {
	result := runningQuery{
		QueryID: q.ID, StartTime: q.StartedAt.UTC(), DurationInMs: max(0, now.Sub(q.StartedAt).Milliseconds()), IsStreaming: q.Stream,
		QueryInfo: queryInfo{Query: q.Text, QueryParameters: q.Parameters},
	}
	if q.Index != "" {
		result.IndexName = &q.Index
	}
	if len(q.Text) > shownQueryBytesMax {
		result.QueryInfo.Query, result.QueryInfo.IsCut = strings.ToValidUTF8(q.Text[:shownQueryBytesMax], ""), true
	}
	if len(q.Parameters) > shownQueryBytesMax {
		result.QueryInfo.QueryParameters, result.QueryInfo.IsCut = nil, true
	}
	return result
}
