package executor_test

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// node is a single-node cluster with one open database. It provides everything an executor needs,
// without a server.
type node struct {
	*executor.Executor
	t           *testing.T
	cluster     *cluster.Cluster
	db          *database.DB
	dbOptions   database.Options
	partitioned bool // Propose blocks until its context is done, as if no majority were reachable
}

func startNode(t *testing.T) *node {
	t.Helper()
	return startNodeUntil(t, t.Cleanup)
}

// startNodeUntil is like startNode, but registers the steps that stop the node with cleanup.
func startNodeUntil(t *testing.T, cleanup func(func())) *node {
	t.Helper()
	disk, log, random := memfs.New(memfs.WithoutCrashTracking()), slog.New(slog.DiscardHandler), func() *rand.Rand { return rand.New(rand.NewPCG(1, 2)) }
	n := &node{t: t}
	n.Executor = executor.New(executor.Options{Node: n, Now: time.Now})
	var err error
	n.cluster, err = cluster.Open(cluster.Options{
		FS: disk, Dir: "System", Now: time.Now, Rand: random(), Logger: log, Ticks: make(chan time.Time), NodeURL: "http://a",
	})
	n.must(err)
	cleanup(func() { n.must(n.cluster.Close()) })
	_, err = n.cluster.Propose(t.Context(), cluster.Proposal{Command: state.CreateDatabase{Name: "db1"}})
	n.must(err)
	record, _ := n.cluster.State().Database("db1")
	scripts := script.New(script.Options{})
	cleanup(scripts.Close)
	n.dbOptions = database.Options{
		Name: "db1", Dir: "db1", FS: disk, NodeTag: "A", DatabaseID: record.ID, Now: time.Now, Rand: random(), Logger: log,
		Scripts: scripts, Values: executor.NewValues(n.cluster, "db1", record.ID),
	}
	n.db, err = database.Open(n.dbOptions)
	n.must(err)
	cleanup(func() { n.must(n.db.Close()) })
	return n
}

func (n *node) Cluster() *cluster.Cluster { return n.cluster }

// Propose commits cmd, and then applies the index definitions of the database record to the
// database, as a server would. ProposeValues only commits.
func (n *node) Propose(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error) {
	if n.partitioned {
		<-ctx.Done()
		return cluster.Result{}, ctx.Err()
	}
	result, err := n.ProposeValues(ctx, requestID, cmd)
	if err != nil {
		return result, err
	}
	record, _ := n.cluster.State().Database("db1")
	return result, n.db.Indexes().ApplyDefinitions(record.Field("Indexes"), record.Field("AutoIndexes"))
}

func (n *node) ProposeValues(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error) {
	return n.cluster.Propose(ctx, cluster.Proposal{Command: cmd, RequestID: requestID})
}

func (n *node) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) parse(text string) jsondoc.Doc {
	n.t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	n.must(err)
	return doc
}

func (n *node) put(id, text string) {
	n.t.Helper()
	n.must(n.db.Do(n.t.Context(), &database.Put{In: docstore.Put{ID: id, Data: n.parse(text)}}))
}

// putShops stores three documents in Shops: shops/1 and shops/3 in the city of Ulm, with the sizes
// 7 and 12, and shops/2 in Bonn, with the size 30.
func (n *node) putShops() {
	n.t.Helper()
	n.put("shops/1", `{"City":"Ulm","Size":7,"@metadata":{"@collection":"Shops"}}`)
	n.put("shops/2", `{"City":"Bonn","Size":30,"@metadata":{"@collection":"Shops"}}`)
	n.put("shops/3", `{"City":"Ulm","Size":12,"@metadata":{"@collection":"Shops"}}`)
}

func (n *node) source() executor.Source { return executor.Source{DB: n.db} }

// queryIDs runs a request and returns the IDs of the matching documents.
func (n *node) queryIDs(request executor.Request) (ids []string) {
	n.t.Helper()
	q, err := n.Query(n.t.Context(), n.source(), request)
	n.must(err)
	n.must(q.Run(n.t.Context(), func(result *query.Result) error {
		for row, err := range result.Rows() {
			if err != nil {
				return err
			}
			ids = append(ids, row.Document.ID)
		}
		return nil
	}))
	return ids
}
