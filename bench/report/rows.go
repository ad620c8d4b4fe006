package report

import "github.com/rookerydb/rookery/bench/workload"

// QueryOrders is the number of orders that a run loads for the queries.
const QueryOrders = 100_000

// The subject names of the peers.
const (
	Postgres = "postgres"
	MongoDB  = "mongodb"
)

// Section is one table of the page. Its workloads are of one kind, and run on the same subjects.
type Section struct {
	Kind    string // as in workload.IsWorkload
	Rookery string // the subject that stands for Rookery
	Peers   []string
	Rows    []Row
}

// Subjects returns Rookery's subject, and then the peers.
func (s Section) Subjects() []string { return append([]string{s.Rookery}, s.Peers...) }

// Row is a published workload. Its result must be a rate, so that more is better.
type Row struct {
	Workload string
	Title    string // says what is counted, and must make sense in README.md
	Clients  int    // must agree with package workload
	InReadme bool
}

// Sections returns what a run measures and the page shows. Each row adds about half a minute to a
// run of three rounds.
func Sections() []Section {
	const inReadme, pageOnly = true, false
	return []Section{
		{Kind: "http", Rookery: "rookery", Peers: []string{Postgres, MongoDB}, Rows: []Row{
			{workload.HTTPGet32, "reads by ID", 32, inReadme},
			{workload.HTTPPut1, "writes", 1, inReadme},
			{workload.HTTPPut32, "writes", 32, inReadme},
			{workload.HTTPBatch100, "documents written in batches of 100", 1, pageOnly},
			{workload.HTTPPatch100, "documents patched in batches of 100", 1, inReadme},
			{workload.HTTPLoad1, "documents loaded in bulk", 1, pageOnly},
			{workload.HTTPLoad4, "documents loaded in bulk", 4, inReadme},
			{workload.HTTPRebuild, "documents indexed by a new index", 1, inReadme},
		}},
		{Kind: "application", Rookery: "rookery", Peers: []string{Postgres, MongoDB}, Rows: []Row{
			{workload.IdlePrefix + "equal", "filtered and sorted pages of 25", 8, inReadme},
			{workload.BusyPrefix + "load", "pages with related documents, beside writes", 8, pageOnly},
			{workload.PutThenQuery, "writes, each followed by a query that must see it", 8, pageOnly},
		}},
		{Kind: "cluster", Rookery: "go-client", Peers: []string{MongoDB}, Rows: []Row{
			{workload.PutMajority, "writes to a majority of three nodes", 32, pageOnly},
			{workload.StrictPut32, "strict writes on three nodes", 32, inReadme},
			{workload.StrictGet, "strict reads on three nodes", 32, pageOnly},
		}},
	}
}
