package deploy

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Kind is one sort of definition in one database. Texts are JSON objects with a Name, as the kind's own route takes them.
type Kind struct {
	Name   string // for people and programs, such as Index
	Folder string
	// Local are the members that belong to an environment. Files leave them out, and an update keeps them. Those that are also in Initial count when a file creates a definition.
	Local, Initial []string
	// Terse says that members which are false, zero or empty mean the same as missing ones, at the top of a definition.
	Terse bool
	// Defaults are other values that mean the same as a missing member.
	Defaults map[string]string
	// NamedByFile says that the name is that of the file, and no member.
	NamedByFile bool

	// List returns what the database has, with masks for secrets.
	List func() ([]Stored, error)
	// Normal returns text as List would after it was put. old is nil for a new definition.
	Normal func(name string, text []byte, old *Stored) ([]byte, error)
	// Hide, if there is one, takes what may be a credential out of a definition that is about to be shown.
	Hide func(Object)
	// Prepare refuses a change that cannot be made. It may amend its text and its note, or find it Locked.
	Prepare func(c *Change, all []*Change) error
	// Apply makes a change that was prepared.
	Apply func(c *Change) error
}

// Stored is a definition that a database has.
type Stored struct {
	Name string
	Text []byte
}

// File is a definition on its way.
type File struct {
	Kind, Name string // follow from the others
	File       string // its path, such as etl/orders.json
	Definition json.RawMessage
}

// Export returns the files of all definitions.
func Export(kinds []*Kind) ([]File, error) {
	files := []File{}
	for _, k := range kinds {
		list, paths, err := k.list()
		if err != nil {
			return nil, err
		}
		for i, s := range list {
			o, err := k.portable(s.Text)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", paths[i], err)
			}
			files = append(files, File{Kind: k.Name, Name: s.Name, File: paths[i], Definition: []byte(k.shown(o, false))})
		}
	}
	return files, nil
}

// list returns the definitions by name, and the path of each.
func (k *Kind) list() (list []Stored, paths []string, err error) {
	if list, err = k.List(); err != nil {
		return nil, nil, err
	}
	slices.SortFunc(list, func(a, b Stored) int { return strings.Compare(a.Name, b.Name) })
	uses := map[string]int{}
	for _, s := range list {
		uses[strings.ToLower(fileName(s.Name))]++
	}
	for _, s := range list {
		name := fileName(s.Name)
		if uses[strings.ToLower(name)] > 1 && name != s.Name {
			sum := sha256.Sum256([]byte(s.Name))
			name = fmt.Sprintf("%s-%x", name, sum[:4])
		}
		paths = append(paths, k.Folder+"/"+name+".json")
	}
	return list, paths, nil
}

var deviceOfWindows = regexp.MustCompile(`(?i)^(con|prn|aux|nul|com\d|lpt\d)$`)

// fileName is valid on every system, and needs no quotes in a shell.
func fileName(name string) string {
	name = strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || r == '-' {
			return r
		}
		return '_'
	}, name)
	if name = strings.ToValidUTF8(name[:min(len(name), nameBytesMax)], ""); deviceOfWindows.MatchString(name) {
		return name + "_"
	}
	return name
}
