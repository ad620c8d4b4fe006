package index

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
)

// JSON returns the definition in its stored form, which omits empty properties.
func (d *Definition) JSON() []byte { return mustMarshal(d) }

// ClientJSON returns the definition with every property that clients read. Some clients do not
// check whether a property is present.
func (d *Definition) ClientJSON() []byte { return mustMarshal(d.toClientDefinition()) }

func mustMarshal(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic("BUG: cannot marshal an index definition: " + err.Error())
	}
	return text
}

// clientDefinition is a Definition in the form that clients expect. Unset strings are null, and
// unset maps and lists are empty.
type clientDefinition struct {
	Name                 string
	Maps                 []string
	Reduce               *string
	Fields               map[string]clientFieldOptions
	Configuration        map[string]string
	AdditionalSources    map[string]string
	AdditionalAssemblies []json.RawMessage
	CompoundFields       [][]string

	OutputReduceToCollection                     *string
	ReduceOutputIndex                            *int64
	PatternForOutputReduceToCollectionReferences *string
	PatternReferencesCollectionName              *string

	LockMode                       LockMode
	Priority                       Priority
	State                          State
	DeploymentMode                 DeploymentMode
	Type                           Type
	SourceType                     SourceType
	ArchivedDataProcessingBehavior *string
}

// clientFieldOptions is FieldOptions in the form that clients expect.
type clientFieldOptions struct {
	Indexing    *string
	Storage     *string
	Analyzer    *string
	TermVector  *string
	Suggestions bool
	Spatial     *SpatialOptions
	Vector      *VectorOptions `json:",omitempty"`
}

func (d *Definition) toClientDefinition() *clientDefinition {
	out := &clientDefinition{
		Name: d.Name, Maps: emptyIfNil(d.Maps), Reduce: stringOrNull(d.Reduce), Fields: map[string]clientFieldOptions{},
		Configuration: emptyMapIfNil(d.Configuration), AdditionalSources: emptyMapIfNil(d.AdditionalSources),
		AdditionalAssemblies: emptyIfNil(d.AdditionalAssemblies), CompoundFields: emptyIfNil(d.CompoundFields),
		OutputReduceToCollection: stringOrNull(d.OutputReduceToCollection), ReduceOutputIndex: d.ReduceOutputIndex,
		PatternForOutputReduceToCollectionReferences: stringOrNull(d.PatternForOutputReduceToCollectionReferences),
		PatternReferencesCollectionName:              stringOrNull(d.PatternReferencesCollectionName),
		LockMode:                                     d.LockMode, Priority: d.Priority, State: d.State,
		DeploymentMode: d.DeploymentMode, Type: d.Type, SourceType: d.SourceType,
		ArchivedDataProcessingBehavior: stringOrNull(string(d.Archived)),
	}
	for name, o := range d.Fields {
		out.Fields[name] = clientFieldOptions{
			Indexing: stringOrNull(o.Indexing), Storage: stringOrNull(o.Storage), Analyzer: stringOrNull(o.Analyzer),
			TermVector: stringOrNull(o.TermVector), Suggestions: o.Suggestions,
			Spatial: o.Spatial.withDefaults(), Vector: o.Vector,
		}
	}
	return out
}

// withDefaults returns a copy of the options with defaults for all unset fields.
func (s *SpatialOptions) withDefaults() *SpatialOptions {
	if s == nil {
		return nil
	}
	orDefault := func(bound *float64, fallback float64) *float64 { return cmp.Or(bound, &fallback) }
	return &SpatialOptions{
		Type: cmp.Or(s.Type, "Geography"), Strategy: cmp.Or(s.Strategy, "GeohashPrefixTree"), MaxTreeLevel: s.level(),
		Units: cmp.Or(s.Units, defaultUnits),
		MinX:  orDefault(s.MinX, -180), MaxX: orDefault(s.MaxX, 180), MinY: orDefault(s.MinY, -90), MaxY: orDefault(s.MaxY, 90),
	}
}

func stringOrNull(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

func emptyIfNil[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

func emptyMapIfNil(m map[string]string) map[string]string {
	if m == nil {
		return map[string]string{}
	}
	return m
}

// ClientDefinitionsJSON converts the definitions in a database record, a JSON object keyed by name,
// to the form that clients expect. Unknown properties are preserved, and a definition that cannot
// be parsed is left unchanged.
func ClientDefinitionsJSON(object []byte) []byte {
	var byName map[string]json.RawMessage
	if json.Unmarshal(object, &byName) != nil {
		return object
	}
	for name, text := range byName {
		var stored map[string]json.RawMessage
		d, err := ParseDefinition(text)
		if err != nil || json.Unmarshal(text, &stored) != nil {
			continue
		}
		full := d.ClientJSON()
		var known map[string]json.RawMessage
		if json.Unmarshal(full, &known) != nil {
			continue
		}
		for _, property := range slices.Sorted(maps.Keys(stored)) {
			if _, ok := known[property]; !ok {
				full = append(append(append(full[:len(full)-1], ','), mustMarshal(property)...), ':')
				full = append(append(full, stored[property]...), '}')
			}
		}
		byName[name] = full
	}
	return mustMarshal(byName)
}

// ClientHistoryJSON adds the properties that clients expect to each version in the index history of
// a database record. A history that cannot be parsed is left unchanged.
func ClientHistoryJSON(object []byte) []byte {
	var byName map[string][]map[string]json.RawMessage
	if json.Unmarshal(object, &byName) != nil {
		return object
	}
	for _, versions := range byName {
		for i, stored := range versions {
			full := map[string]json.RawMessage{"Source": []byte(`"put"`), "RollingDeployment": []byte(`{}`)}
			maps.Copy(full, stored)
			if d, err := ParseDefinition(stored["Definition"]); err == nil {
				full["Definition"] = d.ClientJSON()
			}
			versions[i] = full
		}
	}
	return mustMarshal(byName)
}
