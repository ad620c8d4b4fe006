package index

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// autoDefinitionJSON is an auto-index definition in the database record, in the format that clients
// use.
type autoDefinitionJSON struct {
	Type           Type
	Name           string
	Collection     string
	Priority       Priority
	State          State
	LockMode       LockMode
	MapFields      map[string]*autoFieldJSON
	GroupByFields  map[string]*autoFieldJSON
	Archived       docstore.ArchivedBehavior `json:"ArchivedDataProcessingBehavior,omitempty"`
	SearchAnalyzer string                    `json:",omitempty"`
}

// autoFieldJSON is a field or a group by key of an auto-index. Indexing lists all the ways in which
// the values at one path are indexed, separated by commas, as in "Exact, Search".
type autoFieldJSON struct {
	Storage              string
	Indexing             string
	Aggregation          string
	Spatial              *autoSpatialJSON
	Vector               *autoVectorJSON `json:",omitempty"`
	GroupByArrayBehavior string
	Suggestions          bool
	IsNameQuoted         bool
}

// autoSpatialJSON identifies the paths that make up a spatial field.
type autoSpatialJSON struct {
	MethodType      string
	MethodArguments []string
}

// Values in autoFieldJSON. indexingPositions appears in Indexing, and corresponds to
// RequiredField.Positions. The other two are values of GroupByArrayBehavior, and correspond to
// GroupKey.Array being false and true.
const (
	indexingPositions = "Highlighting"
	groupByItems      = "ByIndividualValues"
	groupByWholeArray = "ByContent"
)

// JSON returns the definition as it is stored in the database record.
func (a *AutoDefinition) JSON() []byte {
	out := autoDefinitionJSON{
		Type: AutoIndexType(a.Requirements), Name: a.Name, Collection: a.Requirements.Collection, Priority: a.Priority,
		State: a.State, LockMode: a.LockMode, Archived: a.Archived, SearchAnalyzer: a.Requirements.Analyzer,
		MapFields: map[string]*autoFieldJSON{}, GroupByFields: map[string]*autoFieldJSON{},
	}
	for _, f := range a.Requirements.Fields {
		name := f.Path
		if f.Kind == Point || f.Kind == WKT || f.Kind == Vector || f.Kind == Count || f.Kind.needsRows() {
			name = f.Name()
		}
		field := out.MapFields[name]
		if field == nil {
			field = newAutoFieldJSON()
			out.MapFields[name] = field
		}
		field.merge(f)
	}
	for _, k := range a.Requirements.GroupBy {
		f := newAutoFieldJSON()
		if f.GroupByArrayBehavior = groupByItems; k.Array {
			f.GroupByArrayBehavior = groupByWholeArray
		}
		out.GroupByFields[k.Path] = f
	}
	text, err := json.Marshal(out)
	if err != nil {
		panic("BUG: cannot marshal an auto-index definition: " + err.Error())
	}
	return text
}

// AutoIndexType returns the type of the auto-index for req.
func AutoIndexType(req Requirements) Type {
	if len(req.GroupBy) > 0 {
		return TypeAutoMapReduce
	}
	return TypeAutoMap
}

func newAutoFieldJSON() *autoFieldJSON {
	return &autoFieldJSON{Storage: "No", Indexing: "Default", Aggregation: "None", GroupByArrayBehavior: "NotApplicable"}
}

// merge adds the indexing options of a required field to f.
func (f *autoFieldJSON) merge(required RequiredField) {
	f.Suggestions = f.Suggestions || required.Suggestions
	switch required.Kind {
	case Plain, Avg, Min, Max:
	case Exact:
		f.addIndexing("Exact")
	case Search:
		f.addIndexing("Search")
	case Point:
		f.Spatial = &autoSpatialJSON{MethodType: "Point", MethodArguments: []string{required.Path, required.Longitude}}
	case WKT:
		f.Spatial = &autoSpatialJSON{MethodType: "Wkt", MethodArguments: []string{required.Path}}
	case Vector:
		f.Vector = newAutoVectorJSON(required)
	case Count:
		f.Aggregation = "Count"
	case Sum:
		// The sum of a field named Count replaces the count, which sorts first. Parsing restores
		// it.
		f.Aggregation = "Sum"
	}
	if required.Positions {
		f.addIndexing(indexingPositions)
	}
}

func (f *autoFieldJSON) addIndexing(mode string) {
	if f.Indexing == "Default" {
		f.Indexing = mode
	} else {
		f.Indexing += ", " + mode
	}
}

// ParseAutoDefinition parses the output of AutoDefinition.JSON, which another version of the server
// may have written. The error is a *DefinitionError.
func ParseAutoDefinition(text []byte) (*AutoDefinition, error) {
	var in autoDefinitionJSON
	if err := json.Unmarshal(text, &in); err != nil {
		return nil, &DefinitionError{Name: in.Name, Reason: "invalid definition: " + err.Error()}
	}
	req := Requirements{Collection: in.Collection, Analyzer: in.SearchAnalyzer}
	for path, f := range in.MapFields {
		if f == nil {
			continue
		}
		if aggregate, ok := in.parseAggregate(path); ok {
			req.Fields = append(req.Fields, aggregate)
			continue
		}
		fields, reason := f.fields(path)
		if reason != "" {
			return nil, &DefinitionError{Name: in.Name, Reason: "field " + path + ": " + reason}
		}
		req.Fields = append(req.Fields, fields...)
	}
	for path, f := range in.GroupByFields {
		req.GroupBy = append(req.GroupBy, GroupKey{Path: path, Array: f != nil && f.GroupByArrayBehavior == groupByWholeArray})
	}
	a := &AutoDefinition{Name: in.Name, Requirements: req.canonical(), Priority: in.Priority, State: in.State, LockMode: in.LockMode}
	a.Archived = in.Archived.OmitDefault()
	setDefault(&a.Priority, PriorityNormal)
	setDefault(&a.State, StateNormal)
	setDefault(&a.LockMode, LockNone)
	if !strings.HasPrefix(foldName(a.Name), foldName(AutoPrefix)) {
		return nil, &DefinitionError{Name: in.Name, Reason: "auto-index names must begin with " + AutoPrefix}
	}
	if len(a.Requirements.Fields) == 0 {
		return nil, &DefinitionError{Name: in.Name, Reason: "it has no field"}
	}
	return a, nil
}

// parseAggregate returns the average, minimum or maximum that a name in MapFields denotes. Clients
// know no Aggregation for these, so only the name identifies them, as in "max(Freight)".
func (in *autoDefinitionJSON) parseAggregate(name string) (RequiredField, bool) {
	if len(in.GroupByFields) == 0 || in.MapFields[name].Aggregation == "Sum" {
		return RequiredField{}, false
	}
	function, rest, _ := strings.Cut(name, "(")
	path, closed := strings.CutSuffix(rest, ")")
	kind, _ := AggregateKind(function)
	return RequiredField{Kind: kind, Path: path}, closed && kind.needsRows()
}

// fields converts the JSON field with the given name to required fields. If the field is invalid,
// reason describes the problem.
func (f *autoFieldJSON) fields(name string) (fields []RequiredField, reason string) {
	if s := f.Spatial; s != nil {
		switch {
		case s.MethodType == "Point" && len(s.MethodArguments) == 2:
			return []RequiredField{{Kind: Point, Path: s.MethodArguments[0], Longitude: s.MethodArguments[1]}}, ""
		case s.MethodType == "Wkt" && len(s.MethodArguments) == 1:
			return []RequiredField{{Kind: WKT, Path: s.MethodArguments[0]}}, ""
		}
		return nil, "its spatial method is neither a point nor WKT"
	}
	if v := f.Vector; v != nil {
		vector := AutoVector{Function: v.Function, Task: v.EmbeddingsGenerationTaskIdentifier}
		return []RequiredField{{Kind: Vector, Path: v.SourceFieldName, Vector: vector}}, ""
	}
	switch f.Aggregation {
	case "Count":
		return []RequiredField{{Kind: Count}}, ""
	case "Sum":
		return []RequiredField{{Kind: Sum, Path: name}}, ""
	case "", "None":
	default:
		return nil, "its aggregation is neither Count nor Sum"
	}
	words := strings.Split(strings.ReplaceAll(f.Indexing, " ", ""), ",")
	positions := slices.Contains(words, indexingPositions)
	for _, word := range words {
		switch word {
		case "Exact":
			fields = append(fields, RequiredField{Kind: Exact, Path: name})
		case "Search":
			fields = append(fields, RequiredField{Kind: Search, Path: name, Positions: positions})
		}
	}
	if len(fields) == 0 || f.Suggestions {
		fields = append(fields, RequiredField{Kind: Plain, Path: name, Suggestions: f.Suggestions})
	}
	return fields, ""
}
