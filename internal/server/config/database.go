package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// ForDatabase returns the effective settings of a database: a copy of c with the database's
// overrides applied to the settings that allow them. It ignores other keys, because a database
// record may hold keys that only other versions know.
//
// Invalid values are skipped. The returned error joins one *InvalidSettingError for each.
func (c Config) ForDatabase(overrides map[string]string) (Config, error) {
	if len(overrides) == 0 {
		return c, nil
	}
	t := newTable()
	c.entries, c.byKey = slices.Clone(c.entries), maps.Clone(c.byKey)
	var errs []error
	for _, key := range slices.Sorted(maps.Keys(overrides)) {
		s, ok := t.byKey[unicode15.ToLower(key)]
		if !ok || !s.PerDatabase || overrides[key] == "" {
			continue
		}
		raw := rawSetting{key: key, text: overrides[key], origin: Origin{Source: DatabaseRecord}}
		v, want := s.parse(raw.text)
		if want != "" && s.lenient {
			continue // IgnoredSettingWarnings reports it
		}
		if want != "" {
			errs = append(errs, &InvalidSettingError{Key: s.Key, Value: s.redact(raw.text), Origin: raw.origin, Want: want})
			continue
		}
		if s.store != nil {
			s.store(&c, v)
		}
		e := s.entry(raw)
		c.byKey[unicode15.ToLower(s.Key)] = e
		c.entries[slices.IndexFunc(c.entries, func(e Entry) bool { return e.Key == s.Key })] = e
	}
	return c, errors.Join(errs...)
}

// IgnoredSettingWarnings returns a warning for each of a database's own settings that has no
// effect, sorted by key. The warnings contain no values, which may be secrets.
func IgnoredSettingWarnings(overrides map[string]string) (warnings []string) {
	t := newTable()
	spellings := map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(overrides)) {
		s, known := t.byKey[unicode15.ToLower(key)]
		other, isRepeated := spellings[unicode15.ToLower(key)]
		spellings[unicode15.ToLower(key)] = key
		switch {
		case overrides[key] == "":
		case isRepeated && overrides[other] != "" && overrides[other] != overrides[key]:
			warnings = append(warnings, fmt.Sprintf("%q and %q are one setting, and only one of their values has an effect", other, key))
		case known && s.PerDatabase:
			if _, want := s.parse(overrides[key]); want != "" && s.lenient {
				warnings = append(warnings, fmt.Sprintf("setting %q is ignored, because it is not %s", key, want))
			}
		case known && s.Effect == Active:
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
