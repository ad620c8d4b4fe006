package taskdef

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Properties holds the properties of a JSON object.
type Properties map[string]json.RawMessage

// DecodeProperties decodes a definition that the cluster has already validated. If text is not a
// JSON object after all, the result is empty, but not nil.
func DecodeProperties(text []byte) Properties {
	var props Properties
	if json.Unmarshal(text, &props) != nil || props == nil {
		return Properties{}
	}
	return props
}

// Take removes a property and decodes it into value. The name is case-insensitive, as in
// encoding/json. If there is no such property, value is unchanged. If the property has the wrong
// JSON type, Take returns a *state.InvalidCommandError.
func (p Properties) Take(name string, value any) error {
	for _, key := range slices.Sorted(maps.Keys(p)) {
		if !strings.EqualFold(key, name) {
			continue
		}
		if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](json.Unmarshal(p[key], value)); ok {
			got, _, _ := strings.Cut(typeErr.Value, " ") // keep only the JSON type; the rest would reveal the value
			return &state.InvalidCommandError{Field: name, Reason: "cannot be this " + got}
		}
		delete(p, key)
	}
	return nil
}

// Set adds or replaces a property.
func (p Properties) Set(name string, value any) { p[name] = state.MustMarshal(value) }

// ParseProperties parses a JSON object. Any error is a *state.InvalidCommandError, which does not
// quote the input.
func ParseProperties(text []byte) (Properties, error) {
	var props Properties
	err := json.Unmarshal(text, &props)
	if syntaxErr, ok := errors.AsType[*json.SyntaxError](err); ok {
		return nil, &state.InvalidCommandError{Field: "Definition", Reason: fmt.Sprintf("is not valid JSON at byte %d", syntaxErr.Offset)}
	}
	if err != nil || props == nil {
		return nil, &state.InvalidCommandError{Field: "Definition", Reason: "must be a JSON object"}
	}
	return props, nil
}
