package docapi

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/expiry"
)

// The kinds of hints about a put.
const (
	missingCollectionHint = "MissingCollection"
	disabledFeatureHint   = "DisabledFeature"
)

// scheduleFeatures lists the metadata that has an effect only while a feature is enabled.
var scheduleFeatures = [...]struct {
	metadata, feature string
	property          string // of the database record
	schedule          docstore.Schedule
}{
	{"@expires", "expiration", "Expiration", docstore.Expiration},
	{"@refresh", "refresh", "Refresh", docstore.Refresh},
	{"@archive-at", "data archival", state.DataArchivalProperty, docstore.Archival},
}

// withCollection returns doc with the given collection in its metadata. It fails if the metadata names
// another one.
func withCollection(doc jsondoc.Doc, collection string) (jsondoc.Doc, error) {
	if collection == "" {
		return nil, &web.InvalidError{What: "parameter collection", Want: "the name of a collection"}
	}
	metadata, hasMetadata := doc.Root().Field("@metadata")
	if doc.Root().Kind() != jsondoc.Object || hasMetadata && metadata.Kind() != jsondoc.Object {
		return nil, fault.Errorf(fault.Invalid, "the document and its @metadata must be JSON objects")
	}
	named, ok := metadata.Field("@collection")
	switch {
	case !ok || named.IsNull() || string(named.Raw()) == `""`:
		return jsondoc.Set(doc, []string{"@metadata", "@collection"}, jsondoc.AppendString(nil, collection))
	case !bytes.Equal(docstore.FoldCase(named.Str()), docstore.FoldCase(collection)):
		return nil, fault.Errorf(fault.Invalid, "the parameter collection is %q, but @metadata.@collection is %s: omit one",
			web.Truncate(collection), web.Truncate(string(named.Raw())))
	}
	return doc, nil
}

// putHints returns the hints about a successful put. It reads the database only for a document without
// a collection, and the database record only for one with a scheduled time.
func (h *handler) putHints(r *web.Request, put *database.Put) (hints []schema.Hint) {
	metadata, _ := put.In.Data.Root().Field("@metadata")
	if named, _ := metadata.Field("@collection"); named.Kind() != jsondoc.String {
		hints = collectionHints(r, put.Out.ID)
	}
	for _, f := range &scheduleFeatures {
		if at, ok := metadata.Field(f.metadata); !ok || at.IsNull() {
			continue
		}
		record, ok := h.server.Cluster().State().Database(r.DBName)
		if !ok {
			continue
		}
		if c, err := expiry.ParseConfiguration(f.schedule, record.ActiveField(f.property)); c == nil && err == nil {
			message := fmt.Sprintf("%s has no effect until you enable %s for the database.", f.metadata, f.feature)
			hints = append(hints, schema.NewHint(disabledFeatureHint, f.metadata, "", message))
		}
	}
	return hints
}

// collectionHints returns a hint for a document without a collection if its ID starts with the name
// of one.
func collectionHints(r *web.Request, id string) []schema.Hint {
	end := strings.IndexAny(id, "/|:-")
	if end <= 0 || id[0] == '@' {
		return nil
	}
	prefix := id[:end]
	name := ""
	_ = r.View(func(tx *storage.ReadTx) error { // The put has succeeded, so an error costs only the hint.
		store := r.DB.Store().Documents()
		if documents, _, err := store.CollectionState(tx, prefix); err != nil || documents == 0 {
			return err
		}
		for d, err := range store.InCollection(tx, prefix, 0) {
			name = strings.Clone(d.Collection)
			return err
		}
		return nil
	})
	if name == "" {
		return nil
	}
	message := fmt.Sprintf("The document is in @empty, so the queries, constraints and schema of %s do not see it. "+
		"To move it there, delete it, and store it with the parameter collection or with @metadata.@collection.", name)
	return []schema.Hint{{Kind: missingCollectionHint, Name: "@empty", Suggestion: name, Message: message}}
}
