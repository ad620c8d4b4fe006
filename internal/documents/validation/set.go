package validation

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsonerror"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// A Set holds the enabled schemas by the folded names of their collections.
type Set map[string]*Schema

// find returns the schema of a collection if it has the given text, and otherwise nil.
func (set Set) find(key, text string) *Schema {
	if s := set[key]; s != nil && s.text == text {
		return s
	}
	return nil
}

// configuration is the property SchemaValidation of a database record.
type configuration struct {
	Disabled                bool
	ValidatorsPerCollection map[string]validator
	Activated               bool `json:",omitempty"` // set by the server; a client may send it back
}

type validator struct {
	Schema           string
	Disabled         bool
	LastModifiedTime any `json:",omitempty"` // only stored
}

// NormalizeConfiguration returns a valid configuration, which may be empty, with all properties in
// their documented spelling. ParseConfiguration ignores their case, but a client that edits the
// configuration would overlook, and thus delete, a property in another spelling.
func NormalizeConfiguration(text []byte) ([]byte, error) {
	c := configuration{ValidatorsPerCollection: map[string]validator{}}
	if err := json.Unmarshal(text, &c); err != nil && len(text) > 0 {
		return nil, err
	}
	return json.Marshal(c)
}

// MergeConfigurations adds the schemas of imported to those of stored, and replaces the schemas of
// the same collections. Each schema stays enabled or disabled. stored may be empty.
func MergeConfigurations(stored, imported []byte) ([]byte, error) {
	if len(stored) == 0 {
		return imported, nil
	}
	merged, names := map[string]validator{}, map[string]string{}
	for _, text := range [][]byte{stored, imported} {
		var c configuration
		if err := json.Unmarshal(text, &c); err != nil {
			return nil, err
		}
		for collection, v := range c.ValidatorsPerCollection {
			key := string(docrow.AppendFolded(nil, collection))
			names[key] = cmp.Or(names[key], collection)
			v.Disabled = v.Disabled || c.Disabled
			merged[names[key]] = v
		}
	}
	return json.Marshal(configuration{ValidatorsPerCollection: merged})
}

// CheckConfiguration checks a configuration before it is stored, with the limits of Compile. A schema
// must be valid even if it is disabled.
func CheckConfiguration(ctx context.Context, text []byte) error {
	return checkConfiguration(ctx, text, nil, func(string, *Schema) {})
}

// checkConfiguration trusts the unchanged schemas of previous, and passes the others to keep.
func checkConfiguration(ctx context.Context, text []byte, previous Set, keep func(key string, s *Schema)) error {
	var totalBytes int64
	limitBytes := memory.FromContext(ctx).BytesMax() / configurationShare
	_, err := parseConfiguration(text, func(key, source string) (_ *Schema, err error) {
		s := previous.find(key, source)
		if s == nil {
			if s, err = Compile(ctx, source); err != nil {
				return nil, err
			}
			keep(key, s)
		}
		if totalBytes += s.sizeBytes; totalBytes > limitBytes {
			return nil, &LimitError{Limit: limitBytes >> 20, Unit: "MiB for all schemas of a database (see Memory.LimitInMb)"}
		}
		return nil, nil
	})
	return err
}

// ExceedsRE2 reports whether a valid configuration has a pattern that is invalid in RE2.
func ExceedsRE2(ctx context.Context, text []byte) (exceeds bool, failure error) {
	_, _ = parseConfiguration(text, func(_, source string) (*Schema, error) {
		if exceeds || !strings.Contains(source, "pattern") && !strings.Contains(source, `\u`) {
			return nil, nil
		}
		s, err := Compile(ctx, source)
		if memory.IsRefusal(err) || ctx.Err() != nil {
			failure = cmp.Or(ctx.Err(), err)
		}
		if err == nil && s.exceedsRE2 {
			exceeds = true
		}
		return nil, failure
	})
	return exceeds, failure
}

func parseConfiguration(text []byte, compile func(key, source string) (*Schema, error)) (Set, error) {
	var c configuration
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields() // a misspelled name would silently turn validation off
	if err := decoder.Decode(&c); err != nil && len(text) > 0 {
		return nil, fault.Errorf(fault.Invalid, "configuration of schema validation: %s", jsonerror.Describe(err))
	}
	set, seen := Set{}, map[string]bool{}
	for _, collection := range slices.Sorted(maps.Keys(c.ValidatorsPerCollection)) {
		validator, key := c.ValidatorsPerCollection[collection], string(docrow.AppendFolded(nil, collection))
		switch {
		case key == "" || strings.HasPrefix(key, "@") && key != docrow.EmptyCollection:
			return nil, fault.Errorf(fault.Invalid, "collection %q cannot have a schema: name a collection of your own, or @empty", collection)
		case seen[key]:
			return nil, fault.Errorf(fault.Invalid, "collection %q has two schemas, whose names differ only in case", collection)
		}
		seen[key] = true
		schema, err := compile(key, validator.Schema)
		if err != nil {
			return nil, fmt.Errorf("collection %q: %w", collection, err)
		}
		if !c.Disabled && !validator.Disabled {
			set[key] = schema
		}
	}
	return set, nil
}
