package state

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"time"
)

// PutIndexes puts and removes the definitions of individual query indexes in a database's record.
// It leaves the other indexes alone, so two nodes can add indexes concurrently. If nothing changes,
// the record's etag stays the same. Errors: *DatabaseMissingError, *InvalidCommandError.
type PutIndexes struct {
	Name      string          // database name
	Static    json.RawMessage `json:",omitempty"` // a JSON object that maps names to opaque index definitions
	Automatic json.RawMessage `json:",omitempty"` // the same for auto-indexes
	Remove    []string        `json:",omitempty"` // case-insensitive names of either kind; unknown ones are ignored
}

// Type returns the command's name in the log.
func (PutIndexes) Type() string { return "PutIndexes" }

// The names of the record properties that hold index definitions.
const (
	staticIndexes    = "Indexes"
	automaticIndexes = "AutoIndexes"
	indexHistory     = "IndexesHistory"
)

func (s *State) putIndexes(e Entry, cmd PutIndexes) (*State, []Outcome, error) {
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	next := d.modifiedBy(e)
	next.opaqueProperties = slices.Clone(d.opaqueProperties)
	changed := false
	for _, kind := range []struct {
		propertyName string
		put          json.RawMessage
	}{{staticIndexes, cmd.Static}, {automaticIndexes, cmd.Automatic}} {
		put, err := parseOptionalObject(kind.put)
		if err != nil {
			return nil, nil, &InvalidCommandError{Field: kind.propertyName, Reason: err.Error()}
		}
		existing, err := parseOptionalObject(next.Field(kind.propertyName))
		if err != nil {
			return nil, nil, &InvalidCommandError{Field: "Record." + kind.propertyName, Reason: err.Error()}
		}
		merged, kindChanged := mergeProperties(existing, put, cmd.Remove)
		if !kindChanged {
			continue
		}
		changed = true
		next.setObjectProperty(kind.propertyName, merged)
		if kind.propertyName == staticIndexes {
			if err := next.updateIndexHistory(e.At, put, cmd.Remove); err != nil {
				return nil, nil, err
			}
		}
	}
	if !changed {
		return s, doneOutcomes(d.Name), nil
	}
	return s.withDatabase(next), doneOutcomes(d.Name), nil
}

// parseOptionalObject is like parseObject, but treats empty input and null as an empty object.
func parseOptionalObject(text json.RawMessage) ([]property, error) {
	if len(text) == 0 || string(text) == "null" {
		return nil, nil
	}
	return parseObject(text)
}

// mergeProperties returns a copy of existing without the names in remove and with the properties in
// put. Names are case-insensitive.
func mergeProperties(existing, put []property, remove []string) (merged []property, changed bool) {
	hasName := func(name string) func(property) bool {
		return func(p property) bool { return Key(p.name) == Key(name) }
	}
	merged = slices.Clone(existing)
	for _, name := range remove {
		merged = slices.DeleteFunc(merged, hasName(name))
	}
	changed = len(merged) != len(existing)
	for _, p := range put {
		i := slices.IndexFunc(merged, hasName(p.name))
		switch {
		case i < 0:
			merged, changed = append(merged, p), true
		case merged[i].name != p.name || !bytes.Equal(merged[i].value, p.value):
			merged[i], changed = p, true
		}
	}
	return merged, changed
}

// setObjectProperty sets the named opaque property to an object with the given properties. d.opaque
// must not be shared.
func (d *Database) setObjectProperty(name string, properties []property) {
	d.opaqueProperties = slices.DeleteFunc(d.opaqueProperties, func(p property) bool { return p.name == name })
	d.opaqueProperties = append(d.opaqueProperties, property{name: name, value: encodeObject(properties)})
}

// updateIndexHistory adds each definition in put to the history of its index, and drops the history
// of the indexes in remove. A history is a JSON array of the last indexHistoryMax versions, newest
// first, each an object with the properties Definition and CreatedAt.
func (d *Database) updateIndexHistory(at time.Time, put []property, remove []string) error {
	history, err := parseOptionalObject(d.Field(indexHistory))
	if err != nil {
		return &InvalidCommandError{Field: "Record." + indexHistory, Reason: err.Error()}
	}
	history, _ = mergeProperties(history, nil, remove)
	for _, p := range put {
		i := slices.IndexFunc(history, func(h property) bool { return Key(h.name) == Key(p.name) })
		var versions []json.RawMessage
		if i >= 0 {
			if err := json.Unmarshal(history[i].value, &versions); err != nil {
				return &InvalidCommandError{Field: "Record." + indexHistory, Reason: err.Error()}
			}
			history = slices.Delete(history, i, i+1)
		}
		version := appendProperty([]byte{'{'}, property{name: "Definition", value: p.value})
		version = appendProperty(append(version, ','), property{
			name: "CreatedAt", value: quoteJSON(at.UTC().Format("2006-01-02T15:04:05.0000000Z")),
		})
		versions = slices.Insert(versions, 0, json.RawMessage(append(version, '}')))
		history = append(history, property{name: p.name, value: MustMarshal(versions[:min(len(versions), indexHistoryMax)])})
	}
	d.setObjectProperty(indexHistory, history)
	return nil
}

// WithIndexHistory returns a copy of d whose index history is the result of convert, for display.
// It returns d if there is no history.
func (d *Database) WithIndexHistory(convert func(history []byte) []byte) *Database {
	i := slices.IndexFunc(d.opaqueProperties, func(p property) bool { return p.name == indexHistory })
	if i < 0 {
		return d
	}
	next := *d
	next.opaqueProperties = slices.Clone(d.opaqueProperties)
	next.opaqueProperties[i].value = convert(d.opaqueProperties[i].value)
	return &next
}

// ClusterVersion returns VectorVersion for the definitions that earlier builds cannot run, or would
// run with other results.
func (cmd PutIndexes) ClusterVersion() int {
	static, _ := parseOptionalObject(cmd.Static) // putIndexes reports invalid JSON.
	if slices.ContainsFunc(static, needsVectorVersion) || bytes.Contains(cmd.Automatic, []byte(`"SourceEmbeddingType":"`)) {
		return VectorVersion
	}
	return FirstVersion
}

// needsVectorVersion examines one static index. A script that defines its own createVector or
// loadVector runs on any build.
func needsVectorVersion(index property) bool {
	return bytes.Contains(index.value, []byte(`"ArchivedDataProcessingBehavior":"ArchivedOnly"`)) ||
		cSharpVectorCall.Match(index.value) ||
		scriptVectorCall.Match(index.value) && !scriptVectorDefinition.Match(index.value)
}

// These patterns match source code inside JSON strings, where line breaks and tabs are escaped.
var (
	cSharpVectorCall       = regexp.MustCompile(`(\b|\\[nt])(Create|Load)Vector *\(`)
	scriptVectorCall       = regexp.MustCompile(`([^.\w]|\\[nt])(create|load)Vector *\(`)
	scriptVectorDefinition = regexp.MustCompile(`(create|load)Vector *(=|\([^()]*\)( |\\[nrt])*\{)`)
)
