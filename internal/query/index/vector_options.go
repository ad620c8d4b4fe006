package index

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/embedding"
)

// VectorOptions specifies how a vector field is indexed, using the names that clients send.
type VectorOptions struct {
	SourceEmbeddingType      string `json:",omitempty"` // Single, Int8, Binary
	DestinationEmbeddingType string `json:",omitempty"`
	Dimensions               int    `json:",omitempty"`
	// The parameters of a graph index are stored for clients, and have no effect.
	NumberOfEdges                 int `json:",omitempty"`
	NumberOfCandidatesForIndexing int `json:",omitempty"`
}

// embeddingOptions validates and converts the options. If they are invalid, reason describes the
// problem.
func (v *VectorOptions) embeddingOptions() (o embedding.Options, reason string) {
	source, isKnownSource := embedding.ParseType(v.SourceEmbeddingType)
	destination, isKnownDestination := embedding.ParseType(v.DestinationEmbeddingType)
	switch {
	case strings.EqualFold(v.SourceEmbeddingType, "Text"):
		reason = "this server has no built-in embedding model: add an embeddings generation task, and use LoadVector"
	case !isKnownSource || !isKnownDestination:
		reason = "SourceEmbeddingType and DestinationEmbeddingType can be Single, Int8 or Binary"
	case source > embedding.Single && cmp.Or(destination, source) != source:
		reason = fmt.Sprintf("%s vectors are already quantized, so DestinationEmbeddingType must be %[1]s", source)
	case v.Dimensions < 0 || v.Dimensions > embedding.DimensionsMax:
		reason = fmt.Sprintf("Dimensions is %d; it can be 1 to %d", v.Dimensions, embedding.DimensionsMax)
	}
	return embedding.Options{Source: max(source, embedding.Single), Destination: destination, Dimensions: v.Dimensions}, reason
}

// createsVectors reports whether the maps may produce vectors.
func (d *Definition) createsVectors() bool {
	return d.mentions("CreateVector", "createVector", "LoadVector", "loadVector")
}

// resolveVectorOptions adds the options of vector fields. Without vectors in the maps they are not
// validated, because earlier releases accepted any.
func (p *program) resolveVectorOptions(d *Definition) error {
	if !d.createsVectors() {
		return nil
	}
	for name, f := range d.Fields {
		if f.Vector == nil {
			continue
		}
		options, reason := p.options[name], ""
		if options.Vector, reason = f.Vector.embeddingOptions(); reason != "" {
			return &DefinitionError{Name: d.Name, Reason: "field " + name + ": " + reason}
		}
		p.options[name] = options
	}
	return nil
}

// checkVectorSettings validates the settings of vector searches in the definition.
func (d *Definition) checkVectorSettings() error {
	for key, value := range d.Configuration {
		if want := new(embedding.SearchOptions).Set(key, value); want != "" && d.createsVectors() {
			return &DefinitionError{Name: d.Name, Reason: fmt.Sprintf("%s is %q, not %s", key, value, want)}
		}
	}
	return nil
}

// VectorSearchOptions returns the defaults for vector searches in the index.
func (sn *Snapshot) VectorSearchOptions() embedding.SearchOptions {
	options := sn.index.set.opts.Defaults.VectorSearch
	if d := sn.index.spec.Load().static; d != nil {
		for key, value := range d.Configuration {
			options.Set(key, value) // Set.Check has validated the value
		}
	}
	return options
}

// AutoVector describes a vector field of an auto-index.
type AutoVector struct {
	Function string // the RQL function around the path, such as "embedding.f32_i8"; "" for none
	Task     string // for text, the identifier of the embeddings task
}

// autoVectorTypes has the source and destination types for each AutoVector.Function.
var autoVectorTypes = map[string]embedding.Options{
	"":                  {Source: embedding.Single, Destination: embedding.Single},
	"embedding.f32_i8":  {Source: embedding.Single, Destination: embedding.Int8},
	"embedding.f32_i1":  {Source: embedding.Single, Destination: embedding.Binary},
	"embedding.i8":      {Source: embedding.Int8, Destination: embedding.Int8},
	"embedding.i1":      {Source: embedding.Binary, Destination: embedding.Binary},
	"embedding.text":    {},
	"embedding.text_i8": {Destination: embedding.Int8},
	"embedding.text_i1": {Destination: embedding.Binary},
}

func (v AutoVector) fieldName(path string) string {
	if v.Task != "" {
		path += "|ai.task('" + v.Task + "')"
	}
	if v.Function != "" {
		path = v.Function + "(" + path + ")"
	}
	return "vector.search(" + path + ")"
}

// autoVectorJSON is a vector field of an auto-index in the database record. Function is our own
// property, from which the types are derived.
type autoVectorJSON struct {
	VectorOptions
	Function                           string
	SourceFieldName                    string
	EmbeddingsGenerationTaskIdentifier string `json:",omitempty"`
}

func newAutoVectorJSON(f RequiredField) *autoVectorJSON {
	v := &autoVectorJSON{Function: f.Vector.Function, SourceFieldName: f.Path, EmbeddingsGenerationTaskIdentifier: f.Vector.Task}
	v.SourceEmbeddingType = cmp.Or(autoVectorTypes[v.Function].Source.String(), "Text")
	v.DestinationEmbeddingType = max(autoVectorTypes[v.Function].Destination, embedding.Single).String()
	return v
}

// sameVectors reports whether two canonical requirements have the same vector fields. Only then can
// one auto-index serve both. Otherwise a document with an invalid vector would be missing from
// unrelated queries, and each of their new fields would rebuild the vectors.
func (r Requirements) sameVectors(other Requirements) bool {
	lacksVector := func(a, b Requirements) bool {
		return slices.ContainsFunc(b.Fields, func(f RequiredField) bool { return f.Kind == Vector && !a.has(f) })
	}
	return !lacksVector(r, other) && !lacksVector(other, r)
}
