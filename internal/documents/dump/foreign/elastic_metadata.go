package foreign

import (
	"encoding/json"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// ParseElasticMetadata reports whether text is the line that elasticdump writes for a type other
// than data, and returns its definitions by the name of their index or template. Mappings are
// written as an object, and the other types as a string that holds an object.
func ParseElasticMetadata(text []byte) (jsondoc.Value, bool) {
	isDefinition := isElasticMapping
	var unquoted string
	if len(text) > 0 && text[0] == '"' && json.Unmarshal(text, &unquoted) == nil {
		text = []byte(unquoted)
		isDefinition = isElasticConfiguration
	}
	doc, err := jsondoc.Parse(text)
	if err != nil || doc.Root().Kind() != jsondoc.Object {
		return jsondoc.Value{}, false
	}
	for _, definition := range doc.Root().Fields() {
		if !isDefinition(definition) {
			return jsondoc.Value{}, false
		}
	}
	return doc.Root(), doc.Root().Len() > 0
}

func isElasticConfiguration(v jsondoc.Value) bool {
	return hasKind(v, "settings", jsondoc.Object) || hasKind(v, "aliases", jsondoc.Object)
}

// isElasticMapping also checks the fields of the mapping, because v may be part of a document.
func isElasticMapping(v jsondoc.Value) bool {
	if v.Len() != 1 || !hasKind(v, "mappings", jsondoc.Object) {
		return false
	}
	mappings, _ := v.Field("mappings")
	properties, _ := mappings.Field("properties")
	for _, field := range properties.Fields() {
		if !hasKind(field, "type", jsondoc.String) && !hasKind(field, "properties", jsondoc.Object) {
			return false
		}
	}
	return mappings.Len() == 0 || properties.Kind() == jsondoc.Object
}

// LogElasticMetadata logs the result of ParseElasticMetadata. Empty definitions are not omissions.
func LogElasticMetadata(log *Log, definitions jsondoc.Value) {
	log.Add(Finding{What: "the file is metadata of elasticdump; the documents are in the file of the type data"})
	for name, definition := range definitions.Fields() {
		for _, part := range []string{"mappings", "settings", "aliases", "index_patterns"} {
			if value, _ := definition.Field(part); value.Len() > 0 {
				log.Omit(Finding{"Elasticsearch " + part + " skipped", "define an index where you need analyzers"}, name)
			}
		}
	}
}
