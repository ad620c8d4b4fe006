package index

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
)

// JSON returns the definition in its stored form, which omits empty properties.
func (d *Definition) JSON() []byte { return mustJSON(d) }

// ClientJSON returns the definition with every property that clients read. Some clients do not
// check whether a property is present.
func (d *Definition) Shown() []byte { return mustJSON(d.shown()) }

func mustJSON(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic("BUG: cannot marshal an index definition: " + err.Error())
	}
	return text
}

// clientDefinition is a Definition in the form that clients expect. Unset strings are null, and
// unset maps and lists are empty.
type shownDefinition struct {
	Name                 string
	Maps                 []string
	Reduce               *string
	Fields               map[string]shownField
	Configuration        map[string]string
	AdditionalSources    map[string]string
	AdditionalAssemblies []json.RawMessage
	CompoundFields       []string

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
type shownField struct {
	Indexing    *string
	Storage     *string
	Analyzer    *string
	TermVector  *string
	Suggestions bool
	Spatial     *SpatialOptions
}

func (d *Definition) shown() *shownDefinition {
	s := &shownDefinition{
		Name: d.Name, Maps: notNil(d.Maps), Reduce: textOrNull(d.Reduce), Fields: map[string]shownField{},
		Configuration: notNilMap(d.Configuration), AdditionalSources: notNilMap(d.AdditionalSources), AdditionalAssemblies: notNil(d.AdditionalAssemblies), CompoundFields: []string{},
		OutputReduceToCollection: textOrNull(d.OutputReduceToCollection), ReduceOutputIndex: d.ReduceOutputIndex,
		PatternForOutputReduceToCollectionReferences: textOrNull(d.PatternForOutputReduceToCollectionReferences),
		PatternReferencesCollectionName:              textOrNull(d.PatternReferencesCollectionName),
		LockMode:                                     d.LockMode, Priority: d.Priority, State: d.State, DeploymentMode: d.DeploymentMode, Type: d.Type, SourceType: d.SourceType,
	}
	for name, o := range d.Fields {
		s.Fields[name] = shownField{
			Indexing: textOrNull(o.Indexing), Storage: textOrNull(o.Storage), Analyzer: textOrNull(o.Analyzer), TermVector: textOrNull(o.TermVector), Suggestions: o.Suggestions,
			Spatial: o.Spatial.shown(),
		}
	}
	return s
}

// withDefaults returns a copy of the options with defaults for all unset fields.
func (s *SpatialOptions) shown() *SpatialOptions {
	if s == nil {
		return nil
	}
	or := func(bound *float64, usual float64) *float64 { return cmp.Or(bound, &usual) }
	return &SpatialOptions{
		Type: cmp.Or(s.Type, "Geography"), Strategy: cmp.Or(s.Strategy, "GeohashPrefixTree"), MaxTreeLevel: s.level(), Units: cmp.Or(s.Units, unitsUsual),
		MinX: or(s.MinX, -180), MaxX: or(s.MaxX, 180), MinY: or(s.MinY, -90), MaxY: or(s.MaxY, 90),
	}
}

func textOrNull(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

func notNil[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

func notNilMap(m map[string]string) map[string]string {
	if m == nil {
		return map[string]string{}
	}
	return m
}

// ClientDefinitionsJSON converts the definitions in a database record, a JSON object keyed by name,
// to the form that clients expect. Unknown properties are preserved, and a definition that cannot
// be parsed is left unchanged.
func ShownMembers(object []byte) []byte {
	var members map[string]json.RawMessage
	if json.Unmarshal(object, &members) != nil {
		return object
	}
	for name, text := range members {
		var put map[string]json.RawMessage
		d, err := ParseDefinition(text)
		if err != nil || json.Unmarshal(text, &put) != nil {
			continue
		}
		shown := d.Shown()
		var known map[string]json.RawMessage
		if json.Unmarshal(shown, &known) != nil {
			continue
		}
		for _, other := range slices.Sorted(maps.Keys(put)) {
			if _, ok := known[other]; !ok {
				shown = append(append(append(shown[:len(shown)-1], ','), mustJSON(other)...), ':')
				shown = append(append(shown, put[other]...), '}')
			}
		}
		members[name] = shown
	}
	return mustJSON(members)
}
