package deploy

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/aymanbagabas/go-udiff"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Action specifies what a plan does about one difference.
type Action string

// The actions.
const (
	Create Action = "Create"
	Update Action = "Update"
	Delete Action = "Delete"
	Keep   Action = "Keep" // the definition has no file, and pruning is off
	// the definition differs from its file but is protected, as a locked index is; it stays
	// unchanged, and the rest of the plan is applied
	Locked  Action = "Locked"
	Refused Action = "Refused" // no part of the plan is applied
)

// Change is one difference between the files and the database.
type Change struct {
	Kind, Name, File string
	Action           Action
	Note             string // why the change is locked or refused, or what remains to be done
	Diff             string // unified diff from the database to the file

	// Old is the stored definition, or nil if there is none.
	Old *Stored `json:"-"`
	// the definition to store: the file, plus the local properties and the masked secrets of Old
	Desired Object `json:"-"`
	kind    *Kind
}

// Text returns Desired as JSON.
func (c *Change) Text() []byte { return marshal(c.Desired) }

// Plan lists all differences, in the order in which they are applied.
type Plan []*Change

// NewPlan compares files with a database. In kinds, each kind must follow the kinds that it depends
// on. If prune is set, definitions without a file are deleted. An invalid file results in a Refused
// change, not an error.
func NewPlan(kinds []*Kind, files []File, prune bool) (Plan, error) {
	plan, byKind := Plan{}, map[*Kind][]File{}
	for _, f := range files {
		i := slices.IndexFunc(kinds, func(k *Kind) bool { return strings.EqualFold(k.Folder, path.Dir(f.File)) })
		if i < 0 {
			plan = append(plan, &Change{File: f.File, Action: Refused, Note: "it is in none of the folders " + folderList(kinds)})
			continue
		}
		byKind[kinds[i]] = append(byKind[kinds[i]], f)
	}
	var deletes Plan
	for _, k := range kinds {
		changes, withoutFile, err := k.compareFiles(byKind[k])
		if err != nil {
			return nil, err
		}
		// Delete in the reverse order of kinds, so that an index is deleted before its analyzer.
		plan, deletes = append(plan, changes...), append(withoutFile, deletes...)
	}
	for _, c := range deletes {
		if plan = append(plan, c); prune {
			c.Action = Delete
		}
	}
	for _, c := range plan {
		if c.isApplicable() {
			c.refuseOnError(c.kind.Prepare(c, plan))
		}
	}
	return plan, nil
}

func folderList(kinds []*Kind) string {
	var names []string
	for _, k := range kinds {
		names = append(names, k.Folder)
	}
	return strings.Join(names, ", ")
}

func (c *Change) isApplicable() bool {
	return c.Action == Create || c.Action == Update || c.Action == Delete
}

func (c *Change) refuseOnError(err error) {
	if err != nil {
		c.Action, c.Note = Refused, err.Error()
	}
}

// compareFiles returns a change for each file that is invalid or differs from the database.
// withoutFile holds a Keep change for each stored definition that has no file.
func (k *Kind) compareFiles(files []File) (changes, withoutFile Plan, err error) {
	list, paths, err := k.listSorted()
	if err != nil {
		return nil, nil, err
	}
	stored, seen := map[string]*Stored{}, map[string]string{}
	for i := range list {
		stored[unicode15.ToLower(list[i].Name)] = &list[i]
	}
	for _, f := range files {
		c := &Change{Kind: k.Name, File: f.File, kind: k}
		if c.Desired, err = parse(f.Definition); err == nil {
			delete(c.Desired, "$schema") // It is meant for editors, and is not part of the definition.
			if c.Name, _ = c.Desired["Name"].(string); k.NamedByFile {
				c.Name = f.baseName()
			}
			switch key := unicode15.ToLower(c.Name); {
			case key == "":
				err = errors.New("it has no Name")
			case seen[key] != "":
				err = fmt.Errorf("%s has the same name", seen[key])
			default:
				seen[key], c.Old = f.File, stored[key]
				err = c.compareWithStored()
			}
		}
		if c.refuseOnError(err); c.Action != "" {
			changes = append(changes, c)
		}
	}
	for i, s := range list {
		if seen[unicode15.ToLower(s.Name)] == "" && !slices.Contains(k.Optional, s.Name) {
			old, _ := k.portablePart(s.Text) // a definition that is not a JSON object can still be deleted
			withoutFile = append(withoutFile, &Change{
				Kind: k.Name, Name: s.Name, File: paths[i], Action: Keep, Diff: k.diff(paths[i], old, nil), Old: &list[i], kind: k,
			})
		}
	}
	return changes, withoutFile, nil
}

// compareWithStored sets the Action and Diff of c. It leaves Action empty if there is no
// difference.
//
// c.Desired starts as the contents of the file, and first gets the local properties of the stored
// definition. The kind then normalizes it, so that different ways to write the same definition
// compare equal. Only the portable parts are compared. A file that contains a secret or an unknown
// property is an error.
func (c *Change) compareWithStored() error {
	k, old := c.kind, Object{}
	var oldPortable Object
	if stripNullsAndMasks(c.Desired); c.Old != nil {
		oldPortable, _ = k.portablePart(c.Old.Text) // a definition that is not a JSON object is replaced
		old, _ = parse(c.Old.Text)
		if !k.NamedByFile {
			c.Desired["Name"] = c.Old.Name // keep the stored casing
		}
	}
	for _, name := range k.LocalProperties {
		normalizeCase(c.Desired, name)
		if v, ok := old[name]; ok {
			c.Desired[name] = v
		} else if c.Old != nil || !slices.Contains(k.CreateOnlyProperties, name) {
			delete(c.Desired, name)
		}
	}
	text, err := k.Normalize(c.Name, c.Text(), c.Old)
	if err != nil {
		return err
	}
	normalized, _ := parse(text) // if text is invalid, the call of portablePart below returns the error
	if property := findSecret(c.Desired, normalized); property != "" {
		return fmt.Errorf("%s is a secret, which does not belong in a file: remove it, and set it in each environment", property)
	}
	if err := rejectUnknownProperties(c.Desired, normalized); err != nil {
		return err
	}
	newPortable, err := k.portablePart(text)
	if err != nil || oldPortable != nil && bytes.Equal(marshal(oldPortable), marshal(newPortable)) {
		return err
	}
	if c.Action, c.Diff = Update, k.diff(c.File, oldPortable, newPortable); c.Old == nil {
		c.Action = Create
	}
	keepMasks(c.Desired, old)
	return nil
}

func (k *Kind) diff(file string, before, after Object) string {
	return udiff.Unified("database/"+file, "files/"+file, k.format(before, true), k.format(after, true))
}

// ID returns a hash that distinguishes the plan from any plan with different changes. With it, a
// client can ask to apply only the plan that a user has reviewed.
func (p Plan) ID() string {
	sum := sha256.New()
	for _, c := range p {
		fmt.Fprintf(sum, "%q %q %q\n", c.File, c.Action, c.Diff)
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:12])
}

// IsRefused reports whether the plan has a Refused change, and so cannot be applied.
func (p Plan) IsRefused() bool {
	return slices.ContainsFunc(p, func(c *Change) bool { return c.Action == Refused })
}

// Apply applies the changes of a plan that is not refused, in order. It stops at the first failure;
// a new plan then contains the remaining changes.
func (p Plan) Apply() error {
	done := 0
	for _, c := range p {
		if !c.isApplicable() {
			continue
		}
		if err := c.kind.Apply(c); err != nil {
			return fmt.Errorf("%s was not applied, after %d other changes were: %w", c.File, done, err)
		}
		done++
	}
	return nil
}
