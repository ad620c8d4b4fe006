package job

import (
	"bytes"
	"context"
	"io"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage/crypt"
)

// jobs is what each open database has done to it in the background. They start in this order.
var jobs = append([]Job{
	timeSeriesPolicies,
	expiration,
	refresh,
	tombstoneCleanup,
	receiptCleanup,
	deadLetterCleanup,
	autoIndexCleanup,
	conflictResolution,
	subscriptions,
	backups,
}, ongoingTasks()...)

// Job is a row of the table.
type Job struct {
	Name  string // as those who ask for states are told
	Place Place
	// Member is the one of the database's record that configures the job. Empty: nothing there does.
	Member string
	// Amend returns the text that Plan gets in the place of that member's, where subscriptions need something of the job. Nil: they do not.
	Amend func(text []byte, subscriptions []state.Subscription) []byte
	// Split is for a kind of which a database has any number of tasks: it returns their configurations in that member, by their names. Nil: there is one, named as the job.
	Split func(text []byte) map[string][]byte
	// Plan reads the text of one, a JSON object; empty and null are no configuration. A Plan without Pass is nothing to do. That of a task is also asked for
	// with empty Options, to list tasks: only the functions in the Plan use them.
	Plan func(o Options, text []byte) (Plan, error)
	// Serve stands in the place of Member, Split and Plan in the row whose tasks are the subscriptions of the database, which are no part of its record.
	Serve func(o Options, def state.Subscription) Plan
	// Etag, if there is one, returns that of the definition in a text, where the cluster's state has one. No pass begins with an outdated one.
	Etag func(text []byte) uint64
	// Key, if there is one, returns what stays the same in a text when its task is renamed.
	Key func(text []byte) uint64
	// Seek returns the position for a point that an operator names, or a *PointError. Nil: the task restarts from the beginning only.
	Seek func(o Options, from string) (position string, err error)

	// What the log says, as constants: of a configuration that Plan refuses, and of a pass that fails.
	Refused, Failed string
}

// definition is the configuration of one work.
type definition struct {
	name         state.TaskName
	text         []byte
	subscription *state.Subscription // in the place of text
	textEtag     uint64              // see Job.Etag
	key          uint64              // see Job.Key
}

// etag returns that of the subscription, backup schedule or ongoing task; 0 for other work.
func (def definition) etag() uint64 {
	if def.subscription == nil {
		return def.textEtag
	}
	return def.subscription.Etag
}

// succeeds tells whether def takes the place of old: by its name, or as a task that was renamed.
func (def definition) succeeds(old definition) bool {
	isRenamed := def.key != 0 && def.key == old.key || def.subscription != nil && old.subscription != nil && def.subscription.ID == old.subscription.ID
	return def.name.Kind == old.name.Kind && (isRenamed || strings.EqualFold(def.name.Name, old.name.Name))
}

// clone returns a definition that keeps no list of all subscriptions alive.
func (def definition) clone() definition {
	if def.text = bytes.Clone(def.text); def.subscription != nil {
		def.subscription = new(*def.subscription)
	}
	return def
}

// definitions yields each work that a record and the subscriptions of a database ask of j.
func (j *Job) definitions(member func(name string) []byte, subscriptions []state.Subscription) iter.Seq[definition] {
	return func(yield func(definition) bool) {
		if j.Serve != nil {
			for i := range subscriptions {
				if !yield(definition{name: subscriptions[i].Task(), subscription: &subscriptions[i]}) {
					return
				}
			}
			return
		}
		var text []byte
		if j.Member != "" {
			text = member(j.Member)
		}
		if j.Amend != nil {
			text = j.Amend(text, subscriptions)
		}
		named := map[string][]byte{j.Name: text}
		if j.Split != nil {
			named = j.Split(text)
		}
		for _, name := range slices.Sorted(maps.Keys(named)) {
			def := definition{name: state.TaskName{Kind: j.Name, Name: name}, text: named[name]}
			if j.Etag != nil {
				def.textEtag = j.Etag(def.text)
			}
			if j.Key != nil {
				def.key = j.Key(def.text)
			}
			if !yield(def) {
				return
			}
		}
	}
}

func (j *Job) plan(o Options, def definition) (Plan, error) {
	if j.Serve != nil {
		return j.Serve(o, *def.subscription), nil
	}
	return j.Plan(o, def.text)
}

// Place says who runs a job, of the nodes that have the database.
type Place string

// The places.
const (
	EachNode Place = "EachNode" // it looks after the copy of the node
	OneNode  Place = "OneNode"  // what it writes is for all copies: a task
)

// Plan is what a configuration asks for.
type Plan struct {
	Every time.Duration // from the start of a pass to that of the next
	// Pass does what is due, and returns of how many things it was. It ends soon after ctx. What it leaves undone, the next does. A task that streams stays in one pass.
	Pass func(ctx context.Context) (done int64, err error)

	// Next, if there is one, says after each pass when to look again, in the place of Every; and Wake begins a pass earlier.
	Next func() time.Duration
	Wake <-chan struct{}

	// Lag, if there is one, tells what a task at a position has yet to do. Any node of the database calls it, beside passes.
	Lag func(position string) (Lag, error)
	// Seek, if there is one, stands in the place of Job.Seek for a task whose next position depends on its definition and on its last.
	Seek func(position, from string) (string, error)
}

// Options says what jobs work with.
type Options struct {
	DB         *database.DB
	DatabaseID string // in the cluster's state
	Cluster    Cluster
	Now        func() time.Time
	Logger     *slog.Logger
	// FirstLive returns the tag of the node that runs tasks while the cluster's version has no claims, as it looks right now.
	FirstLive func() string
	// Keys returns keys that seal progress, for one use, and Random is fit for their nonces. Nil: the database is not encrypted.
	Keys   func() *crypt.Outside
	Random io.Reader

	// Serve is the pass of a subscription: it serves its workers until ctx ends.
	Serve func(ctx context.Context, def state.Subscription, hold *Task) error
	// Backup is the pass of a backup task: it follows its schedule until ctx ends.
	Backup func(ctx context.Context, def state.Backup, hold *Task) error
	// Ongoing is the pass of an ongoing task: it moves data until ctx ends, which it does when def or its connection string changes. After an error it starts again.
	Ongoing func(ctx context.Context, def state.OngoingTask, hold *Task) error
	// OngoingLag is Plan.Lag of such a task. OngoingSeek is Job.Seek, also for Beginning; it gets the position that the task has.
	OngoingLag  func(def state.OngoingTask, position string) (Lag, error)
	OngoingSeek func(def state.OngoingTask, position, from string) (string, error)

	ElectionTimeout      time.Duration // of the cluster
	CleanTombstonesEvery time.Duration // longer than snapshots are held

	// Task is set by the Set, for a job whose place is OneNode.
	Task *Task
}

// Cluster is what jobs need of a *cluster.Cluster.
type Cluster interface {
	Tag() string
	Changed() (*state.State, <-chan struct{})
	HasLeader() (bool, <-chan struct{})
	Barrier(ctx context.Context) error
	Propose(ctx context.Context, p cluster.Proposal) (cluster.Result, error)
}
