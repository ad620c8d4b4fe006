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

func (x index) path(rest string) string { return "/" + url.PathEscape(x.name) + rest }

// newIndex rejects the names that the server would reject. In a URL path, some of them would
// address several indexes, or another endpoint.
func (d *destination) newIndex(name string) (index, error) {
	x := index{name: strings.ToLower(name), idProperty: defaultIDProperty}
	if name == "" || len(x.name) > 255 || strings.ContainsAny(name, `\/*?"<>|,#: `) || strings.ContainsAny(name[:1], "-_+.") {
		return x, invalidf(`%q cannot be the name of an index: it has 1 to 255 bytes, none of \ / * ? " < > | , # : or a space, and does not start with - _ + or a dot`,
			name)
	}
	for _, declared := range d.o.Definition.ElasticIndexes {
		if strings.EqualFold(declared.IndexName, name) {
			x.idProperty, x.insertOnly = cmp.Or(declared.DocumentIDProperty, x.idProperty), declared.InsertOnlyMode
		}
	}
	return x, nil
}

// prepare creates an index if it is missing, and returns the keyword field that holds document IDs.
func (d *destination) prepare(ctx context.Context, x index) (string, error) {
	if field, ok := d.fields[x.name]; ok {
		return field, nil
	}
	mapping := object{"properties": object{x.idProperty: object{"type": "keyword"}}}
	field, err := d.findField(ctx, x)
	switch {
	case statusOf(err) == http.StatusNotFound:
		err = d.client.do(ctx, http.MethodPut, x.path(""), marshal(object{"mappings": mapping}), nil)
		// another transform has just created it
		if f, ok := errors.AsType[*serverError](err); ok && f.Type == "resource_already_exists_exception" {
			field, err = d.findField(ctx, x)
		}
	case err == nil && field == "":
		err = d.client.do(ctx, http.MethodPut, x.path("/_mapping"), marshal(mapping), nil)
	}
	if err != nil {
		return "", fmt.Errorf("index %s: %w", x.name, err)
	}
	d.fields[x.name] = cmp.Or(field, x.idProperty)
	return d.fields[x.name], nil
}

// findField returns the ID property or its subfield, whichever is a keyword. It returns "" if the
// index does not have the property yet.
func (d *destination) findField(ctx context.Context, x index) (string, error) {
	var response struct {
		Fields map[string]map[string]struct{}
	}
	subfield := x.idProperty + ".keyword"
	if err := d.client.do(ctx, http.MethodGet, x.path("/_field_caps?fields="+url.QueryEscape(x.idProperty+","+subfield)),
		nil, &response); err != nil {
		return "", err
	}
	for _, field := range []string{x.idProperty, subfield} {
		if _, ok := response.Fields[field]["keyword"]; ok {
			return field, nil
		}
	}
	switch {
	case len(response.Fields[x.idProperty]) == 0:
		return "", nil
	case x.insertOnly: // entries are never looked up
		return x.idProperty, nil
	}
	return "", fmt.Errorf("its field %s is not a keyword, so the entries of a document cannot be found: choose another DocumentIdProperty",
		x.idProperty)
}
