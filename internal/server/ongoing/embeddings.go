package ongoing

import (
	"cmp"
	"context"
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/etl/embeddings"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
)

func embeddingsHooks() kindHooks {
	hooks := etlHooks()
	hooks.Check = checkEmbeddings
	return hooks
}

// checkEmbeddings is like checkETL, and also stores a unique identifier in change.Definition. A task
// keeps its identifier if it is renamed.
func checkEmbeddings(bound boundTask, old state.OngoingTask, change *Change) error {
	definition, err := etldef.Parse(bound.def.Definition)
	if err != nil {
		return err
	}
	identifier := cmp.Or(definition.Embeddings.Identifier, EmbeddingsIdentifier(old), etldef.NewIdentifier(bound.def.Name))
	for def, other := range embeddingsTasks(bound.record) {
		if other.Identifier == identifier && def.Key != old.Key && def.Name != bound.def.Name {
			return &etldef.Error{Member: "Identifier", Reason: fmt.Sprintf("task %q already has the identifier %q", def.Name, identifier)}
		}
	}
	properties := parseProperties(bound.def.Definition)
	properties.set("Identifier", identifier)
	bound.def.Definition = state.MustMarshal(properties)
	return checkETL(bound, old, change)
}

// EmbeddingsIdentifier returns the identifier of an embeddings task, or "" for any other task.
func EmbeddingsIdentifier(def state.OngoingTask) string {
	definition, _ := etl.ParseDefinition(def)
	return definition.Embeddings.Identifier
}

// embeddingsTasks yields the valid embeddings tasks of d, which may be nil.
func embeddingsTasks(d *state.Database) iter.Seq2[state.OngoingTask, etldef.Embeddings] {
	return func(yield func(state.OngoingTask, etldef.Embeddings) bool) {
		for _, def := range cmp.Or(d, &state.Database{}).Ongoing {
			if def.Kind != state.EmbeddingsKind {
				continue
			}
			if definition, err := etl.ParseDefinition(def); err == nil && definition.Check() == nil && !yield(def, definition.Embeddings) {
				return
			}
		}
	}
}

// Embeddings returns the generator for the queries of a database.
func (s *Service) Embeddings(database string) embedding.Generator {
	record, ok := s.cluster.State().Database(database)
	if !ok {
		record = &state.Database{}
	}
	return queryEmbeddings{s, record}
}

type queryEmbeddings struct {
	service *Service
	record  *state.Database
}

func (q queryEmbeddings) Version() uint64 { return q.record.Etag }

func (q queryEmbeddings) Tasks() (tasks []embedding.Task) {
	for _, e := range embeddingsTasks(q.record) {
		task := embedding.Task{Identifier: e.Identifier, Collection: e.Collection}
		for _, p := range e.Paths {
			task.Paths = append(task.Paths, p.Path)
		}
		tasks = append(tasks, task)
	}
	return tasks
}

func (q queryEmbeddings) Embed(ctx context.Context, identifier string, texts []string) ([]embedding.Vector, error) {
	for def, e := range embeddingsTasks(q.record) {
		if e.Identifier != identifier {
			continue
		}
		target, node, err := boundTask{service: q.service, record: q.record, def: def}.resolveConnection()
		if err != nil {
			return nil, fault.Errorf(fault.Invalid, "the text of the query could not be embedded: %v", err)
		}
		return q.service.queryVectors.Embed(ctx, embeddings.Query{
			Scope: fmt.Sprint(q.record.ID, " ", q.Version()), Connection: target, Node: node, Chunking: e.QueryChunking, Texts: texts,
		})
	}
	return nil, fault.Errorf(fault.Invalid, "there is no embeddings generation task with the identifier %q", identifier)
}

// Close closes the connections that queries have opened to models.
func (s *Service) Close() { s.queryVectors.Close() }
