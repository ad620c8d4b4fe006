package embedding

import (
	"context"
	"crypto/sha256"
	"encoding/hex"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// An embeddings task stores one document for each source document, with an attachment for each
// vector:
//
//	{"<task>": {"@quantization": "Single", "<path>": ["<attachment name>", ...]}}

// CollectionPrefix precedes the name of the source collection in the collection of such documents.
const CollectionPrefix = docpolicy.EmbeddingsCollectionPrefix

// DocumentID returns the ID of the document that holds a task's vectors for a source document. If
// that ID would be too long, a hash replaces the source's ID.
func DocumentID(task, sourceID string) string {
	prefix, folded := "embeddings/"+task+"/", docstore.FoldCase(sourceID)
	if len(prefix)+len(folded) > docstore.IDBytesMax {
		hash := sha256.Sum256(folded)
		return prefix + hex.EncodeToString(hash[:])
	}
	return prefix + string(folded)
}

// Stored identifies the vectors that a task has generated for one path of a document.
type Stored struct {
	Task, Path       string
	SourceID         string
	SourceCollection string
}

// DocumentReader reads the documents of an embeddings task.
type DocumentReader struct {
	Document   func(id, collection string) (jsondoc.Value, bool, error)
	Attachment func(id, name string) ([]byte, bool, error)
}

// Load returns the vectors as a value for Options.Parse and TaskOf. The value holds no vectors if
// the task has not generated any yet.
func (s Stored) Load(r DocumentReader) (jsondoc.Doc, error) {
	task := unicode15.ToLower(s.Task)
	id := DocumentID(task, s.SourceID)
	root, _, err := r.Document(id, CollectionPrefix+s.SourceCollection)
	if err != nil {
		return nil, err
	}
	paths, _ := root.Field(task)
	quantization, _ := paths.Field(QuantizationProperty)
	names, _ := paths.Field(s.Path)

	text := jsondoc.AppendString([]byte(`{"`+taskProperty+`":`), task)
	text = jsondoc.AppendString(append(text, `,"`+QuantizationProperty+`":`...), quantization.Str())
	text = append(text, `,"`+vectorProperty+`":[null`...)
	for name := range names.Items() {
		data, ok, err := r.Attachment(id, name.Str())
		if err != nil {
			return nil, err
		}
		if ok {
			text = AppendJSON(append(text, ','), data)
		}
	}
	return jsondoc.Parse(append(text, "]}"...))
}

// TaskOf returns the identifier of the task if value comes from Stored.Load, and otherwise "".
func TaskOf(value jsondoc.Value) string {
	if value.Kind() == jsondoc.Array && value.Len() > 0 {
		return TaskOf(value.At(0))
	}
	task, _ := value.Field(taskProperty)
	return task.Str()
}

// Task describes an embeddings task to the query planner.
type Task struct {
	Identifier string
	Collection string
	Paths      []string // nil if a script chooses the names
}

// A Generator turns the text of queries into vectors, using the embeddings tasks of one database.
type Generator interface {
	Tasks() []Task
	// Version changes whenever a task or its connection string may have changed.
	Version() uint64
	// Embed returns a vector of type Single for each chunk of the texts. The caller must not modify
	// the vectors.
	Embed(ctx context.Context, task string, texts []string) ([]Vector, error)
}
