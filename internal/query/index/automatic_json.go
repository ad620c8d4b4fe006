package index

import (
	"encoding/json"
	"slices"
	"strings"
)

// autoDefinitionJSON is an auto-index definition in the database record, in the format that clients
// use.
type automaticJSON struct {
	Type          Type
	Name          string
	Collection    string
	Priority      Priority
	State         State
	LockMode      LockMode
	MapFields     map[string]*automaticField
	GroupByFields map[string]*automaticField
}

// autoFieldJSON is a field or a group by key of an auto-index. Indexing lists all the ways in which
// the values at one path are indexed.
type automaticField struct {
	Storage              string
	Indexing             string
	Aggregation          string
	Spatial              *automaticPlace
	GroupByArrayBehavior string
	Suggestions          bool
	IsNameQuoted         bool
}

// autoSpatialJSON identifies the paths that make up a spatial field.
type automaticPlace struct {
	MethodType      string
	MethodArguments []string
}

// Values of the properties of autoFieldJSON.
const (
	indexingPositions = "Highlighting"
	keyOfItems        = "ByIndividualValues"
	keyOfArray        = "ByContent"
)

// JSON returns the definition as it is stored in the database record.
func (a *Automatic) JSON() []byte {
	out := automaticJSON{
		Type: AutoMapType(a.Need), Name: a.Name, Collection: a.Need.Collection, Priority: a.Priority, State: a.State, LockMode: a.LockMode,
		MapFields: map[string]*automaticField{}, GroupByFields: map[string]*automaticField{},
	}
	for _, f := range a.Need.Fields {
		name := f.Path
		if f.Kind == Point || f.Kind == WKT || f.Kind == Count {
			name = f.Name()
		}
		have := out.MapFields[name]
		if have == nil {
			have = newAutomaticField()
			out.MapFields[name] = have
		}
		have.take(f)
	}
	for _, k := range a.Need.GroupBy {
		f := newAutomaticField()
		if f.GroupByArrayBehavior = keyOfItems; k.Array {
			f.GroupByArrayBehavior = keyOfArray
		}
		out.GroupByFields[k.Path] = f
	}
	text, err := json.Marshal(out)
	if err != nil {
		panic("BUG: cannot marshal an auto-index definition: " + err.Error())
	}
	return text
}

// AutoMapType returns the type of the auto-index for n.
func AutoMapType(n Need) Type {
	if len(n.GroupBy) > 0 {
		return TypeAutoMapReduce
	}
	return TypeAutoMap
}

func newAutomaticField() *automaticField {
	return &automaticField{Storage: "No", Indexing: "Default", Aggregation: "None", GroupByArrayBehavior: "NotApplicable"}
}

// merge adds the indexing options of a required field to f.
func (f *automaticField) take(need NeedField) {
	f.Suggestions = f.Suggestions || need.Suggestions
	switch need.Kind {
	case Plain:
	case Exact:
		f.addIndexing("Exact")
	case Search:
		f.addIndexing("Search")
	case Point:
		f.Spatial = &automaticPlace{MethodType: "Point", MethodArguments: []string{need.Path, need.Longitude}}
	case WKT:
		f.Spatial = &automaticPlace{MethodType: "Wkt", MethodArguments: []string{need.Path}}
	case Count:
		f.Aggregation = "Count"
	case Sum:
		f.Aggregation = "Sum"
	}
	if need.Positions {
		f.addIndexing(indexingPositions)
	}
}

func (f *automaticField) addIndexing(word string) {
	if f.Indexing == "Default" {
		f.Indexing = word
	} else {
		f.Indexing += ", " + word
	}
}

// ParseAutoDefinition parses the output of JSON, from this or another version. The error is a
// *DefinitionError.
func ParseAutomatic(text []byte) (*Automatic, error) {
	var in automaticJSON
	if err := json.Unmarshal(text, &in); err != nil {
		return nil, &DefinitionError{Name: in.Name, Why: "it is no definition: " + err.Error()}
	}
	n := Need{Collection: in.Collection}
	for path, f := range in.MapFields {
		if f == nil {
			continue
		}
		fields, why := f.fields(path)
		if why != "" {
			return nil, &DefinitionError{Name: in.Name, Why: "field " + path + ": " + why}
		}
		n.Fields = append(n.Fields, fields...)
	}
	for path, f := range in.GroupByFields {
		n.GroupBy = append(n.GroupBy, NeedKey{Path: path, Array: f != nil && f.GroupByArrayBehavior == keyOfArray})
	}
	a := &Automatic{Name: in.Name, Need: n.canonical(), Priority: in.Priority, State: in.State, LockMode: in.LockMode}
	orDefault(&a.Priority, PriorityNormal)
	orDefault(&a.State, StateNormal)
	orDefault(&a.LockMode, LockNone)
	if !strings.HasPrefix(key(a.Name), key(AutoPrefix)) {
		return nil, &DefinitionError{Name: in.Name, Why: "names of automatic indexes begin with " + AutoPrefix}
	}
	if len(a.Need.Fields) == 0 {
		return nil, &DefinitionError{Name: in.Name, Why: "it has no field"}
	}
	return a, nil
}

// fields converts the JSON field with the given name to required fields. If it is invalid, reason
// says why.
func (f *automaticField) fields(name string) (fields []NeedField, why string) {
	if s := f.Spatial; s != nil {
		switch {
		case s.MethodType == "Point" && len(s.MethodArguments) == 2:
			return []NeedField{{Kind: Point, Path: s.MethodArguments[0], Longitude: s.MethodArguments[1]}}, ""
		case s.MethodType == "Wkt" && len(s.MethodArguments) == 1:
			return []NeedField{{Kind: WKT, Path: s.MethodArguments[0]}}, ""
		}
		return nil, "its place is neither a point nor a text in WKT"
	}
	switch f.Aggregation {
	case "Count":
		return []NeedField{{Kind: Count}}, ""
	case "Sum":
		return []NeedField{{Kind: Sum, Path: name}}, ""
	case "", "None":
	default:
		return nil, "its aggregation is neither Count nor Sum"
	}
	words := strings.Split(strings.ReplaceAll(f.Indexing, " ", ""), ",")
	positions := slices.Contains(words, indexingPositions)
	for _, word := range words {
		switch word {
		case "Exact":
			fields = append(fields, NeedField{Kind: Exact, Path: name})
		case "Search":
			fields = append(fields, NeedField{Kind: Search, Path: name, Positions: positions})
		}
	}
	if len(fields) == 0 || f.Suggestions {
		fields = append(fields, NeedField{Kind: Plain, Path: name, Suggestions: f.Suggestions})
	}
	return fields, ""
}
