package elasticsearch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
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
	idx := index{name: strings.ToLower(name), idProperty: defaultIDProperty}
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

// prepareIndex creates an index, or the mapping of its ID property, if it is missing. It returns
// the keyword field that holds document IDs.
func (d *destination) prepareIndex(ctx context.Context, idx index) (string, error) {
	if field, ok := d.idFields[idx.name]; ok {
		return field, nil
	}
	mapping := object{"properties": object{idx.idProperty: object{"type": "keyword"}}}
	field, err := d.findIDField(ctx, idx)
	switch {
	case httpStatus(err) == http.StatusNotFound:
		err = d.client.do(ctx, http.MethodPut, idx.path(""), marshal(object{"mappings": mapping}), nil)
		// another transform has just created it
		if serverErr, ok := errors.AsType[*serverError](err); ok && serverErr.Type == "resource_already_exists_exception" {
			field, err = d.findIDField(ctx, idx)
		}
	case err == nil && field == "":
		err = d.client.do(ctx, http.MethodPut, idx.path("/_mapping"), marshal(mapping), nil)
	}
	if err != nil {
		return "", fmt.Errorf("index %s: %w", idx.name, err)
	}
	d.idFields[idx.name] = cmp.Or(field, idx.idProperty)
	return d.idFields[idx.name], nil
}

// findIDField returns the field in which a document ID can be searched for exactly, which must have
// the type keyword. That is the ID property itself or its subfield ".keyword". It returns "" if the
// index does not have the property yet.
func (d *destination) findIDField(ctx context.Context, idx index) (string, error) {
	var response struct {
		Fields map[string]map[string]struct{}
	}
	subfield := idx.idProperty + ".keyword"
	if err := d.client.do(ctx, http.MethodGet, idx.path("/_field_caps?fields="+url.QueryEscape(idx.idProperty+","+subfield)),
		nil, &response); err != nil {
		return "", err
	}
	for _, field := range []string{idx.idProperty, subfield} {
		if _, ok := response.Fields[field]["keyword"]; ok {
			return field, nil
		}
	}
	switch {
	case len(response.Fields[idx.idProperty]) == 0:
		return "", nil
	case idx.insertOnly:
		// the type does not matter, because the entries of an insert-only index are never looked up
		return idx.idProperty, nil
	}
	return "", fmt.Errorf("its field %s is not a keyword, so the entries of a document cannot be found: choose another DocumentIdProperty",
		idx.idProperty)
}
