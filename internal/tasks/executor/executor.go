package executor

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/cores"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/running"
)

// Node is the interface that an executor needs from its server.
type Node interface {
	// Cluster returns this node's view of the cluster. The executor only reads from it.
	Cluster() *cluster.Cluster
	// Propose commits a command through Raft, and returns when the command has taken effect on this
	// node, so that the node's databases reflect it. requestID identifies a client's request, so
	// that a retry with the same ID has no further effect. It may be empty.
	Propose(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error)
	// ProposeValues is like Propose for compare-exchange and identity commands, which need no
	// action by any node. It returns when the command is applied on this node.
	ProposeValues(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error)
}

// Options configures an Executor.
type Options struct {
	Node Node
	Now  func() time.Time
	// Embeddings returns the embeddings tasks of a database. It may be nil.
	Embeddings func(database string) embedding.Generator
	// FailOnHints returns the kinds of hints for which a query is refused, in a database that has the
	// given settings. If it is nil, no query is refused.
	FailOnHints func(settings map[string]string) []string
}

// Executor runs queries and commands on the databases of one node. It is safe for concurrent use.
type Executor struct {
	node        Node
	now         func() time.Time
	embeddings  func(database string) embedding.Generator
	failOnHints func(settings map[string]string) []string
	workers     *query.Workers
	queries     running.Registry
	parsed      parseCache
	separators  separatorCache
	shapes      sync.Map // *shape.Table by *database.DB; see Track
}

// New returns an executor. It starts no goroutines.
func New(o Options) *Executor {
	return &Executor{
		node: o.Node, now: o.Now, embeddings: o.Embeddings, failOnHints: o.FailOnHints,
		workers: query.NewWorkers(cores.Count() - 1),
	}
}

// Running returns the registry of running queries, for listing and killing them.
func (e *Executor) Running() *running.Registry { return &e.queries }

// Values returns the compare-exchange values of a database.
func (e *Executor) Values(db *database.DB) Values {
	return NewValues(e.node.Cluster(), db.Name(), db.GroupID())
}

// propose commits a command through Raft, and returns when it has taken effect on this node.
func (e *Executor) propose(ctx context.Context, cmd state.Command) (cluster.Result, error) {
	if _, ok := cmd.(values.Command); ok {
		return e.node.ProposeValues(ctx, "", cmd)
	}
	return e.node.Propose(ctx, "", cmd)
}

// Code returns the custom analyzers or sorters that are available to a database, both its own and
// the server-wide ones, sorted by name. If database is empty, it returns only the server-wide ones.
func (e *Executor) Code(database string, kind state.CodeKind) ([]state.Code, error) {
	clusterState := e.node.Cluster().State()
	var record *state.Database
	if database != "" {
		var ok bool
		if record, ok = clusterState.Database(database); !ok {
			return nil, &state.DatabaseMissingError{Name: database}
		}
	}
	var byName map[string]state.Code
	if err := json.Unmarshal(clusterState.Code(record, kind), &byName); err != nil {
		return nil, err
	}
	list := []state.Code{}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		list = append(list, state.Code{Name: name, Code: byName[name].Code})
	}
	return list, nil
}

// sorterLookup returns a function that finds a database's custom sorter by name, ignoring case.
func (e *Executor) sorterLookup(database string) func(name string) (text string, ok bool) {
	return func(name string) (string, bool) {
		list, _ := e.Code(database, state.Sorters) // on an error, the sorter counts as missing
		i := slices.IndexFunc(list, func(c state.Code) bool { return state.Key(c.Name) == state.Key(name) })
		if i < 0 {
			return "", false
		}
		return list[i].Code, true
	}
}

// queryDatabase returns what a plan needs in order to run on db: the store, the script engine with
// its limits, the compare-exchange values and the current time. The result has no index yet.
func (e *Executor) queryDatabase(db *database.DB, now time.Time) query.Database {
	engine, limits := db.Scripts()
	return query.Database{
		Store: db.Store(), Scripts: engine, ScriptLimits: limits, CompareExchange: e.Values(db), Now: now,
		Workers: e.workers, MemoryBytesMax: db.QueryOptions().MemoryBytesMax, Clock: e.now,
	}
}
