package config

import (
	"strconv"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Class describes what happens when a setting is wrong on one node of a cluster. Each row of the
// settings table states it in Setting.IfMisconfigured.
type Class uint8

// The classes. Every Active setting must have one; a test rejects the zero value.
const (
	Local Class = iota + 1 // affects only that node
	Loud                   // other nodes or clients get errors that reveal the problem
	// Silent means that nothing fails immediately, so nodes compare their values. Because the value
	// is sent to other nodes, it must not be free text, which could hold a secret.
	Silent
)

// String returns the name of the class in the API.
func (c Class) String() string { return [...]string{"", "Local", "Loud", "Silent"}[c] }

// class returns the class of s. A setting that has no effect cannot be wrong, so it counts as
// Local.
func (s *Setting) class() Class {
	if s.Effect != Active {
		return Local
	}
	return s.IfMisconfigured
}

// ComparedSettings returns the values of the Silent settings by key, and the keys whose values must
// match for a node to join. The values are normalized, so that equal values are equal strings.
func (c Config) ComparedSettings() (values map[string]string, mustMatchOnJoin []string) {
	values = map[string]string{}
	for _, s := range settings() {
		if s.class() != Silent {
			continue
		}
		v, _ := s.parse(c.byKey[unicode15.ToLower(s.Key)].Value) // Parse has validated the value
		switch {
		case v.text == "":
			values[s.Key] = "unset"
		case s.Type == Int:
			values[s.Key] = strconv.FormatInt(v.number, 10)
		case s.Type == Bool:
			values[s.Key] = strconv.FormatBool(v.flag)
		case s.Type == Choice:
			values[s.Key] = v.text
		default:
			panic("BUG: the value of " + s.Key + " may be a secret, and cannot be compared between nodes")
		}
		if s.mustMatchOnJoin {
			mustMatchOnJoin = append(mustMatchOnJoin, s.Key)
		}
	}
	return values, mustMatchOnJoin
}
