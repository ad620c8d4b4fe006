package job

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"iter"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage/crypt"
)

// builtinJobs lists the jobs that every open database has. They start in this order, before the
// jobs that the caller of New adds.
var builtinJobs = []Job{
	timeSeriesPolicies,
	expiration,
	refresh,
	archival,
	tombstoneCleanup,
	receiptCleanup,
	deadLetterCleanup,
	autoIndexCleanup,
	conflictResolution,
	indexDeployment,
}

// Job describes one kind of background job. A Set runs the Jobs in builtinJobs, and the ones that
// are passed to New.
type Job struct {
	Name      string // shown in status output; also the Kind in the names of the job's tasks
	Placement Placement
	// Definitions yields a database's definitions of this job, in the order in which status output
	// lists them. Most jobs yield exactly one (see FromRecord); a kind such as backups yields any
	// number.
	Definitions func(d *state.Database) iter.Seq[Definition]
	// Seek returns the position for a starting point given by an operator, or a
	// *StartingPointError. If Seek is nil, the task can restart only from the beginning.
	Seek func(options Options, from string) (position string, err error)

	// InvalidConfigMessage is logged when Plan rejects a configuration, and FailureMessage when a
	// pass fails. Both are constant strings.
	InvalidConfigMessage, FailureMessage string
}

// Definition is the configuration of one instance of a job, such as one backup task. A Set restarts
// the instance when Etag or Config changes.
type Definition struct {
	// Name is the name of the task. Empty means the name of the job.
	Name string
	// Key stays the same when the task is renamed, so that the renamed task waits for the last pass
	// under its old name. It is 0 if tasks are only identified by name.
	Key uint64
	// Etag is the version of the definition in the cluster's state, or 0 if it has none. No pass
	// begins with an outdated version.
	Etag uint64
	// Config is the configuration of a job that has no Etag. The Set does not parse it; it only
	// compares it to detect changes.
	Config []byte
	// Plan returns the plan for running this definition. A Plan without Pass means that there is
	// nothing to do. To list tasks, Plan is also called with empty Options, so only the functions
	// in its result may use the Options.
	Plan func(o Options) (Plan, error)
}

// FromRecord returns Job.Definitions for a job that runs once for each database and is configured
// by a property of the database record. plan receives the JSON of the property; empty and null mean
// that the job is not configured. An empty property name means that the job has no configuration.
func FromRecord(
	property string, plan func(o Options, config []byte) (Plan, error),
) func(*state.Database) iter.Seq[Definition] {
	return func(d *state.Database) iter.Seq[Definition] {
		var config []byte
		if property != "" {
			config = d.Field(property)
		}
		return slices.Values([]Definition{{
			Config: config,
			Plan:   func(o Options) (Plan, error) { return plan(o, config) },
		}})
	}
}

// SortedByName yields the definitions in list in the order of their names. It sorts list in place.
func SortedByName(list []Definition) iter.Seq[Definition] {
	slices.SortFunc(list, func(a, b Definition) int { return strings.Compare(a.Name, b.Name) })
	return slices.Values(list)
}

// namedDefinition is a Definition with the full name of its task, which includes the kind of job.
type namedDefinition struct {
	Definition
	name state.TaskName
}

// replaces reports whether def is a new version of the old task: it has the same kind, and either
// the same name or, if the task was renamed, the same Key.
func (def namedDefinition) replaces(old namedDefinition) bool {
	isRenamed := def.Key != 0 && def.Key == old.Key
	return def.name.Kind == old.name.Kind && (isRenamed || strings.EqualFold(def.name.Name, old.name.Name))
}

// detached returns a copy for later comparisons, which does not keep the database record alive.
func (def namedDefinition) detached() namedDefinition {
	def.Config = bytes.Clone(def.Config)
	def.Plan = nil
	return def
}

// namedDefinitions yields the definitions of j in d, with their full names.
func (j *Job) namedDefinitions(d *state.Database) iter.Seq[namedDefinition] {
	return func(yield func(namedDefinition) bool) {
		for def := range j.Definitions(d) {
			name := state.TaskName{Kind: j.Name, Name: cmp.Or(def.Name, j.Name)}
			if !yield(namedDefinition{Definition: def, name: name}) {
				return
			}
		}
	}
}

// Placement determines which of the nodes that host a database run a job.
type Placement string

// The placements of a job.
const (
	EachNode Placement = "EachNode" // every node runs the job on its own replica
	OneNode  Placement = "OneNode"  // one node writes on behalf of all replicas; the job is a task
)

// Plan describes how to run a job with one configuration.
type Plan struct {
	Interval time.Duration // from the start of one pass to the start of the next
	// Pass does the work that is due, and returns the number of items processed. It must return
	// soon after ctx is canceled; the next pass picks up any remaining work. A task that works
	// continuously, such as an ETL task, stays in a single pass (see LongPass).
	Pass func(ctx context.Context) (done int64, err error)

	// NextDelay, if set, is called after each pass and returns the delay until the next one,
	// overriding Interval. A receive from Wake starts a pass early.
	NextDelay func() time.Duration
	Wake      <-chan struct{}

	// IsIdle, if set, is called after each successful pass. It reports whether no pass can find work
	// until something is written to the database. If so, the job has no timer until the next commit,
	// and the passes that are due before it are skipped. An error counts as false. IsIdle requires a
	// positive Interval, and cannot be combined with NextDelay or Wake.
	IsIdle func() (bool, error)

	// Lag, if set, returns the work that remains for a task at the given position. Any node that
	// hosts the database may call it, concurrently with passes.
	Lag func(position string) (Lag, error)
	// Seek, if set, overrides Job.Seek for a task whose new position depends on its definition and
	// its current position.
	Seek func(position, from string) (string, error)
}

// Options holds the dependencies of a database's jobs.
type Options struct {
	DB         *database.DB
	DatabaseID string // the database's ID in the cluster state
	Cluster    Cluster
	Now        func() time.Time
	Logger     *slog.Logger
	// FirstLiveNode returns the tag of the first live node of the database. That node runs all
	// tasks while the cluster version is too old to support claims.
	FirstLiveNode func() string
	// Keys returns single-use keys for encrypting progress, and Random supplies the nonces. Keys is
	// nil if the database is not encrypted.
	Keys   func() *crypt.ExternalKeys
	Random io.Reader

	ElectionTimeout time.Duration // the Raft election timeout
	// TombstoneCleanupInterval is the time between the passes that purge tombstones. It must be
	// longer than any reader holds a snapshot, because a pass may purge every tombstone that
	// existed at the previous pass (see package tombstone).
	TombstoneCleanupInterval time.Duration

	// Task is set by the Set for jobs whose placement is OneNode.
	Task *Task
}

// Cluster is the subset of *cluster.Cluster that jobs use.
type Cluster interface {
	Tag() string
	// Changed returns the latest cluster state, and a channel that is closed when there is a newer
	// one.
	Changed() (*state.State, <-chan struct{})
	// HasLeader reports whether this node is in contact with a leader. The channel is closed when
	// the result may have changed.
	HasLeader() (bool, <-chan struct{})
	// Barrier blocks until this node has applied every Raft entry that was committed before the
	// call.
	Barrier(ctx context.Context) error
	Propose(ctx context.Context, p cluster.Proposal) (cluster.Result, error)
}

// LongPass returns the plan of a task that stays in one pass until it fails. run reports its own
// progress with Task.AddProcessed. The pause before the next pass doubles while the task keeps
// failing, and returns to its minimum after a pass that lasted longer than RestartPauseMax.
func LongPass(run func(ctx context.Context) error) Plan {
	var pause time.Duration // before the next pass
	pass := func(ctx context.Context) (int64, error) {
		start := time.Now()
		err := run(ctx)
		if time.Since(start) > RestartPauseMax {
			pause = 0
		}
		pause = retry.Backoff{Min: restartPauseMin, Max: RestartPauseMax}.Next(pause)
		return 0, err
	}
	return Plan{Pass: pass, NextDelay: func() time.Duration { return pause }}
}
