package index

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/embedding"
)

// Definition is the definition of a static index, in the form that clients send and receive.
type Definition struct {
	Name   string
	Maps   []string // all in one language; their order does not matter
	Reduce string   `json:",omitempty"`

	// the options of AllFields are the defaults for all other fields
	Fields        map[string]FieldOptions `json:",omitempty"`
	Configuration map[string]string       `json:",omitempty"`
	// AdditionalSources holds scripts with functions that the maps and the reduce can call.
	AdditionalSources map[string]string `json:",omitempty"`
	// AdditionalAssemblies lists .NET libraries. Set.Check rejects a definition that has any.
	AdditionalAssemblies []json.RawMessage `json:",omitempty"`

	// OutputReduceToCollection is the collection to which the reduce results are written as
	// documents (output.go). The two Pattern fields give the IDs and the collection of the
	// documents that list these results (output_references.go). ReduceOutputIndex is stored for
	// clients, and only affects the fingerprint.
	OutputReduceToCollection                     string `json:",omitempty"`
	ReduceOutputIndex                            *int64 `json:",omitempty"`
	PatternForOutputReduceToCollectionReferences string `json:",omitempty"`
	PatternReferencesCollectionName              string `json:",omitempty"`

	Archived docstore.ArchivedBehavior `json:"ArchivedDataProcessingBehavior,omitempty"`

	// The following fields do not affect the entries of the index.
	LockMode       LockMode       `json:",omitempty"`
	Priority       Priority       `json:",omitempty"`
	State          State          `json:",omitempty"`
	DeploymentMode DeploymentMode `json:",omitempty"`
	CompoundFields CompoundFields `json:",omitempty"`

	// Type and SourceType are derived from the maps and the reduce, because the values that clients
	// send are unreliable.
	Type       Type       `json:",omitempty"`
	SourceType SourceType `json:",omitempty"`
}

// AllFields is the key in Definition.Fields for the default options of all fields.
const AllFields = "__all_fields"

// The enumerations of a definition. An empty value means the default, which is the first constant
// of each type.
type (
	// LockMode controls what happens to an attempt to change the definition.
	LockMode string
	// Priority controls how an index shares the machine with other indexes.
	Priority string
	// State is the operational state of an index.
	State string
	// DeploymentMode specifies whether the nodes should build the index at the same time or one
	// after another; see Set.SetPending.
	DeploymentMode string
	// Type is the kind of an index and the language of its definition.
	Type string
	// SourceType is the kind of data that an index reads.
	SourceType string
)

// Values of the enumerations.
//
// StateIdle is reported for an auto-index that has not been queried for a long time. TypeMap and
// TypeMapReduce are definitions in C#. TypeFaulty is reported for an index whose definition is not
// known, because it could not be read from the index's files.
const (
	LockNone   LockMode = "Unlock"
	LockIgnore LockMode = "LockedIgnore" // changes are silently ignored
	LockError  LockMode = "LockedError"  // changes fail with a *LockedError

	PriorityNormal Priority = "Normal"
	PriorityLow    Priority = "Low"
	PriorityHigh   Priority = "High"

	StateNormal   State = "Normal"
	StateDisabled State = "Disabled"
	StateIdle     State = "Idle"
	StateError    State = "Error"

	DeployParallel DeploymentMode = "Parallel"
	DeployRolling  DeploymentMode = "Rolling"

	TypeMap                 Type = "Map"
	TypeMapReduce           Type = "MapReduce"
	TypeJavaScriptMap       Type = "JavaScriptMap"
	TypeJavaScriptMapReduce Type = "JavaScriptMapReduce"
	TypeAutoMap             Type = "AutoMap"
	TypeAutoMapReduce       Type = "AutoMapReduce"
	TypeFaulty              Type = "Faulty"

	SourceDocuments  SourceType = "Documents"
	SourceCounters   SourceType = "Counters"
	SourceTimeSeries SourceType = "TimeSeries"
)

// Reduces reports whether indexes of this type are map-reduce indexes.
func (t Type) Reduces() bool {
	return t == TypeMapReduce || t == TypeJavaScriptMapReduce || t == TypeAutoMapReduce
}

// ParseDefinition parses a definition as clients send it. Missing and null properties get their
// defaults. The error is a *DefinitionError.
func ParseDefinition(text []byte) (*Definition, error) {
	d := &Definition{}
	if err := json.Unmarshal(text, d); err != nil {
		return nil, &DefinitionError{Name: d.Name, Reason: "invalid definition: " + err.Error()}
	}
	d.normalize()
	return d, d.check()
}

// normalize fills in defaults, normalizes the white space around and in the code, drops null items
// from AdditionalAssemblies, and derives Type and SourceType.
func (d *Definition) normalize() {
	setDefault(&d.LockMode, LockNone)
	setDefault(&d.Priority, PriorityNormal)
	setDefault(&d.State, StateNormal)
	setDefault(&d.DeploymentMode, DeployParallel)
	for i, text := range d.Maps {
		d.Maps[i] = normalizeSource(text)
	}
	d.Reduce = normalizeSource(d.Reduce)
	d.AdditionalAssemblies = slices.DeleteFunc(d.AdditionalAssemblies, func(a json.RawMessage) bool { return string(a) == "null" })
	d.Type, d.SourceType = deriveType(d)
}

// setDefault sets *value to fallback if it is unset, which a client may also write as "None".
func setDefault[T ~string](value *T, fallback T) {
	if *value == "" || *value == "None" {
		*value = fallback
	}
}

// normalizeSource trims white space and converts line endings, which vary between editors and
// operating systems.
func normalizeSource(text string) string {
	return strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n"))
}

// mentions reports whether any of the names occurs in a map or an additional source.
func (d *Definition) mentions(names ...string) bool {
	for _, text := range slices.AppendSeq(slices.Clone(d.Maps), maps.Values(d.AdditionalSources)) {
		if slices.ContainsFunc(names, func(name string) bool { return strings.Contains(text, name) }) {
			return true
		}
	}
	return false
}

// DefinitionsJSON returns definitions as they are stored in the database record: a JSON object
// keyed by name.
func DefinitionsJSON(list []*Definition) json.RawMessage {
	byName := map[string]json.RawMessage{}
	for _, d := range list {
		byName[d.Name] = d.JSON()
	}
	text, err := json.Marshal(byName)
	if err != nil {
		panic("BUG: cannot marshal index definitions: " + err.Error())
	}
	return text
}

// Equal reports whether two definitions are equivalent.
func (d *Definition) Equal(other *Definition) bool {
	return d.SameEntries(other) && d.LockMode == other.LockMode && d.Priority == other.Priority && d.State == other.State &&
		d.DeploymentMode == other.DeploymentMode && maps.Equal(d.Configuration, other.Configuration) &&
		slices.EqualFunc(d.CompoundFields, other.CompoundFields, slices.Equal)
}

// SameEntries reports whether both definitions produce the same entries from the same documents, so
// that an index built with one can continue with the other.
func (d *Definition) SameEntries(other *Definition) bool {
	return d.fingerprint() == other.fingerprint()
}

// fingerprint returns a string that is equal for definitions that produce the same entries.
func (d *Definition) fingerprint() string {
	canonical := Definition{
		Name: unicode15.ToLower(d.Name), Reduce: d.Reduce, Maps: slices.Sorted(slices.Values(d.Maps)),
		Fields: maps.Clone(d.Fields), Configuration: maps.Clone(d.Configuration), AdditionalSources: d.AdditionalSources,
		AdditionalAssemblies:     d.AdditionalAssemblies,
		OutputReduceToCollection: d.OutputReduceToCollection, ReduceOutputIndex: d.ReduceOutputIndex,
		PatternForOutputReduceToCollectionReferences: d.PatternForOutputReduceToCollectionReferences,
		PatternReferencesCollectionName:              d.PatternReferencesCollectionName,
	}
	if d.Archived != d.defaultArchivedBehavior() {
		canonical.Archived = d.Archived
	}
	createsVectors := d.createsVectors()
	if createsVectors {
		for _, querySetting := range []string{embedding.SimilaritySetting, embedding.CandidatesSetting, embedding.EffortSetting} {
			delete(canonical.Configuration, querySetting)
		}
	}
	for name, o := range canonical.Fields {
		if !createsVectors {
			o.Vector = nil
		}
		canonical.Fields[name] = o.canonical()
		// FieldOptions.canonical has cleared Storage "No" as the default. Restore it for counters
		// and time series, whose fields are stored by default.
		if o.Storage == "No" && d.SourceType != SourceDocuments {
			o = canonical.Fields[name]
			o.Storage = "No"
			canonical.Fields[name] = o
		}
		if canonical.Fields[name].isDefault() && name != AllFields {
			delete(canonical.Fields, name)
		}
	}
	return string(canonical.JSON())
}
