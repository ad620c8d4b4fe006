package etl

import (
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/transform"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// ConsumerPrefix is the prefix of the change feed consumers that retain tombstones for ETL
// transforms.
const ConsumerPrefix = "etl/"

const kindSuffix = "Etl"

// IsKind reports whether kind is a kind of ETL task.
func IsKind(kind string) bool { return strings.HasSuffix(kind, kindSuffix) }

// ParseDefinition returns the definition of a task in the cluster state. It returns the same errors
// as etldef.Parse.
func DefinitionOf(t state.OngoingTask) (etldef.Definition, error) {
	d, err := etldef.Parse(t.Definition)
	d.Name, d.EtlType, d.ConnectionStringName = t.Name, connection.Type(strings.TrimSuffix(t.Kind, kindSuffix)), t.ConnectionString.Name
	return d, err
}

// taskInfo holds the information about a task that every replica needs, whether or not it runs the
// task. It is immutable.
type taskInfo struct {
	etag       uint64
	definition etldef.Definition
	sources    []feed.Source // one for each transform
}

// loadTaskInfo returns the taskInfo of a task. It compiles the scripts, which determine what the
// task reads, once for each version of the definition.
func (r *Runner) taskInfoOf(t state.OngoingTask) (o *taskInfo, err error) {
	r.mu.Lock()
	o = r.taskInfos[t.Key]
	r.mu.Unlock()
	if o != nil && o.etag == t.Etag {
		return o, nil
	}
	o = &taskInfo{etag: t.Etag}
	if o.definition, err = DefinitionOf(t); err != nil {
		return nil, err
	}
	for _, tr := range o.definition.Transforms {
		// fallback for a script that does not compile: retain its deletes until it is fixed
		source := feed.Source{Collections: tr.Collections, Deletes: true}
		if transformer, err := transform.Compile(r.o.Scripts, o.definition, tr); err == nil {
			source = transformer.Source()
		}
		o.sources = append(o.sources, source)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.taskInfos[t.Key] = o
	return o, nil
}

// consumerName returns a name that is unique to a transform, even though task and transform names
// may contain slashes.
func consumerName(task, transform string) string {
	return ConsumerPrefix + slashEscaper.Replace(task) + "/" + transform
}

var slashEscaper = strings.NewReplacer("%", "%25", "/", "%2F")

// FeedConsumers returns the consumers that a feed.Follower must track for a task at its saved
// position: one for each transform, including disabled transforms.
func (r *Runner) Followed(t state.OngoingTask, position string) []feed.Task {
	o, err := r.taskInfoOf(t)
	if err != nil {
		return nil // Run reports the error, and sends nothing
	}
	progress := ReadProgress(position)
	tasks := make([]feed.Task, len(o.sources))
	for i, tr := range o.definition.Transforms {
		tasks[i] = feed.Task{Name: consumerName(t.Name, tr.Name), Source: o.sources[i], Position: progress.Of(tr.Name).Position}
	}
	return tasks
}
