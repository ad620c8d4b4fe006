package config

import (
	"strconv"
	"strings"
)

// Class says what happens when a setting is wrong on one node of a cluster.
type Class uint8

// The classes. A setting that acts must name one: the zero value fails a test.
const (
	Local  Class = iota + 1 // it concerns that node alone
	Loud                    // other nodes or clients get errors that show the mistake
	Silent                  // nothing fails at once, so nodes compare it. Its value travels: it must not be text, which may hold a secret
)

// String returns the class as the API tells it.
func (c Class) String() string { return [...]string{"", "Local", "Loud", "Silent"}[c] }

// class returns the class of s. A setting without effect cannot be wrong.
func (s *Setting) class() Class {
	if s.Effect != Acts {
		return Local
	}
	return s.Class
}

// Compared returns the values of the Silent settings by key, spelled so that equal values are equal strings, and the keys that must be equal for a node to join.
func (c Config) Compared() (values map[string]string, equalAtJoin []string) {
	values = map[string]string{}
	for _, s := range settings() {
		if s.class() != Silent {
			continue
		}
		v, _ := s.read(c.byKey[strings.ToLower(s.Key)].Value) // Parse has checked it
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
		if s.equalAtJoin {
			equalAtJoin = append(equalAtJoin, s.Key)
		}
	}
	return values, equalAtJoin
}
