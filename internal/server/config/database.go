package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// ForDatabase returns the effective settings of a database: a copy of c with the database's
// overrides applied to the settings that allow them. It ignores other keys, because a database
// record may hold keys that only other versions know.
//
// Invalid values are skipped. The returned error joins one *InvalidSettingError for each.
func (c Config) OfDatabase(own map[string]string) (Config, error) {
	t := newTable()
	c.given, c.byKey = slices.Clone(c.given), maps.Clone(c.byKey)
	var wrong []error
	for _, key := range slices.Sorted(maps.Keys(own)) {
		s, ok := t.byKey[strings.ToLower(key)]
		if !ok || !s.OfDatabases || own[key] == "" {
			continue
		}
		g := given{key: key, text: own[key], origin: Origin{Source: Record}}
		v, want := s.read(g.text)
		if want != "" {
			wrong = append(wrong, &InvalidSettingError{Key: s.Key, Value: s.shown(g.text), Origin: g.origin, Want: want})
			continue
		}
		s.store(&c, v)
		e := s.entry(g)
		c.byKey[strings.ToLower(s.Key)] = e
		c.given[slices.IndexFunc(c.given, func(e Entry) bool { return e.Key == s.Key })] = e
	}
	return c, errors.Join(wrong...)
}

// IgnoredInDatabase returns a warning for each of a database's own settings that has no effect,
// sorted by key. The warnings contain no values, which may be secrets.
func IgnoredInDatabase(own map[string]string) (warnings []string) {
	t := newTable()
	for _, key := range slices.Sorted(maps.Keys(own)) {
		s, known := t.byKey[strings.ToLower(key)]
		switch {
		case own[key] == "" || known && s.OfDatabases:
		case known && s.Effect == Acts:
			warnings = append(warnings, fmt.Sprintf("setting %q has no effect in a database record: set it on the server", key))
		case known:
			warnings = append(warnings, fmt.Sprintf("setting %q has no effect in this version", key))
		default:
			text := fmt.Sprintf("setting %q is unknown, and has no effect", key)
			if suggestion := t.suggest(key); suggestion != "" {
				text += "; did you mean " + suggestion + "?"
			}
			warnings = append(warnings, text)
		}
	}
	return warnings
}
