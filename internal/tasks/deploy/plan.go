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

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Action says what a plan does about a difference.
type Action string

// The actions.
const (
	Create  Action = "Create"
	Update  Action = "Update"
	Delete  Action = "Delete"
	Keep    Action = "Keep"    // only the database has it, and nothing is pruned
	Locked  Action = "Locked"  // it stays as it is, and the rest is applied
	Refused Action = "Refused" // nothing is applied
)

// Change is one difference between the files and the database.
type Change struct {
	Kind, Name, File string
	Action           Action
	Note             string // why it is locked or refused, or what is left to do
	Diff             string // unified, from the database to the file

	Old    *Stored `json:"-"`
	Wanted Object  `json:"-"` // to be put: with the local members and the masks of Old
	kind   *Kind
}

// Text returns Wanted as JSON.
func (c *Change) Text() []byte { return marshal(c.Wanted) }

// Plan is all differences, in the order in which they are applied.
type Plan []*Change

// NewPlan compares files with a database. Kinds come after those that they depend on. With prune, what has no file is deleted. What is wrong with a file is a change that is Refused.
func NewPlan(kinds []*Kind, files []File, prune bool) (Plan, error) {
	plan, byKind := Plan{}, map[*Kind][]File{}
	for _, f := range files {
		i := slices.IndexFunc(kinds, func(k *Kind) bool { return strings.EqualFold(k.Folder, path.Dir(f.File)) })
		if i < 0 {
			plan = append(plan, &Change{File: f.File, Action: Refused, Note: "it is in none of the folders " + folders(kinds)})
			continue
		}
		byKind[kinds[i]] = append(byKind[kinds[i]], f)
	}
	var deletes Plan
	for _, k := range kinds {
		changes, extra, err := k.compare(byKind[k])
		if err != nil {
			return nil, err
		}
		plan, deletes = append(plan, changes...), append(extra, deletes...) // an index goes before its analyzer
	}
	for _, c := range deletes {
		if plan = append(plan, c); prune {
			c.Action = Delete
		}
	}
	for _, c := range plan {
		if c.applies() {
			c.refuse(c.kind.Prepare(c, plan))
		}
	}
	return plan, nil
}

func folders(kinds []*Kind) string {
	var names []string
	for _, k := range kinds {
		names = append(names, k.Folder)
	}
	return strings.Join(names, ", ")
}

func (c *Change) applies() bool {
	return c.Action == Create || c.Action == Update || c.Action == Delete
}

func (c *Change) refuse(err error) {
	if err != nil {
		c.Action, c.Note = Refused, err.Error()
	}
}

// compare returns the changes for files, and what only the database has.
func (k *Kind) compare(files []File) (changes, extra Plan, err error) {
	list, paths, err := k.list()
	if err != nil {
		return nil, nil, err
	}
	stored, seen := map[string]*Stored{}, map[string]string{}
	for i := range list {
		stored[strings.ToLower(list[i].Name)] = &list[i]
	}
	for _, f := range files {
		c := &Change{Kind: k.Name, File: f.File, kind: k}
		if c.Wanted, err = parse(f.Definition); err == nil {
			if c.Name, _ = c.Wanted["Name"].(string); k.NamedByFile {
				c.Name = strings.ToLower(strings.TrimSuffix(path.Base(f.File), path.Ext(f.File)))
			}
			switch key := strings.ToLower(c.Name); {
			case key == "":
				err = errors.New("it has no Name")
			case seen[key] != "":
				err = fmt.Errorf("%s has the same name", seen[key])
			default:
				seen[key], c.Old = f.File, stored[key]
				err = c.compare()
			}
		}
		if c.refuse(err); c.Action != "" {
			changes = append(changes, c)
		}
	}
	for i, s := range list {
		if seen[strings.ToLower(s.Name)] == "" {
			old, _ := k.portable(s.Text) // what is no object can still be deleted
			extra = append(extra, &Change{Kind: k.Name, Name: s.Name, File: paths[i], Action: Keep, Diff: k.diff(paths[i], old, nil), Old: &list[i], kind: k})
		}
	}
	return changes, extra, nil
}

// compare leaves Action empty if there is no difference.
func (c *Change) compare() error {
	k, old := c.kind, Object{}
	var before Object
	if strip(c.Wanted); c.Old != nil {
		before, _ = k.portable(c.Old.Text) // what is no object is replaced
		old, _ = parse(c.Old.Text)
		if !k.NamedByFile {
			c.Wanted["Name"] = c.Old.Name // in its casing
		}
	}
	for _, name := range k.Local {
		if v, ok := old[name]; ok {
			c.Wanted[name] = v
		} else if c.Old != nil || !slices.Contains(k.Initial, name) {
			delete(c.Wanted, name)
		}
	}
	text, err := k.Normal(c.Name, c.Text(), c.Old)
	if err != nil {
		return err
	}
	normal, _ := parse(text) // portable tells
	if member := secretIn(c.Wanted, normal); member != "" {
		return fmt.Errorf("%s is a secret, which does not belong in a file: remove it, and set it in each environment", member)
	}
	if err := checkKnown(c.Wanted, normal); err != nil {
		return err
	}
	after, err := k.portable(text)
	if err != nil || before != nil && bytes.Equal(marshal(before), marshal(after)) {
		return err
	}
	if c.Action, c.Diff = Update, k.diff(c.File, before, after); c.Old == nil {
		c.Action = Create
	}
	keepMasks(c.Wanted, old)
	return nil
}

func (k *Kind) diff(file string, before, after Object) string {
	return udiff.Unified("database/"+file, "files/"+file, k.shown(before, true), k.shown(after, true))
}

// ID tells a plan from one that does something else.
func (p Plan) ID() string {
	sum := sha256.New()
	for _, c := range p {
		fmt.Fprintf(sum, "%q %q %q\n", c.File, c.Action, c.Diff)
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:12])
}

// IsRefused tells that the plan cannot be applied.
func (p Plan) IsRefused() bool {
	return slices.ContainsFunc(p, func(c *Change) bool { return c.Action == Refused })
}

// Apply makes the changes of a plan that is not refused, one after the other. It stops at the first that fails; a new plan then has the rest.
func (p Plan) Apply() error {
	done := 0
	for _, c := range p {
		if !c.applies() {
			continue
		}
		if err := c.kind.Apply(c); err != nil {
			return fmt.Errorf("%s was not applied, after %d other changes were: %w", c.File, done, err)
		}
		done++
	}
	return nil
}

// OutdatedError reports that a plan is no longer the one that somebody has approved.
type OutdatedError struct{}

// Kind implements the fault package's contract.
func (*OutdatedError) Kind() fault.Kind { return fault.Conflict }

func (*OutdatedError) Error() string {
	return "nothing was applied, as the definitions of the database have changed since they were compared: compare them again"
}
