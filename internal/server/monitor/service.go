package monitor

import (
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/monitor/sampler"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// Node is the part of the server that the service depends on.
type Node interface {
	// AlertReport returns the alerts of this node. It never blocks.
	AlertReport() []gossip.Alert
	// CatchUps returns the progress of this node's promotables and rehabs.
	CatchUps() []gossip.CatchUp
	// DeadLetters returns the number of dead letters of an ongoing task, or nil if it is unknown.
	DeadLetters(d *state.Database, task job.TaskStatus) *int64
	// ReplicaProblems returns a problem for each database that should be open on this node and is
	// not, and for each other replica that is not serving, unless its metrics show that.
	ReplicaProblems() []gossip.Problem
	// GroupQuorum returns the replicas that can confirm a write to a database.
	GroupQuorum(*state.Database) replication.Quorum
	// Requests returns the number of requests that the node has completed.
	Requests() uint64
}

// Options holds the dependencies of a Service. All are required, except for Machine and
// OmitProcess.
type Options struct {
	Node         Node
	Replicas     replica.Source[*replica.Replica]
	Problems     ProblemSource // the problems of backup tasks
	Config       config.Config
	Cluster      *cluster.Cluster
	Events       *eventlog.Log
	Disk         *Disk
	SystemDir    string // the directory of the Raft log
	Sampler      *sampler.Sampler
	Machine      *memory.Machine // nil means that memory is not monitored
	OmitProcess  bool            // turns off the metrics of the process
	Profile      memory.Profile  // sizes of caches and budgets
	Budget       *memory.Budget
	PageMemory   *secret.Arena // holds decrypted pages
	ReportAgeMax time.Duration // age beyond which the observer ignores the report of a node
	Version      string        // the product version
	StartedAt    time.Time
	Now          func() time.Time
	Logger       *slog.Logger
}

// Service monitors one node. Its methods are safe for concurrent use.
type Service struct {
	node         Node
	replicas     replica.Source[*replica.Replica]
	problems     ProblemSource
	config       config.Config
	cluster      *cluster.Cluster
	events       *eventlog.Log
	disk         *Disk
	systemDir    string
	sampler      *sampler.Sampler
	machine      *memory.Machine
	profile      memory.Profile
	pageMemory   *secret.Arena
	reportAgeMax time.Duration
	version      string
	startedAt    time.Time
	now          func() time.Time
	log          *slog.Logger

	memory       memory.StatusHolder
	authRefusals atomic.Uint64
	partitioned  atomic.Pointer[[]string] // see partitionedNodes
	reportNow    chan struct{}            // capacity 1; see ReportNow
}

// New returns a Service, and adds its sources to the sampler. It starts no goroutines.
func New(opts Options) *Service {
	s := &Service{
		node:         opts.Node,
		replicas:     opts.Replicas,
		problems:     opts.Problems,
		config:       opts.Config,
		cluster:      opts.Cluster,
		events:       opts.Events,
		disk:         opts.Disk,
		sampler:      opts.Sampler,
		machine:      opts.Machine,
		profile:      opts.Profile,
		pageMemory:   opts.PageMemory,
		reportAgeMax: opts.ReportAgeMax,
		version:      opts.Version,
		startedAt:    opts.StartedAt,
		now:          opts.Now,
		log:          opts.Logger,
		systemDir:    opts.SystemDir,
		reportNow:    make(chan struct{}, 1),
	}
	s.addSources()
	s.sampler.AddSource(sampler.Source{Name: "memory", Read: budgetSource{opts.Budget}.read})
	if !opts.OmitProcess {
		s.sampler.AddSource(sampler.Source{Name: "process", Read: (&processSource{service: s}).read})
	}
	return s
}

// ProblemSource is another part of the node whose problems appear in the node's health reports.
type ProblemSource interface {
	// Problems returns the current problems. It must not block, and the caller must not modify the
	// result.
	Problems() []gossip.Problem
	// ProblemName returns a phrase such as "a failed backup" for one of the source's kinds of
	// problems, and the empty string for any other kind.
	ProblemName(kind gossip.ProblemKind) string
}
