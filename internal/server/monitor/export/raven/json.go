package raven

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// Properties is a JSON object.
type Properties map[string]any

// Results is a JSON response with an element for each open database.
type Results struct {
	PublicServerURL *string `json:"PublicServerUrl"`
	NodeTag         string
	Results         []Properties
}

// Server returns the fields of the node.
func (v *View) Server() Properties { return properties(v.node(), serverFields()) }

// Databases returns the fields of the named databases, or of all if names is empty. It skips a name
// that is not the name of an open database.
func (v *View) Databases(names []string) Results {
	fields := databaseFields()
	return v.results(names, func(database object) Properties { return properties(database, fields) })
}

// Indexes is like Databases, but returns the fields of their indexes.
func (v *View) Indexes(names []string) Results {
	return v.results(names, childProperties("Indexes", metrics.RavenIndex, indexFields()))
}

// Collections is like Databases, but returns the fields of their collections.
func (v *View) Collections(names []string) Results {
	return v.results(names, childProperties("Collections", metrics.RavenCollection, collectionFields()))
}

func (v *View) results(names []string, describe func(database object) Properties) Results {
	r := Results{NodeTag: stat(statNodeTag)(v.node()).text, Results: []Properties{}}
	if url := stat(statPublicURL)(v.node()); url.valid {
		r.PublicServerURL = &url.text
	}
	selected := map[string]bool{}
	for _, name := range names {
		selected[unicode15.ToLower(name)] = true
	}
	for _, o := range v.openDatabases() {
		if len(names) == 0 || selected[unicode15.ToLower(o.database)] {
			r.Results = append(r.Results, describe(o))
		}
	}
	return r
}

func childProperties(property string, metric metrics.Name, fields []field) func(object) Properties {
	return func(o object) Properties {
		list := []Properties{}
		for _, child := range o.children(metric) {
			list = append(list, properties(child, fields))
		}
		return Properties{"DatabaseName": o.database, property: list}
	}
}

// properties returns the fields of an object. A field without a measurement is null.
func properties(o object, fields []field) Properties {
	root := Properties{}
	for _, f := range fields {
		if f.json == "" {
			continue
		}
		var encoded any
		if v := f.read(o); v.valid {
			encoded = f.format.toJSON(v)
		}
		group, name, nested := strings.Cut(f.json, ".")
		if !nested {
			root[f.json] = encoded
			continue
		}
		if root[group] == nil {
			root[group] = Properties{}
		}
		root[group].(Properties)[name] = encoded
	}
	return root
}
