package index

import (
	"fmt"
	"maps"
	"slices"
)

// check validates a definition without compiling its maps or its reduce. The error is a
// *DefinitionError.
func (d *Definition) check() error {
	refuse := func(format string, args ...any) error {
		return &DefinitionError{Name: d.Name, Why: fmt.Sprintf(format, args...)}
	}
	if why := checkName(d.Name); why != "" {
		return refuse("%s", why)
	}
	if len(d.Maps) == 0 {
		return refuse("it has no map")
	}
	for _, text := range d.Maps {
		if text == "" {
			return refuse("a map is empty")
		}
		if languageOf(text) != languageOf(d.Maps[0]) {
			return refuse("its maps are written in two languages")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.Fields)) {
		if _, why := d.Fields[name].entryOptions(); why != "" {
			return refuse("field %q: %s", name, why)
		}
	}
	return d.checkWords(refuse)
}

func (d *Definition) checkWords(refuse func(string, ...any) error) error {
	switch {
	case !slices.Contains([]LockMode{LockNone, LockIgnore, LockError}, d.LockMode):
		return refuse("LockMode is %q; it can be Unlock, LockedIgnore or LockedError", d.LockMode)
	case !slices.Contains([]Priority{PriorityLow, PriorityNormal, PriorityHigh}, d.Priority):
		return refuse("Priority is %q; it can be Low, Normal or High", d.Priority)
	case !slices.Contains([]State{StateNormal, StateDisabled, StateIdle, StateError}, d.State):
		return refuse("State is %q; it can be Normal or Disabled", d.State)
	case !slices.Contains([]DeploymentMode{DeployParallel, DeployRolling}, d.DeploymentMode):
		return refuse("DeploymentMode is %q; it can be Parallel or Rolling", d.DeploymentMode)
	}
	return nil
}

// FieldOptions returns the options of a field, with the options of AllFields as defaults.
func (d *Definition) FieldOptions(name string) FieldOptions {
	o, ok := d.Fields[name]
	all, hasAll := d.Fields[AllFields]
	if !hasAll {
		return o
	}
	if !ok {
		return all
	}
	if o.Indexing == "" {
		o.Indexing = all.Indexing
	}
	if o.Storage == "" {
		o.Storage = all.Storage
	}
	if o.Analyzer == "" {
		o.Analyzer = all.Analyzer
	}
	if o.TermVector == "" {
		o.TermVector = all.TermVector
	}
	o.Suggestions = o.Suggestions || all.Suggestions
	if o.Spatial == nil {
		o.Spatial = all.Spatial
	}
	return o
}
