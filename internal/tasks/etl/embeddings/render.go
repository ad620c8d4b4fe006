package embeddings

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/jsonerror"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/tasks/etl/chunking"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// A document is the desired state of the embeddings of one source document. Without chunks, the
// embeddings are deleted.
type document struct {
	position int // in load.Batch.Changes
	id       string
	chunks   []chunk
}

type chunk struct {
	path, text string
	name       string // of the attachment that holds the vector
	options    *chunking.Options
}

func (d *destination) newChunk(path, text string, options *chunking.Options) chunk {
	return chunk{path: path, text: text, name: d.vectorName(d.quantization, text), options: options}
}

type rendered []document

func (r rendered) Steps() (steps []load.Step) {
	for _, doc := range r {
		if len(doc.chunks) == 0 {
			steps = append(steps, load.Step{Action: "DELETE", Target: doc.id})
		}
		for _, c := range doc.chunks {
			steps = append(steps, load.Step{Action: "embed", Target: c.path, Text: c.text})
		}
	}
	return steps
}

func (d *destination) Render(b *load.Batch) (load.Rendered, error) {
	var documents rendered
	var refused load.RefusedError
	for i, change := range b.Changes {
		doc := document{position: i, id: embedding.DocumentID(d.task.Identifier, change.ID)}
		for _, row := range change.Rows {
			if err := d.addRow(&doc, row.Body.Root()); err != nil {
				addRefusal(&refused, i, err)
			}
		}
		documents = append(documents, doc)
	}
	if refused.Err != nil {
		return nil, &refused
	}
	return documents, nil
}

func addRefusal(refused *load.RefusedError, position int, err error) {
	if refused.Err == nil {
		refused.Err, refused.Changes = err, map[int]error{}
	}
	refused.Changes[position] = err
}

// addRow adds the chunks of a row, which is the source document if the task has paths, and otherwise
// the argument of embeddings.generate.
func (d *destination) addRow(doc *document, row jsondoc.Value) (err error) {
	for _, p := range d.task.Paths {
		fieldpath.Parse(p.Path).Walk(row, func(value jsondoc.Value) bool {
			err = cmp.Or(err, d.addText(doc, p.Path, value, p.ChunkingOptions))
			return err == nil
		})
	}
	if len(d.task.Paths) > 0 {
		return err
	}
	for name, value := range row.Fields() {
		if strings.HasPrefix(name, "@") {
			return fmt.Errorf("the name %.40q in embeddings.generate() must not start with @", name)
		}
		err = cmp.Or(err, d.addScriptValue(doc, name, value, d.task.Transformation.ChunkingOptions))
	}
	return err
}

// addScriptValue is like addText, but unwraps arrays and the results of functions such as text.split.
func (d *destination) addScriptValue(doc *document, path string, value jsondoc.Value, options chunking.Options) (err error) {
	if value.Kind() == jsondoc.Array {
		for item := range value.Items() {
			err = cmp.Or(err, d.addScriptValue(doc, path, item, options))
		}
		return err
	}
	own, ok := value.Field("$chunking")
	if !ok {
		return d.addText(doc, path, value, options)
	}
	options.OverlapTokens = 0
	if err := json.Unmarshal(own.Raw(), &options); err != nil {
		return fmt.Errorf("%s: %s", path, jsonerror.Describe(err))
	}
	if err := options.Check(); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	text, _ := value.Field("$text")
	return d.addScriptValue(doc, path, text, options)
}

// addText adds the chunks of a string. Any other value, except null, is embedded as JSON.
func (d *destination) addText(doc *document, path string, value jsondoc.Value, options chunking.Options) error {
	text := value.Str()
	if value.Kind() != jsondoc.String && !value.IsNull() {
		text = string(value.Raw())
	}
	for text := range options.Split(text) {
		if len(doc.chunks) == documentChunksMax {
			return fmt.Errorf("the document has more than %d chunks: raise MaxTokensPerChunk, or split the document", documentChunksMax)
		}
		doc.chunks = append(doc.chunks, d.newChunk(path, text, &options))
	}
	return nil
}

// body returns the JSON of a document in the layout of package embedding.
func (d *destination) body(doc *document) (jsondoc.Doc, error) {
	paths := map[string]any{embedding.QuantizationProperty: d.quantization.String()}
	for _, c := range doc.chunks {
		if names, _ := paths[c.path].([]string); !slices.Contains(names, c.name) {
			paths[c.path] = append(names, c.name)
		}
	}
	text, _ := json.Marshal(map[string]any{ // cannot fail for these types
		d.task.Identifier: paths,
		"@metadata":       map[string]string{"@collection": embedding.CollectionPrefix + d.task.Collection},
	})
	return jsondoc.Parse(text)
}
