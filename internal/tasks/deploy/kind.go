package deploy

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Kind gives access to one type of definition in one database. Definitions are JSON objects with a
// Name, in the form that the HTTP API accepts for that type.
type Kind struct {
	Name string // shown to users and programs, such as Index
	// Folder is the directory of this kind's files, such as etl.
	Folder string
	// LocalProperties lists the properties that are specific to an environment, such as a task's
	// ID. Exported files omit them, and an update preserves their stored values.
	// CreateOnlyProperties is the subset of LocalProperties that a file may nevertheless set when
	// it creates a definition.
	LocalProperties, CreateOnlyProperties []string
	// OmitZero is set if top-level properties that are false, zero or empty are equivalent to
	// missing ones.
	OmitZero bool
	// Defaults maps top-level properties to their default values. A property with its default value
	// is equivalent to a missing one.
	Defaults map[string]string
	// NamedByFile is set if a definition takes its name from the file name rather than from a
	// property.
	NamedByFile bool
	// Optional lists the names of the definitions that only a file can change. A missing file is not a
	// difference, so pruning never deletes them.
	Optional []string

	// List returns the database's definitions, with secrets masked.
	List func() ([]Stored, error)
	// Normalize returns text as List would return it after it was stored. old is nil for a new
	// definition.
	Normalize func(name string, text []byte, old *Stored) ([]byte, error)
	// Redact, if not nil, removes possible credentials from a definition before it is shown.
	Redact func(Object)
	// Prepare rejects a change that cannot be applied; its second argument holds every change of
	// the plan. Prepare may also amend c.Desired and c.Note, or set c.Action to Locked.
	Prepare func(c *Change, all []*Change) error
	// Warn, if not nil, describes the parts of a new or changed definition that have no effect.
	Warn func(c *Change) ([]string, error)
	// Apply applies a prepared change.
	Apply func(c *Change) error
}

// Stored is a definition that is stored in a database.
type Stored struct {
	Name string
	Text []byte
}

// File is a definition in file form.
type File struct {
	Kind, Name string // the names of the definition's kind and of the definition; NewPlan ignores them
	File       string // the file's path, such as etl/orders.json
	Definition json.RawMessage
}

// baseName returns the name of the file in lower case, without its folder and extension.
func (f File) baseName() string {
	return unicode15.ToLower(strings.TrimSuffix(path.Base(f.File), path.Ext(f.File)))
}

// Export returns the files of all definitions.
func Export(kinds []*Kind) ([]File, error) {
	files := []File{}
	for _, k := range kinds {
		list, paths, err := k.listSorted()
		if err != nil {
			return nil, err
		}
		for i, s := range list {
			o, err := k.portablePart(s.Text)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", paths[i], err)
			}
			files = append(files, File{Kind: k.Name, Name: s.Name, File: paths[i], Definition: []byte(k.format(o, false))})
		}
	}
	return files, nil
}

// listSorted returns the definitions sorted by name, and the file path of each. If several names
// map to the same file name, each name that fileName had to alter gets a hash as a suffix.
func (k *Kind) listSorted() (list []Stored, paths []string, err error) {
	if list, err = k.List(); err != nil {
		return nil, nil, err
	}
	slices.SortFunc(list, func(a, b Stored) int { return strings.Compare(a.Name, b.Name) })
	uses := map[string]int{}
	for _, s := range list {
		uses[unicode15.ToLower(fileName(s.Name))]++
	}
	for _, s := range list {
		name := fileName(s.Name)
		if uses[unicode15.ToLower(name)] > 1 && name != s.Name {
			sum := sha256.Sum256([]byte(s.Name))
			name = fmt.Sprintf("%s-%x", name, sum[:4])
		}
		paths = append(paths, k.Folder+"/"+name+".json")
	}
	return list, paths, nil
}

var windowsDeviceName = regexp.MustCompile(`(?i)^(con|prn|aux|nul|com\d|lpt\d)$`)

// fileName converts a name to a file name that is valid on every operating system and needs no
// quoting in a shell.
func fileName(name string) string {
	name = strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || r == '-' {
			return r
		}
		return '_'
	}, name)
	if name = strings.ToValidUTF8(name[:min(len(name), nameBytesMax)], ""); windowsDeviceName.MatchString(name) {
		return name + "_"
	}
	return name
}
