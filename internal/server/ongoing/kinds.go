package ongoing

import (
	"context"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// kindOf is the table of the kinds of ongoing tasks.
func kindOf(kind string) ongoingKind {
	switch kind {
	case state.RavenEtlKind, state.SQLEtlKind, state.OlapEtlKind, state.ElasticSearchEtlKind, state.QueueEtlKind:
		return etlKind()

	case state.QueueSinkKind:
		return queueSinkKind()

	case state.ReplicationKind:
		return externalKind()

	case state.HubKind:
		return hubKind()

	case state.SinkKind:
		return sinkKind()
	}
	return ongoingKind{}
}

// ongoingKind is what a kind of ongoing task does in its own way. Each function may be nil.
type ongoingKind struct {
	// Check refuses a definition that is put, without connecting. o.def is the task as it will be, with a Key only if it replaces old, and without its sealed secrets.
	// Check may change Definition and Secrets of the change, whose masks are replaced already.
	Check func(o boundTask, old state.OngoingTask, change *Change) error
	// Run moves data until ctx ends. After an error it is called again. Its error is redacted. Nil: there is nothing to do.
	Run func(ctx context.Context, o boundTask, hold *job.Task) error
	// Lag tells what a task at a position has yet to do, by this node's replica.
	Lag func(o boundTask, position string) (job.Lag, error)
	// Position returns one as operators read it. Nil: none is shown.
	Position func(o boundTask, position string) string
	// Seek returns the position for job.Beginning or another point, or a *job.PointError. Nil: the task restarts only from the beginning, with an empty position.
	Seek func(o boundTask, position, from string) (string, error)
	// Details corrects and adds to what is told of each task. It never waits.
	Details func(o boundTask, status job.TaskStatus, details *Details)
	// Members adds to what GET /task tells, or replaces some of it.
	Members func(o boundTask, status job.TaskStatus, members map[string]any)
	// Test tries a connection string for this kind of task, in the place of its driver's Check.
	Test func(ctx context.Context, s *Service, d *state.Database, to connection.String, node connection.Node) load.Report
}

// boundTask is an ongoing task on this node.
type boundTask struct {
	s       *Service
	replica *Replica // nil without an open replica, but never for Run, Lag and Seek
	d       *state.Database
	def     state.OngoingTask
}

// connect returns the task's connection string with its secrets, and what it may use of the node. It makes no connection.
func (o boundTask) connect() (connection.String, connection.Node, error) {
	to, err := o.s.Connection(o.d, o.def.ConnectionString)
	if err != nil {
		return to, connection.Node{}, err
	}
	node := o.s.nodeFor(o.d, to)
	node.RequireTLS = node.RequireTLS && string(membersOf(o.def.Definition)["AllowEtlOnNonEncryptedChannel"]) != "true"
	return to, node, nil
}
