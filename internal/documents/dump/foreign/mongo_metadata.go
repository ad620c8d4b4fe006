package foreign

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

const skippedIndexRemedy = "queries create their own indexes, but unique and TTL indexes need a replacement"

// IsMongoMetadata reports whether v is the content of a file that mongodump writes beside the BSON
// files: a collection's NAME.metadata.json, or prelude.json.
func IsMongoMetadata(v jsondoc.Value) bool {
	if v.Len() == 2 && hasKind(v, "ServerVersion", jsondoc.String) && hasKind(v, "ToolVersion", jsondoc.String) {
		return true
	}
	if !HasOnlyMongoMetadataFields(v) || !hasKind(v, "indexes", jsondoc.Array) {
		return false
	}
	indexes, _ := v.Field("indexes")
	for index := range indexes.Items() {
		if !hasField(index, "v") || !hasKind(index, "key", jsondoc.Object) {
			return false
		}
	}
	return indexes.Len() > 0 || hasField(v, "collectionName") || hasKind(v, "options", jsondoc.Object)
}

// HasOnlyMongoMetadataFields reports whether v has indexes or options, and no field that a
// collection's metadata cannot have.
func HasOnlyMongoMetadataFields(v jsondoc.Value) bool {
	for name := range v.Fields() {
		switch name {
		case "options", "indexes", "uuid", "collectionName", "type":
		default:
			return false
		}
	}
	return hasField(v, "indexes") || hasField(v, "options")
}

// LogMongoMetadata logs the parts of a collection's metadata that an import leaves out. It reports
// whether the collection holds ordinary documents.
func LogMongoMetadata(log *Log, collection string, metadata jsondoc.Value) bool {
	options, _ := metadata.Field("options")
	switch {
	case strings.HasPrefix(collection, "system."):
		LogMongoSystemCollection(log, collection)
		return false
	case hasField(options, "timeseries"):
		log.Omit(Finding{What: "time series collections skipped", Remedy: "export them with mongoexport"}, collection)
		return false
	case hasField(options, "viewOn"):
		log.Omit(Finding{What: "views skipped", Remedy: "write them as queries or indexes"}, collection)
		return false
	case hasField(options, "validator"):
		log.Omit(Finding{What: "validators skipped", Remedy: "define a schema for the collection"}, collection)
	}
	indexes, _ := metadata.Field("indexes")
	for index := range indexes.Items() {
		if name := stringField(index, "name"); name != "_id_" {
			log.Omit(Finding{
				What:   "MongoDB indexes skipped",
				Remedy: skippedIndexRemedy,
			}, collection+"."+name)
		}
	}
	return true
}

// LogMongoSystemCollection logs that one of MongoDB's own collections is left out, unless it holds
// only the server's version.
func LogMongoSystemCollection(log *Log, collection string) {
	if collection != "system.version" {
		log.Omit(Finding{What: "system collections skipped", Remedy: "export any that you need with mongoexport"}, collection)
	}
}
