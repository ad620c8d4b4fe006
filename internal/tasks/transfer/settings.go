package transfer

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

// settingsPart is the part of the record with the settings. Its option also selects the unique
// constraints, for which clients have no name.
const settingsPart = "Settings"

// importSettings adds the usable settings in value to the database's settings, and logs the others
// as omissions. It saves the guarantees for importGuarantees.
func (imp *importer) importSettings(ctx context.Context, value jsondoc.Value, log *messageLog) error {
	settings, err := parseSettings(value)
	if err != nil {
		return err
	}
	imp.guarantees.settings = carriedSettings(settings)
	// An empty value sets nothing.
	maps.DeleteFunc(settings, func(key, value string) bool {
		return value == "" || state.IsGuaranteeSetting(key) || strings.EqualFold(key, languageSetting)
	})
	if len(settings) == 0 {
		return nil
	}
	if imp.options.Admin == nil {
		log.omit(skippedPartFormat, settingsPart, "a restore takes only the consistency settings from a dump; "+
			"set the others that you need: "+listNames(value))
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		if err := imp.options.Admin.CheckSetting(key, settings[key]); err != nil {
			log.omit(skippedPartFormat, "a setting", err)
			delete(settings, key)
		}
	}
	record, err := imp.cluster.Record()
	if err != nil || maps.Equal(record.SettingsWith(settings), record.Settings) {
		return err
	}
	if err := imp.options.Admin.MergeSettings(ctx, settings); err != nil {
		return err
	}
	keys := slices.Sorted(maps.Keys(settings))
	log.note("settings imported: %s; disable and enable the database to apply them", strings.Join(keys, ", "))
	return nil
}

// parseSettings parses an object of settings, or RavenDB's array of objects with one setting each.
func parseSettings(value jsondoc.Value) (map[string]string, error) {
	if len(value.Raw()) > settingsBytesMax {
		return nil, fault.Errorf(fault.TooLarge, "it is larger than %d bytes", settingsBytesMax)
	}
	objects := []jsondoc.Value{value}
	if value.Kind() == jsondoc.Array {
		objects = slices.Collect(value.Items())
	}
	settings := map[string]string{}
	for _, object := range objects {
		parsed, err := state.ParseSettings(object.Raw())
		if err != nil {
			return nil, fault.Errorf(fault.Invalid, "it is not a list of settings: %w", err)
		}
		maps.Copy(settings, parsed)
	}
	return settings, nil
}

const conflictSolverPart = "ConflictSolverConfig"

// importConflictSolver replaces the configuration of conflict resolution. It is not deferred,
// because it must apply to the conflicts in the file.
func (imp *importer) importConflictSolver(ctx context.Context, value jsondoc.Value) error {
	switch {
	case value.Kind() == jsondoc.Object && value.Len() == 0:
		return nil
	case !imp.options.ByOperator:
		// The kind Forbidden would stop the whole import.
		return fault.Errorf(fault.Invalid, "configuring conflict resolution needs the clearance Operator")
	case len(value.Raw()) > recordBytesMax:
		return fault.Errorf(fault.TooLarge, "it is larger than %d bytes", recordBytesMax)
	}
	solver, err := resolution.Parse(value.Raw())
	if err != nil {
		return err
	}
	engine, _ := imp.db.Scripts()
	if err := solver.Check(engine); err != nil {
		return err
	}
	return imp.putRecordPart(ctx, conflictSolverPart, value.Raw())
}
