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

// index holds the definition's settings for one index.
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

// prepare creates an index if it is missing, and returns the keyword field that holds document IDs.
func (d *destination) prepare(ctx context.Context, idx index) (string, error) {
	if field, ok := d.idFields[idx.name]; ok {
		return field, nil
	}
	mapping := object{"properties": object{idx.idProperty: object{"type": "keyword"}}}
	field, err := d.findField(ctx, idx)
	switch {
	case httpStatus(err) == http.StatusNotFound:
		err = d.client.do(ctx, http.MethodPut, idx.path(""), marshal(object{"mappings": mapping}), nil)
		// another transform has just created it
		if serverErr, ok := errors.AsType[*serverError](err); ok && serverErr.Type == "resource_already_exists_exception" {
			field, err = d.findField(ctx, idx)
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

// findField returns the ID property or its subfield, whichever is a keyword. It returns "" if the
// index does not have the property yet.
func (d *destination) findField(ctx context.Context, idx index) (string, error) {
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
