package dbrecord

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// normalizeNames gives the known properties their canonical spelling, and reports whether it has
// changed any. If a property occurs in several spellings, the canonical one wins unless it is empty.
//
// Earlier releases stored other spellings without applying them, and clients read those next to the
// canonical ones. Such a property stays as it is, so that writing a record back changes nothing.
func (c *checker) normalizeNames(properties map[string]json.RawMessage) (isChanged bool) {
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		canonical, _ := canonicalName(name)
		if name == canonical {
			continue
		}
		value, preferred := decode(properties[name]), decode(properties[canonical])
		switch _, hasCanonical := properties[canonical]; {
		case isZero(value): // It may have the wrong type: PHP encodes an empty map as [].
		case hasCanonical && isEqual(value, c.clientView[name]):
			continue
		case isZero(preferred) || isEqual(preferred, map[string]any{}):
			properties[canonical] = properties[name]
		case !isSubset(value, preferred):
			c.warnf("property %s of the database record is ignored, because the record also has %s", name, canonical)
		}
		delete(properties, name)
		isChanged = true
	}
	return isChanged
}

// isZero reports whether a decoded value is null, false, 0, "" or an empty array.
func isZero(value any) bool {
	if list, ok := value.([]any); ok {
		return len(list) == 0
	}
	return value == nil || value == false || value == "" || value == 0.0
}

// dropUnchangedSpellings handles an object that has a property in several spellings, of which the client
// has changed or added one. It removes those that still have their stored value, and reports whether
// there were any.
func dropUnchangedSpellings(object map[string]any, stored any) (isChanged bool) {
	storedObject, _ := stored.(map[string]any)
	isUnchanged := func(name string) bool {
		value, isStored := storedObject[name]
		return isStored && isEqual(object[name], value)
	}
	names := slices.Sorted(maps.Keys(object))
	for _, name := range names {
		replaces := func(other string) bool {
			_, exists := object[other]
			return exists && strings.EqualFold(other, name) && !isUnchanged(other)
		}
		if isUnchanged(name) && slices.ContainsFunc(names, replaces) {
			delete(object, name)
			isChanged = true
		}
	}
	return isChanged
}

// normalizeSettings calls dropUnchangedSpellings for the settings.
func (c *checker) normalizeSettings(properties map[string]json.RawMessage) (isChanged bool) {
	settings, _ := decode(properties["Settings"]).(map[string]any)
	if !dropUnchangedSpellings(settings, c.clientView["Settings"]) {
		return false
	}
	properties["Settings"] = state.MustMarshal(settings)
	return true
}

// normalizeDefinitions makes the key and the Name of each new or changed definition agree, and
// reports whether it has changed any. Queries know an index by its Name, but an analyzer or a sorter
// by its key.
func (c *checker) normalizeDefinitions(properties map[string]json.RawMessage) (isChanged bool) {
	for _, property := range []string{"Indexes", "Analyzers", "Sorters"} {
		var entries map[string]json.RawMessage
		_ = json.Unmarshal(properties[property], &entries) // checkDefinitions rejects anything else.
		stored, _ := c.clientView[property].(map[string]any)
		isRewritten := false
		for _, key := range slices.Sorted(maps.Keys(entries)) {
			definition, isObject := decode(entries[key]).(map[string]any)
			if dropUnchangedSpellings(definition, stored[key]) {
				entries[key] = state.MustMarshal(definition)
				isRewritten = true
			}
			name, _ := lookup(definition, "Name").(string)
			if !isObject || strings.EqualFold(name, key) || isEqual(definition, stored[key]) {
				continue
			}
			isName := func(other string) bool { return strings.EqualFold(other, name) }
			if property != "Indexes" || name == "" {
				maps.DeleteFunc(definition, func(field string, _ any) bool { return strings.EqualFold(field, "Name") })
				definition["Name"] = key
				entries[key] = state.MustMarshal(definition)
			} else if !slices.ContainsFunc(slices.Collect(maps.Keys(entries)), isName) {
				entries[name] = entries[key]
				delete(entries, key)
			}
			isRewritten = true
		}
		if isRewritten {
			properties[property] = state.MustMarshal(entries)
			isChanged = true
		}
	}
	return isChanged
}
