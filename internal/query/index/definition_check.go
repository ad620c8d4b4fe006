package index

import (
	"fmt"
	"maps"
	"slices"
)

// check validates a definition without compiling its maps or its reduce. The error is a
// *DefinitionError.
func (d *Definition) check() error {
	reject := func(format string, args ...any) error {
		return &DefinitionError{Name: d.Name, Reason: fmt.Sprintf(format, args...)}
	}
	if reason := checkName(d.Name); reason != "" {
		return reject("%s", reason)
	}
	if len(d.Maps) == 0 {
		return reject("it has no map")
	}
	for _, text := range d.Maps {
		if text == "" {
			return reject("a map is empty")
		}
		if detectLanguage(text) != detectLanguage(d.Maps[0]) {
			return reject("its maps are written in two languages")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.Fields)) {
		if _, reason := d.Fields[name].entryOptions(); reason != "" {
			return reject("field %q: %s", name, reason)
		}
	}
	return d.checkEnums(reject)
}

func (d *Definition) checkEnums(reject func(string, ...any) error) error {
	switch {
	case !slices.Contains([]LockMode{LockNone, LockIgnore, LockError}, d.LockMode):
		return reject("LockMode is %q; it can be Unlock, LockedIgnore or LockedError", d.LockMode)
	case !slices.Contains([]Priority{PriorityLow, PriorityNormal, PriorityHigh}, d.Priority):
		return reject("Priority is %q; it can be Low, Normal or High", d.Priority)
	case !slices.Contains([]State{StateNormal, StateDisabled, StateIdle, StateError}, d.State):
		return reject("State is %q; it can be Normal or Disabled", d.State)
	case !slices.Contains([]DeploymentMode{DeployParallel, DeployRolling}, d.DeploymentMode):
		return reject("DeploymentMode is %q; it can be Parallel or Rolling", d.DeploymentMode)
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
