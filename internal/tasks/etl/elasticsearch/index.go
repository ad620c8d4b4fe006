package elasticsearch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

const defaultIDProperty = "DocumentId"

// index holds the definition's settings for one Elasticsearch index. idProperty is the property
// that is added to each entry to hold the ID of its document. If insertOnly is set, the entries of
// a document's earlier versions are never deleted.
type index struct {
	name       string
	idProperty string
	insertOnly bool
}

func (idx index) path(rest string) string { return "/" + url.PathEscape(idx.name) + rest }

// newIndex returns the settings of the named index. It rejects the names that the server would
// reject, because in a URL path some of them would address several indexes, or another endpoint.
func (d *destination) newIndex(name string) (index, error) {
	idx := index{name: unicode15.ToLower(name), idProperty: defaultIDProperty}
	if name == "" || len(idx.name) > 255 || strings.ContainsAny(name, `\/*?"<>|,#: `) || strings.ContainsAny(name[:1], "-_+.") {
		return idx, invalidf(`%q cannot be the name of an index: it has 1 to 255 bytes, none of \ / * ? " < > | , # : or a space, and does not start with - _ + or a dot`,
			name)
	}
	for _, declared := range d.options.Definition.ElasticIndexes {
		if strings.EqualFold(declared.IndexName, name) {
			idx.idProperty, idx.insertOnly = cmp.Or(declared.DocumentIDProperty, idx.idProperty), declared.InsertOnlyMode
		}
	}
	return idx, nil
}

// prepareIndex creates an index, or the mapping of its ID property, if it is missing.
func (d *destination) prepareIndex(ctx context.Context, idx index) error {
	mapping := object{"properties": object{idx.idProperty: object{"type": "keyword"}}}
	fields, err := d.findIDFields(ctx, idx)
	switch {
	case httpStatus(err) == http.StatusNotFound:
		err = d.client.do(ctx, http.MethodPut, idx.path(""), marshal(object{"mappings": mapping}), nil)
		// another transform has just created it
		if serverErr, ok := errors.AsType[*serverError](err); ok && serverErr.Type == "resource_already_exists_exception" {
			_, err = d.findIDFields(ctx, idx)
		}
	case err == nil && len(fields.indexesByField) == 0:
		err = d.client.do(ctx, http.MethodPut, idx.path("/_mapping"), marshal(mapping), nil)
	}
	if err != nil {
		return fmt.Errorf("index %s: %w", idx.name, err)
	}
	return nil
}

// idFields describes where the concrete indexes behind a name hold document IDs.
type idFields struct {
	indexCount int
	// indexesByField lists the concrete indexes by the field in which a document ID can be searched
	// for exactly. It omits the indexes that do not map the ID property.
	indexesByField map[string][]string
}

// findIDFields finds the keyword field of each concrete index that holds document IDs. That is the
// ID property itself or its subfield ".keyword".
func (d *destination) findIDFields(ctx context.Context, idx index) (idFields, error) {
	var response struct {
		Indices []string
		// The keys are a field and its type. Indices is nil if all indexes have that type.
		Fields map[string]map[string]struct{ Indices []string }
	}
	subfield := idx.idProperty + ".keyword"
	path := idx.path("/_field_caps?include_unmapped=true&fields=" + url.QueryEscape(idx.idProperty+","+subfield))
	if err := d.client.do(ctx, http.MethodGet, path, nil, &response); err != nil {
		return idFields{}, err
	}
	fields := idFields{indexCount: len(response.Indices), indexesByField: map[string][]string{}}
	for _, name := range response.Indices {
		hasType := func(field, fieldType string) bool {
			found, ok := response.Fields[field][fieldType]
			return ok && (found.Indices == nil || slices.Contains(found.Indices, name))
		}
		field := idx.idProperty
		switch {
		case len(response.Fields[field]) == 0, hasType(field, "unmapped"):
			continue
		case hasType(field, "keyword"):
		case hasType(subfield, "keyword"):
			field = subfield
		case !idx.insertOnly: // the entries of an insert-only index are never looked up
			return idFields{}, fmt.Errorf("its field %s is not a keyword, so the entries of a document cannot be found: "+
				"choose another DocumentIdProperty", field)
		}
		fields.indexesByField[field] = append(fields.indexesByField[field], name)
	}
	return fields, nil
}
