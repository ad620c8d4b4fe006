package etldef

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsonerror"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/chunking"
)

// embeddingsEtlType is the EtlType that clients send for a task with an AI connection string.
const embeddingsEtlType = "EmbeddingsGeneration"

// Embeddings holds the properties of an embeddings task. It has either Paths or a script.
type Embeddings struct {
	Identifier     string // names the task in queries, indexes and the IDs of its documents
	Collection     string
	Quantization   string
	QueryChunking  chunking.Options `json:"ChunkingOptionsForQuerying"`
	Paths          []EmbeddingsPath `json:"EmbeddingsPathConfigurations"`
	Transformation struct {
		Script          string
		ChunkingOptions chunking.Options // for the values that the script does not split
	} `json:"EmbeddingsTransformation"`
}

// EmbeddingsPath is a field whose text is embedded.
type EmbeddingsPath struct {
	Path            string
	ChunkingOptions chunking.Options
}

var identifierWord = regexp.MustCompile(`[a-z0-9]+`)

// NewIdentifier derives the identifier of an embeddings task from its name.
func NewIdentifier(name string) string {
	return strings.Join(identifierWord.FindAllString(unicode15.ToLower(name), -1), "-")
}

// parseEmbeddings reads the properties of an embeddings task, and derives its only transform.
func (d *Definition) parseEmbeddings(text []byte) error {
	e := &d.Embeddings
	if err := json.Unmarshal(text, e); err != nil {
		return invalidf("", "%s", jsonerror.Describe(err))
	}
	transform := Transform{Name: "embeddings-from-paths", Collections: []string{e.Collection}}
	if strings.TrimSpace(e.Transformation.Script) != "" {
		transform.Name = "embeddings-transform-script"
		transform.Script = e.Transformation.Script
	}
	d.EtlType = connection.AI
	d.Transforms = []Transform{transform}
	return nil
}

func (e *Embeddings) check() error {
	_, isKnownType := embedding.ParseType(e.Quantization)
	switch {
	case e.Identifier == "" || e.Identifier != NewIdentifier(e.Identifier) || len(e.Identifier) > TransformNameBytesMax:
		return invalidf("Identifier", "use up to %d lowercase letters and digits, with single hyphens between them", TransformNameBytesMax)
	case strings.HasPrefix(e.Collection, "@") && e.Collection != docrow.EmptyCollection:
		return invalidf("Collection", "name a collection of your own")
	case !isKnownType:
		return invalidf("Quantization", "use Single, Int8 or Binary")
	case (len(e.Paths) == 0) == (strings.TrimSpace(e.Transformation.Script) == ""):
		return invalidf("", "give either EmbeddingsPathConfigurations or EmbeddingsTransformation")
	}
	err := cmp.Or(
		checkName("Collection", e.Collection),
		checkNames("EmbeddingsPathConfigurations[%d].Path", e.Paths, TargetsMax, func(p EmbeddingsPath) string { return p.Path }),
		checkChunking("ChunkingOptionsForQuerying", e.QueryChunking),
		checkChunking("EmbeddingsTransformation.ChunkingOptions", e.Transformation.ChunkingOptions),
	)
	for i, p := range e.Paths {
		property := fmt.Sprintf("EmbeddingsPathConfigurations[%d]", i)
		if strings.HasPrefix(p.Path, "@") {
			return invalidf(property+".Path", "a path cannot start with @: use a script to embed metadata")
		}
		err = cmp.Or(err, checkChunking(property+".ChunkingOptions", p.ChunkingOptions))
	}
	return err
}

func checkChunking(property string, o chunking.Options) error {
	if err := o.Check(); err != nil {
		return invalidf(property, "%v", err)
	}
	return nil
}
