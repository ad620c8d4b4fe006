package etl

import (
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/definition"
	"github.com/rookerydb/rookery/internal/tasks/etl/transform"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// ConsumerPrefix stands before the names of tasks and transforms among those for whom tombstones stay.
const ConsumerPrefix = "etl/"

const kindSuffix = "Etl"

// IsKind tells whether a kind of task is ETL.
func IsKind(kind string) bool { return strings.HasSuffix(kind, kindSuffix) }

// DefinitionOf returns the definition of a task as the cluster has it. Errors are those of definition.Parse.
func DefinitionOf(t state.OngoingTask) (definition.Definition, error) {
	d, err := definition.Parse(t.Definition)
	d.Name, d.EtlType, d.ConnectionStringName = t.Name, connection.Type(strings.TrimSuffix(t.Kind, kindSuffix)), t.ConnectionString.Name
	return d, err
}

// outline is what each replica knows of a task, whoever runs it. It does not change.
type outline struct {
	etag       uint64
	definition definition.Definition
	sources    []feed.Source // of each transform
}

// outlineOf compiles the scripts of a task once for each of its changes, as they decide what is read.
func (r *Runner) outlineOf(t state.OngoingTask) (o *outline, err error) {
	r.mu.Lock()
	o = r.outlines[t.Key]
	r.mu.Unlock()
	if o != nil && o.etag == t.Etag {
		return o, nil
	}
	o = &outline{etag: t.Etag}
	if o.definition, err = DefinitionOf(t); err != nil {
		return nil, err
	}
	for _, each := range o.definition.Transforms {
		source := feed.Source{Collections: each.Collections, Deletes: true} // of a script that the pass refuses: its deletes stay until that is mended
		if transformer, err := transform.Compile(r.o.Scripts, o.definition, each); err == nil {
			source = transformer.Source()
		}
		o.sources = append(o.sources, source)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.outlines[t.Key] = o
	return o, nil
}

// consumerName is another for each transform, although both names may have slashes.
func consumerName(task, transform string) string {
	return ConsumerPrefix + withoutSlashes.Replace(task) + "/" + transform
}

var withoutSlashes = strings.NewReplacer("%", "%25", "/", "%2F")

// Followed returns what a feed.Follower is to follow of a task at its saved position: each transform, also a disabled one.
func (r *Runner) Followed(t state.OngoingTask, position string) []feed.Task {
	o, err := r.outlineOf(t)
	if err != nil {
		return nil // the pass reports it, and sends nothing
	}
	progress := ReadProgress(position)
	tasks := make([]feed.Task, len(o.sources))
	for i, each := range o.definition.Transforms {
		tasks[i] = feed.Task{Name: consumerName(t.Name, each.Name), Source: o.sources[i], Position: progress.Of(each.Name).Position}
	}
	return tasks
}
