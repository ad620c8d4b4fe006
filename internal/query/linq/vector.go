package linq

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// createVector implements CreateVector, which marks a value for vector search.
func createVector(c call) value { return asVector(c.this()) }

func asVector(v value) value {
	if v.isNull() {
		return value{}
	}
	return v.withOptions(func(o *fieldOptions) { o.vector = true })
}

// isVectorList reports whether v is a list with results of CreateVector or LoadVector.
func (v value) isVectorList() bool {
	if v.kind != list || !v.isComputed() {
		return false
	}
	for _, item := range v.parts.items {
		if !item.isNull() {
			return item.parts != nil && item.parts.field != nil && item.parts.field.vector
		}
	}
	return false
}

// loadVector implements LoadVector(path, task), which may also name another source document and its
// collection.
func loadVector(c call) value {
	stored := embedding.Stored{Path: c.textArg(0), Task: c.textArg(1), SourceID: c.item.id}
	if len(c.args) > 2 {
		if c.arg(2).isNull() {
			return value{}
		}
		stored.SourceID, stored.SourceCollection = c.textArg(2), c.arg(3).text
		if stored.SourceCollection == "" {
			return c.fail(c.off, "LoadVector needs the collection of the source document")
		}
	}
	return asVector(c.parsedValue(entry.LoadVectors(c.mapCtx, stored)))
}

// attachmentStream implements GetContentAsStream, whose result is useful only to CreateVector.
func attachmentStream(c call) value {
	content := attachmentContent(c)
	if content.isNull() {
		return content
	}
	return c.parsedValue(jsondoc.Parse(embedding.AppendJSON(nil, []byte(content.text))))
}

func (c call) parsedValue(doc jsondoc.Doc, err error) value {
	if err == nil {
		return fromJSON(doc.Root())
	}
	if c.err == nil {
		c.err = err
	}
	return value{}
}
