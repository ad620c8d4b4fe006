package state

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// UniqueProperty is the property of a database record that lists the definitions of its active
// unique constraints. Clients can only read it.
const UniqueProperty = "UniqueConstraints"

// A UniqueDefinition names fields whose values, taken together, must be unique in a collection.
type UniqueDefinition struct {
	Name          string
	Collection    string
	Fields        []string
	CaseSensitive bool
	// Where is a condition in RQL. If it is not empty, only the documents that satisfy it must be unique.
	Where string `json:",omitempty"`
}

// A UniqueConstraint is a declared UniqueDefinition; see docs/internals/adr/0156.
type UniqueConstraint struct {
	UniqueDefinition
	ID    uint64 // the log index of its declaration
	State UniqueState
}

// UniqueState is the progress of a declaration.
type UniqueState string

// The states of a unique constraint, in order.
const (
	UniqueBuilding   UniqueState = "Building"   // replicas build their indexes, and writes are not checked
	UniqueValidating UniqueState = "Validating" // writes are checked, but older duplicates may exist
	UniqueActive     UniqueState = "Active"
)

// AddUniqueConstraint declares a constraint in the state UniqueBuilding. In a database that is being
// restored, it is active at once, so that the first write is checked. The command has no effect if
// the same constraint exists. Errors: *DatabaseMissingError, *InvalidCommandError, fault.Invalid.
type AddUniqueConstraint struct {
	Name, DatabaseID string
	Definition       UniqueDefinition
}

// AdvanceUniqueConstraint moves the constraint with the given ID to the state after From. It has no
// effect unless the constraint is in the state From.
type AdvanceUniqueConstraint struct {
	Name string
	ID   uint64
	From UniqueState
}

// DeleteUniqueConstraint deletes the constraint with the given ID, if it exists. If IfState is set,
// the command has no effect in any other state.
type DeleteUniqueConstraint struct {
	Name    string
	ID      uint64
	IfState UniqueState `json:",omitempty"`
}

// Type returns the command's name in the log.
func (AddUniqueConstraint) Type() string { return "AddUniqueConstraint" }

// Type returns the command's name in the log.
func (AdvanceUniqueConstraint) Type() string { return "AdvanceUniqueConstraint" }

// Type returns the command's name in the log.
func (DeleteUniqueConstraint) Type() string { return "DeleteUniqueConstraint" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (c AddUniqueConstraint) ClusterVersion() int {
	if c.Definition.Where != "" {
		return WritePathVersion
	}
	return UniqueVersion
}

// ClusterVersion returns the lowest cluster version that supports the command.
func (AdvanceUniqueConstraint) ClusterVersion() int { return UniqueVersion }

// ClusterVersion returns the lowest cluster version that supports the command.
func (DeleteUniqueConstraint) ClusterVersion() int { return UniqueVersion }

// uniquePathSegment matches a plain or quoted name in a path, with an optional "[]". Plain names
// exclude the characters of likely mistakes, such as "A,B" or "Tags[0]", which would match nothing.
const uniquePathSegment = `([^.,'"*()\[\]\s]+|'([^']|'')+')(\[\])?`

var uniquePathPattern = regexp.MustCompile(`^` + uniquePathSegment + `(\.` + uniquePathSegment + `)*$`)

// Check returns an *InvalidCommandError if the definition is not valid.
func (u UniqueDefinition) Check() error {
	if err := checkUniqueText("Collection", u.Collection); err != nil {
		return err
	}
	if strings.HasPrefix(u.Collection, "@") {
		return &InvalidCommandError{Field: "Collection", Reason: "must not be a system collection"}
	}
	if len(u.Fields) == 0 || len(u.Fields) > uniqueFieldsMax {
		return &InvalidCommandError{Field: "Fields", Reason: fmt.Sprintf("must list 1 to %d fields", uniqueFieldsMax)}
	}
	for i, field := range u.Fields {
		var problem string
		switch {
		case len(field) > uniqueTextBytesMax:
			return checkUniqueText("Fields", field)
		case !uniquePathPattern.MatchString(field):
			problem = "is not a path such as Email, Address.City, Lines[].Product or 'First name'"
		case strings.HasPrefix(strings.ReplaceAll(field, "'", ""), "@metadata.@"):
			problem = "is metadata of the server"
		case slices.Contains(u.Fields[:i], field):
			problem = "is listed twice"
		default:
			continue
		}
		return &InvalidCommandError{Field: "Fields", Reason: fmt.Sprintf("%q %s", field, problem)}
	}
	if len(u.Where) > uniqueWhereBytesMax {
		return &InvalidCommandError{Field: "Where", Reason: fmt.Sprintf("must have at most %d bytes", uniqueWhereBytesMax)}
	}
	return checkUniqueText("Name", u.Name)
}

func checkUniqueText(property, text string) error {
	if text != "" && len(text) <= uniqueTextBytesMax && text == strings.TrimSpace(text) &&
		!strings.ContainsFunc(text, unicode.IsControl) {
		return nil
	}
	return &InvalidCommandError{
		Field:  property,
		Reason: fmt.Sprintf("must have 1 to %d bytes, without control characters or surrounding spaces", uniqueTextBytesMax),
	}
}

// Equal reports whether both definitions have the same name and meaning.
func (u UniqueDefinition) Equal(other UniqueDefinition) bool {
	return Key(u.Name) == Key(other.Name) && Key(u.Collection) == Key(other.Collection) &&
		slices.Equal(u.Fields, other.Fields) && u.CaseSensitive == other.CaseSensitive && u.Where == other.Where
}

// UniqueConstraint returns the constraint with the given case-insensitive name.
func (d *Database) UniqueConstraint(name string) (UniqueConstraint, bool) {
	for _, c := range d.UniqueConstraints {
		if Key(c.Name) == Key(name) {
			return c, true
		}
	}
	return UniqueConstraint{}, false
}

// UniqueConstraintOn returns the first constraint of a collection.
func (d *Database) UniqueConstraintOn(collection string) (UniqueConstraint, bool) {
	for _, c := range d.UniqueConstraints {
		if Key(c.Collection) == Key(collection) {
			return c, true
		}
	}
	return UniqueConstraint{}, false
}

// CheckNewUniqueConstraint returns the reason why AddUniqueConstraint would reject u, or nil.
func (d *Database) CheckNewUniqueConstraint(u UniqueDefinition) error {
	if err := u.Check(); err != nil {
		return err
	}
	if !d.IsStrict() {
		return fault.Errorf(fault.Invalid, "unique constraints need a strict database: set %s of database %q to %s",
			ConsistencyModeSetting, d.Name, StrictMode)
	}
	return d.CheckUniqueName(u)
}

// CheckUniqueName returns an error if another constraint has the name of u, or if u would exceed the
// limit of constraints.
func (d *Database) CheckUniqueName(u UniqueDefinition) error {
	switch existing, exists := d.UniqueConstraint(u.Name); {
	case exists && !existing.Equal(u):
		return fault.Errorf(fault.Invalid, "unique constraint %q exists with another definition: remove it, or choose another name",
			existing.Name)
	case !exists && len(d.UniqueConstraints) >= uniqueConstraintsMax:
		return fault.Errorf(fault.Invalid, "database %q has %d unique constraints, which is the limit", d.Name, uniqueConstraintsMax)
	}
	return nil
}

func (s *State) addUniqueConstraint(e Entry, cmd AddUniqueConstraint) (*State, []Outcome, error) {
	d, ok := s.Database(cmd.Name)
	if !ok || d.ID != cmd.DatabaseID {
		return nil, nil, &DatabaseMissingError{Name: cmd.Name}
	}
	if err := d.CheckNewUniqueConstraint(cmd.Definition); err != nil {
		return nil, nil, err
	}
	if _, exists := d.UniqueConstraint(cmd.Definition.Name); exists {
		return s, nil, nil
	}
	added := UniqueConstraint{UniqueDefinition: cmd.Definition, ID: e.Index, State: UniqueBuilding}
	if d.IsRestoring() {
		added.State = UniqueActive
	}
	return s.withUniqueConstraints(e, d, append(slices.Clone(d.UniqueConstraints), added)), doneOutcomes(d.Name), nil
}

func (s *State) advanceUniqueConstraint(e Entry, cmd AdvanceUniqueConstraint) (*State, []Outcome, error) {
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	i := slices.IndexFunc(d.UniqueConstraints, func(c UniqueConstraint) bool { return c.ID == cmd.ID && c.State == cmd.From })
	if i < 0 {
		return s, nil, nil
	}
	list := slices.Clone(d.UniqueConstraints)
	list[i].State = UniqueActive
	if cmd.From == UniqueBuilding {
		list[i].State = UniqueValidating
	}
	return s.withUniqueConstraints(e, d, list), doneOutcomes(d.Name), nil
}

func (s *State) deleteUniqueConstraint(e Entry, cmd DeleteUniqueConstraint) (*State, []Outcome, error) {
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	var remaining []UniqueConstraint
	for _, c := range d.UniqueConstraints {
		if c.ID != cmd.ID || cmd.IfState != "" && c.State != cmd.IfState {
			remaining = append(remaining, c)
		}
	}
	if len(remaining) == len(d.UniqueConstraints) {
		return s, nil, nil
	}
	return s.withUniqueConstraints(e, d, remaining), doneOutcomes(d.Name), nil
}

func (s *State) withUniqueConstraints(e Entry, d *Database, list []UniqueConstraint) *State {
	next := d.modifiedBy(e)
	next.UniqueConstraints = list
	next.UniqueEtag = e.Index
	next.dropOpaqueUniqueProperty()
	return s.withDatabase(next)
}

// dropOpaqueUniqueProperty discards the copy of UniqueProperty that a client has sent back with the
// record. A database that never had constraints stores it, as older builds do.
func (d *Database) dropOpaqueUniqueProperty() {
	if d.UniqueEtag > 0 {
		d.opaqueProperties = slices.DeleteFunc(slices.Clone(d.opaqueProperties),
			func(p property) bool { return strings.EqualFold(p.name, UniqueProperty) })
	}
}

// ActiveUniqueDefinitions returns the definitions of the constraints in the state UniqueActive.
func (d *Database) ActiveUniqueDefinitions() (list []UniqueDefinition) {
	for _, c := range d.UniqueConstraints {
		if c.State == UniqueActive {
			list = append(list, c.UniqueDefinition)
		}
	}
	return list
}

// checkUniqueConstraints returns an error if a command has changed a record so that writes could
// bypass its constraints. outcomes names the databases that the command has changed.
func (s *State) checkUniqueConstraints(e Entry, outcomes []Outcome) error {
	for _, o := range outcomes {
		d, ok := s.Database(o.Name)
		if !ok || d.Etag != e.Index || len(d.UniqueConstraints) == 0 {
			continue
		}
		if !selectsStrictMode(d.Settings) {
			return fault.Errorf(fault.Invalid, "database %q has unique constraints, which need %s %s: keep that setting, or remove them first",
				d.Name, ConsistencyModeSetting, StrictMode)
		}
		if err := d.checkIndexOutputs(); err != nil {
			return err
		}
	}
	return nil
}

// checkIndexOutputs returns an error if an index writes into a collection with a unique constraint.
// Each replica writes such documents on its own, and cannot reject them.
func (d *Database) checkIndexOutputs() error {
	var indexes map[string]struct {
		Output     string `json:"OutputReduceToCollection"`
		References string `json:"PatternReferencesCollectionName"`
	}
	_ = json.Unmarshal(d.Field("Indexes"), &indexes) // An invalid definition never runs.
	for _, name := range slices.Sorted(maps.Keys(indexes)) {
		x := indexes[name]
		for _, collection := range []string{x.Output, cmp.Or(x.References, x.Output+"/References")} {
			if c, ok := d.UniqueConstraintOn(collection); ok && x.Output != "" {
				return fault.Errorf(fault.Invalid, "collection %q cannot have both unique constraint %q and the output of index %q",
					collection, c.Name, name)
			}
		}
	}
	return nil
}
