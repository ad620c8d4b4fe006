package state

import (
	"maps"
	"slices"
	"strings"
)

// indexContent holds the properties of an index definition that affect its entries. A definition
// has several JSON forms: a record that a client reads and puts back has all defaults filled in.
// After normalize, these forms have the same encoding, so they start no deployment.
//
// The type mirrors index.Definition. Apply cannot use that type's parser, whose results may differ
// between the builds in a cluster.
type indexContent struct {
	Maps   []string
	Reduce string
	Fields map[string]struct {
		Indexing, Storage, Analyzer, TermVector string
		Suggestions                             bool
		Spatial                                 map[string]any
	} `json:",omitempty"`
	Configuration     map[string]string `json:",omitempty"`
	AdditionalSources map[string]string `json:",omitempty"`

	OutputReduceToCollection                     string
	ReduceOutputIndex                            *int64
	PatternForOutputReduceToCollectionReferences string
	PatternReferencesCollectionName              string
}

func (c *indexContent) normalize() {
	trim := func(code string) string { return strings.TrimSpace(strings.ReplaceAll(code, "\r\n", "\n")) }
	for i, code := range c.Maps {
		c.Maps[i] = trim(code)
	}
	slices.Sort(c.Maps)
	c.Reduce = trim(c.Reduce)
	for _, field := range c.Fields {
		deleteSpatialDefaults(field.Spatial)
	}
}

func deleteSpatialDefaults(options map[string]any) {
	defaults := map[string]any{
		"Type": "Geography", "Strategy": "GeohashPrefixTree", "Units": "Kilometers", "MaxTreeLevel": 9.0,
		"MinX": -180.0, "MaxX": 180.0, "MinY": -90.0, "MaxY": 90.0,
	}
	if options["Strategy"] == "QuadPrefixTree" {
		defaults["MaxTreeLevel"] = 23.0
	}
	maps.DeleteFunc(options, func(name string, value any) bool {
		return value == nil || value == "" || value == defaults[name] || name == "MaxTreeLevel" && value == 0.0
	})
}
