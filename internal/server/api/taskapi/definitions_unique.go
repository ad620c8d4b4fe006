package taskapi

import (
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/constraint"
	"github.com/rookerydb/rookery/internal/tasks/deploy"
)

// uniqueConstraintKind returns the deploy.Kind for unique constraints. A changed constraint needs a
// new name, because replacing it in place would leave writes unchecked in between.
func (d deployment) uniqueConstraintKind() *deploy.Kind {
	return &deploy.Kind{
		Name: "UniqueConstraint", Folder: "unique-constraints", OmitZero: true,
		List: func() (list []deploy.Stored, _ error) {
			for _, definition := range d.record.ActiveUniqueDefinitions() {
				list = append(list, deploy.Stored{Name: definition.Name, Text: state.MustMarshal(definition)})
			}
			return list, nil
		},
		Normalize: func(_ string, text []byte, _ *deploy.Stored) ([]byte, error) {
			definition, err := constraint.ParseDefinition(text)
			if existing, ok := d.record.UniqueConstraint(definition.Name); ok && existing.Equal(definition) {
				definition = existing.UniqueDefinition // It may differ in case.
			}
			return state.MustMarshal(definition), err
		},
		Prepare: func(c *deploy.Change, all []*deploy.Change) error {
			if c.Action == deploy.Delete {
				return nil
			}
			definition, _ := constraint.ParseDefinition(c.Text()) // Normalize has already parsed this text.
			switch plannedMode(all) {
			case state.StrictMode:
				return d.record.CheckUniqueName(definition)
			case state.AvailableMode:
				return fault.Errorf(fault.Invalid, "unique constraints need a strict database: set Mode in settings/consistency.json to Strict")
			}
			return d.record.CheckNewUniqueConstraint(definition)
		},
		Warn: d.uniqueConstraintWarnings,
		Apply: func(c *deploy.Change) error {
			ctx := d.r.HTTP.Context()
			constraints, err := d.server.Constraints(ctx, d.record.Name)
			if err != nil {
				return err
			}
			if c.Action == deploy.Delete {
				return constraints.Remove(ctx, c.Name)
			}
			definition, _ := constraint.ParseDefinition(c.Text())
			return constraints.Declare(ctx, definition)
		},
	}
}

func (d deployment) uniqueConstraintWarnings(c *deploy.Change) (warnings []string, _ error) {
	ctx := d.r.HTTP.Context()
	constraints, err := d.server.Constraints(ctx, d.record.Name)
	if err != nil {
		return nil, err
	}
	definition, _ := constraint.ParseDefinition(c.Text())
	hints, err := constraints.Hints(ctx, definition)
	for _, hint := range hints {
		warnings = append(warnings, hint.Message)
	}
	return warnings, err
}
