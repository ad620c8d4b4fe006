package config

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/spelling"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// table holds all settings, indexed by key.
type table struct {
	list  []Setting
	byKey map[string]*Setting // by lower-case key
}

func newTable() *table {
	t := &table{list: settings()}
	t.byKey = make(map[string]*Setting, len(t.list))
	for i := range t.list {
		t.byKey[unicode15.ToLower(t.list[i].Key)] = &t.list[i]
	}
	return t
}

// hasAcceptedPrefix reports whether key, which is in lower case and not in the table, is accepted
// because of its prefix. It reports false for a key that is very close to the key of an Active
// setting, because ignoring that key would hide a typo.
func (t *table) hasAcceptedPrefix(key string) bool {
	for _, prefix := range acceptedPrefixes() {
		prefix = unicode15.ToLower(prefix)
		if strings.HasPrefix(key, prefix) && len(key) > len(prefix) {
			return !t.isLikelyTypo(key)
		}
	}
	return false
}

func (t *table) isLikelyTypo(key string) bool {
	for i := range t.list {
		s := &t.list[i]
		if s.Effect == Active && spelling.Distance(key, s.Key) <= typoDistanceMax {
			return true
		}
	}
	return false
}

// suggest returns the known key closest to an unknown key, or "" if none is close. In a tie, the
// first in table order wins.
func (t *table) suggest(unknown string) string {
	bestDistance, best := suggestDistanceMax+1, ""
	for i := range t.list {
		key := t.list[i].Key
		d := spelling.Distance(unknown, key)
		if d < bestDistance && d <= len(key)/2 { // editing more than half of the key makes it a different word
			bestDistance, best = d, key
		}
	}
	return best
}
