package foreign

import "github.com/rookerydb/rookery/internal/base/jsondoc"

// Elastic is the dialect for Elasticsearch and OpenSearch. For a search hit, the document is its
// _source. A value with _index and _id but without _source is rejected. Other values are imported
// unchanged.
func Elastic(c *Converter, v jsondoc.Value, d *Document) error {
	if !isHit(v) {
		if hasKind(v, "_index", jsondoc.String) && hasKind(v, "_id", jsondoc.String) {
			return invalidf("the hit has no _source")
		}
		return Plain(c, v, d)
	}
	source, _ := v.Field("_source")
	c.text = source.AppendJSON(c.text)
	c.Log.Count(Finding{What: "documents taken from _source"})
	if id := stringField(v, "_id"); id != "" && c.usesDialectKey() {
		d.ID = escapeID(id, false)
		// Prefix the ID with the name of the Elasticsearch index, because a file can contain the
		// same _id from several of them.
		if index := stringField(v, "_index"); index != "" {
			d.ID, d.GloballyUniqueID = escapeID(index, true)+"/"+d.ID, true
		}
		c.Log.Count(Finding{What: "IDs built from _index and _id"})
	}
	return nil
}

func isHit(v jsondoc.Value) bool { return hasKind(v, "_source", jsondoc.Object) }

// IsElastic reports whether the first values of a file are search hits.
func IsElastic(sample []jsondoc.Value) bool {
	for _, v := range sample {
		if !isHit(v) || !hasKind(v, "_index", jsondoc.String) || !hasKind(v, "_id", jsondoc.String) {
			return false
		}
	}
	return len(sample) > 0
}

// ParseBulkAction parses the action line that precedes a document in the body of a _bulk request,
// such as {"index":{"_id":"1"}}. verb is the name of its only property, and target is the object
// with _index and _id. verb is empty if v is not an action.
func ParseBulkAction(v jsondoc.Value) (verb string, target jsondoc.Value) {
	if v.Kind() != jsondoc.Object || v.Len() != 1 {
		return "", target
	}
	name, target := v.Entry(0)
	switch verb = name.Str(); verb {
	case "index", "create", "update", "delete":
		if target.Kind() == jsondoc.Object && isBulkTarget(target) {
			return verb, target
		}
	}
	return "", target
}

// isBulkTarget reports whether the object v can be the target of a bulk action. Both _index and _id
// are optional; an object with neither may hold only the other parameters of an action.
func isBulkTarget(v jsondoc.Value) bool {
	if hasKind(v, "_index", jsondoc.String) || hasField(v, "_id") {
		return true
	}
	for i := range v.Len() {
		switch name, _ := v.Entry(i); name.Str() {
		case "_type", "_routing", "routing", "pipeline", "require_alias", "dynamic_templates":
		default:
			return false
		}
	}
	return true
}

// IsBulk reports whether the first values of a file are the body of a _bulk request, in which each
// action but delete is followed by a document.
func IsBulk(sample []jsondoc.Value) bool {
	wantAction := true
	for _, v := range sample {
		verb, _ := ParseBulkAction(v)
		if wantAction != (verb != "") {
			return false
		}
		wantAction = verb == "" || verb == "delete"
	}
	return len(sample) > 1
}

// AppendHit combines the target of a bulk action and the text of its document into a search hit,
// and appends it.
func AppendHit(dst []byte, target jsondoc.Value, source []byte) []byte {
	key, _ := target.Field("_id")
	id, _ := keyText(key)
	dst = jsondoc.AppendString(append(dst, `{"_index":`...), stringField(target, "_index"))
	dst = jsondoc.AppendString(append(dst, `,"_id":`...), id)
	return append(append(append(dst, `,"_source":`...), source...), '}')
}

func hasField(v jsondoc.Value, name string) bool {
	_, ok := v.Field(name)
	return ok
}
