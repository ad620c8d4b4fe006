package advisor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/internal/server/noderpc"
	"github.com/rookerydb/rookery/internal/server/replica"
)

// UsageService is the name of the service at which a node reports the use of its indexes.
const UsageService = "index-usage"

// Kind is a reason to delete an index.
type Kind string

// The kinds of advice.
const (
	UnusedIndex  Kind = "UnusedIndex"
	CoveredIndex Kind = "CoveredIndex"
)

// Advice recommends deleting an index.
type Advice struct {
	Kind      Kind
	Index     string
	CoveredBy string `json:",omitempty"`
	Text      string
	Command   string // for a POSIX shell, with the placeholder URL for the server
}

// Options configures a Service.
type Options struct {
	Cluster     *cluster.Cluster
	Replicas    replica.Source[*replica.Replica]
	UnusedAfter time.Duration // the time without queries; the default is 7 days
	Hints       *alert.Hints
	Now         func() time.Time
}

// Service advises on the indexes of a node's databases. It is safe for concurrent use.
type Service struct{ opts Options }

// New returns a service. It starts no goroutines.
func New(o Options) *Service {
	o.UnusedAfter = cmp.Or(o.UnusedAfter, unusedAfterDefault)
	return &Service{opts: o}
}

// List returns the advice for db, sorted by index. Following all of it is safe: an index that is
// named as a substitute has no advice itself.
func (s *Service) List(ctx context.Context, db *database.DB) []Advice {
	list := []Advice{}
	unused := s.unusedOnAllNodes(ctx, db)
	var running []*index.Definition
	for _, x := range candidates(db) {
		d := x.Definition()
		if elapsed, ok := unused[d.Name]; ok {
			text := fmt.Sprintf("No node has queried index %s for %d days. Delete it to save its disk space and indexing work.",
				d.Name, elapsed/(24*time.Hour))
			list = append(list, Advice{Kind: UnusedIndex, Index: d.Name, Text: text, Command: deleteCommand(db, d.Name)})
		} else if isComplete(x) {
			running = append(running, d)
		}
	}
	for name, cover := range findCovered(running) {
		text := fmt.Sprintf("Index %s has all fields of %s. Change the queries to use %[1]s, and then delete %[2]s.", cover, name)
		list = append(list, Advice{Kind: CoveredIndex, Index: name, CoveredBy: cover, Text: text, Command: deleteCommand(db, name)})
	}
	slices.SortFunc(list, func(a, b Advice) int { return cmp.Compare(a.Index, b.Index) })
	return list
}

// candidates returns the static indexes that exist only for queries, and are not being replaced.
func candidates(db *database.DB) []index.ListedIndex {
	all := slices.Clone(db.Indexes().All())
	replaced := map[string]bool{}
	for _, x := range all {
		if name, ok := strings.CutPrefix(x.Definition().Name, index.ReplacementPrefix); ok {
			replaced[name] = true
		}
	}
	return slices.DeleteFunc(all, func(x index.ListedIndex) bool {
		d := x.Definition()
		return strings.HasPrefix(d.Name, index.AutoPrefix) || d.OutputReduceToCollection != "" ||
			replaced[strings.TrimPrefix(d.Name, index.ReplacementPrefix)]
	})
}

// isComplete reports whether x is built, is running, and has failed on no document.
func isComplete(x index.ListedIndex) bool {
	if x.Status() != "Running" || !x.InitialBuildDone() {
		return false
	}
	stats, err := x.Stats()
	return err == nil && stats.Failures == 0
}

func deleteCommand(db *database.DB, name string) string {
	separator := ""
	if strings.HasPrefix(name, "-") {
		separator = "-- "
	}
	return fmt.Sprintf("rookery index delete URL/%s %s'%s'", db.Name(), separator, strings.ReplaceAll(name, "'", `'\''`))
}

// usage maps the name of an index to the time since its last query. Durations are comparable
// between nodes even if their clocks differ.
type usage map[string]time.Duration

type usageRequest struct{ Database, DatabaseID string }

func localUsage(db *database.DB) usage {
	u := usage{}
	for _, x := range candidates(db) {
		u[x.Name()] = x.UnusedFor()
	}
	return u
}

// ServeUsage handles a connection to UsageService.
func (s *Service) ServeUsage(conn *transport.Conn) {
	noderpc.Serve(conn, func(req usageRequest) (usage, bool) {
		r := s.opts.Replicas.Find(req.Database, req.DatabaseID)
		if r == nil {
			return nil, false
		}
		return localUsage(r.DB), true
	})
}

// unusedOnAllNodes returns the unused indexes. A node that does not respond, or does not list an
// index, counts as having just used it. Other nodes are only asked if this node has a candidate.
func (s *Service) unusedOnAllNodes(ctx context.Context, db *database.DB) usage {
	isUsed := func(_ string, elapsed time.Duration) bool { return elapsed < s.opts.UnusedAfter }
	unused := localUsage(db)
	maps.DeleteFunc(unused, isUsed)
	record, ok := s.opts.Cluster.State().Database(db.Name())
	if !ok || len(unused) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, noderpc.StatusTimeout)
	defer cancel()
	peers := slices.DeleteFunc(slices.Clone(record.Topology.Nodes()), func(tag string) bool { return tag == s.opts.Cluster.Tag() })
	responses := make([]usage, len(peers))
	req := usageRequest{Database: record.Name, DatabaseID: record.ID}
	var wg sync.WaitGroup
	for i, tag := range peers {
		wg.Go(func() {
			if noderpc.Call(ctx, s.opts.Cluster, noderpc.Endpoint{Tag: tag, Service: UsageService}, req, &responses[i]) != nil {
				responses[i] = nil
			}
		})
	}
	wg.Wait()
	for _, response := range responses {
		for name := range unused {
			unused[name] = min(unused[name], response[name])
		}
	}
	maps.DeleteFunc(unused, isUsed)
	return unused
}
