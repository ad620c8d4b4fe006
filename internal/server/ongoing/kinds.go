package ongoing

import (
	"context"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// hooksForKind returns the hooks of a kind of ongoing task. All hooks are nil for an unknown kind.
func hooksForKind(kind string) kindHooks {
	switch kind {
	case state.RavenEtlKind, state.SQLEtlKind, state.OlapEtlKind, state.ElasticSearchEtlKind, state.QueueEtlKind:
		return etlHooks()

	case state.EmbeddingsKind:
		return embeddingsHooks()
	case state.QueueSinkKind:
		return queueSinkHooks()

	case state.ReplicationKind:
		return externalReplicationHooks()

	case state.HubKind:
		return hubHooks()

	case state.SinkKind:
		return sinkHooks()
	}
	return kindHooks{}
}

// kindHooks holds the behavior that is specific to one kind of ongoing task. Each function may be
// nil. A position is the progress that a task has saved, as a string in a format that its kind
// defines.
type kindHooks struct {
	// Check validates a definition that is being put, without connecting. bound.def is the task as
	// it will be stored, but without its sealed secrets; it has a Key only if it replaces old. The
	// masks in change.Secrets have been replaced already. Check may modify change.Definition and
	// change.Secrets.
	Check func(bound boundTask, old state.OngoingTask, change *Change) error
	// Run transfers data until ctx ends. After an error it is called again. The caller redacts
	// secrets from the error. If Run is nil, the task has no work of its own.
	Run func(ctx context.Context, bound boundTask, handle *job.Task) error
	// Lag returns the work that remains for a task at position, according to this node's replica.
	Lag func(bound boundTask, position string) (job.Lag, error)
	// Position formats a position for display. If it is nil, no position is shown.
	Position func(bound boundTask, position string) string
	// Seek returns the position for a starting point such as job.Beginning, or a
	// *job.StartingPointError. If Seek is nil, the task can only restart from the beginning, with
	// an empty position.
	Seek func(bound boundTask, position, from string) (string, error)
	// Details corrects and extends the details that are reported for every kind of task. It never
	// blocks.
	Details func(bound boundTask, status job.TaskStatus, details *Details)
	// AddProperties adds or replaces properties in the response of GET /task.
	AddProperties func(bound boundTask, status job.TaskStatus, properties map[string]any)
	// Test tests a connection string for this kind of task. If it is set, it is used instead of the
	// Check method of the connection string's driver.
	Test func(ctx context.Context, s *Service, d *state.Database, target connection.String, node connection.Node) load.Report
}

// boundTask is the definition of an ongoing task, bound to its database record and to this node's
// replica.
type boundTask struct {
	service *Service
	replica *Replica // nil if the replica is not open; never nil in Run, Lag and Seek
	record  *state.Database
	def     state.OngoingTask
}

// resolveConnection returns the task's connection string with its secrets, and the resources of the
// node that it may use. It does not connect. The resources require TLS for an encrypted database,
// unless the task sets AllowEtlOnNonEncryptedChannel.
func (bound boundTask) resolveConnection() (connection.String, connection.Node, error) {
	target, err := bound.service.Connection(bound.record, bound.def.ConnectionString)
	if err != nil {
		return target, connection.Node{}, err
	}
	resources := bound.service.nodeResources(bound.record, target)
	resources.RequireTLS = resources.RequireTLS && string(parseProperties(bound.def.Definition)["AllowEtlOnNonEncryptedChannel"]) != "true"
	return target, resources, nil
}
