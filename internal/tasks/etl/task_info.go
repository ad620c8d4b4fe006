package etl

import (
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/transform"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// ConsumerPrefix starts the name of each change feed consumer that retains tombstones for an ETL
// transform.
const ConsumerPrefix = "etl/"

// IsKind reports whether kind is a kind of ETL task.
func IsKind(kind string) bool {
	info, _ := state.FindOngoingKind(kind)
	return info.IsEtl
}

// ParseDefinition returns the definition of a task in the cluster state. The task's name, kind and
// connection string take precedence over those in its JSON. It returns the same errors as
// etldef.Parse.
func ParseDefinition(t state.OngoingTask) (etldef.Definition, error) {
	d, err := etldef.Parse(t.Definition)
	kind, _ := state.FindOngoingKind(t.Kind)
	d.Name, d.EtlType, d.ConnectionStringName = t.Name, connection.Type(kind.ConnectionType), t.ConnectionString.Name
	if t.Kind == state.EmbeddingsKind && d.Embeddings.Identifier == "" { // an imported task may have none
		d.Embeddings.Identifier = etldef.NewIdentifier(t.Name)
	}
	return d, err
}

// taskInfo holds the information about a task that every replica needs, whether or not it runs the
// task. It is immutable.
type taskInfo struct {
	// etag is the state.OngoingTask.Etag of the definition: the Raft log index of its last change.
	etag       uint64
	definition etldef.Definition
	sources    []feed.Source // one for each transform
}

// loadTaskInfo returns the taskInfo of a task. It compiles the scripts, which determine what the
// task reads, once for each version of the definition.
func (r *Runner) loadTaskInfo(t state.OngoingTask) (info *taskInfo, err error) {
	r.mu.Lock()
	info = r.taskInfos[t.Key]
	r.mu.Unlock()
	if info != nil && info.etag == t.Etag {
		return info, nil
	}
	info = &taskInfo{etag: t.Etag}
	if info.definition, err = ParseDefinition(t); err != nil {
		return nil, err
	}
	for _, tr := range info.definition.Transforms {
		// fallback for a script that does not compile: retain the tombstones of its collections
		// until it is fixed
		source := feed.Source{Collections: tr.Collections, Deletes: true}
		if transformer, err := transform.Compile(r.options.Scripts, info.definition, tr); err == nil {
			source = transformer.Source()
		}
		info.sources = append(info.sources, source)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.taskInfos[t.Key] = info
	return info, nil
}

// consumerName returns a name that is unique to a transform, even though task and transform names
// may contain slashes.
func consumerName(task, transform string) string {
	return ConsumerPrefix + slashEscaper.Replace(task) + "/" + transform
}

var slashEscaper = strings.NewReplacer("%", "%25", "/", "%2F")

// FeedConsumers returns the consumers that a feed.Follower must track for a task at its saved
// position: one for each transform, including disabled transforms.
func (r *Runner) FeedConsumers(t state.OngoingTask, position string) []feed.Task {
	info, err := r.loadTaskInfo(t)
	if err != nil {
		return nil // Run reports the error, and sends nothing
	}
	progress := ParseProgress(position)
	tasks := make([]feed.Task, len(info.sources))
	for i, tr := range info.definition.Transforms {
		tasks[i] = feed.Task{Name: consumerName(t.Name, tr.Name), Source: info.sources[i], Position: progress.Lookup(tr.Name).Position}
	}
	return tasks
}
