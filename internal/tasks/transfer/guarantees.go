package transfer

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// A dump carries the guarantees of its database: the consistency settings and the unique constraints.
// An import gives them to a new database. It never changes those of a database that is in use,
// because the request does not name them, and reports the differences as omissions.

// fileGuarantees holds the guarantees of a file until its data has been written. They come last,
// because a strict database can hold data that it would not accept, such as a large attachment from
// before its switch.
type fileGuarantees struct {
	settings    map[string]string // as carriedSettings returns them
	constraints []state.UniqueDefinition
	// hasOwnDocuments is set if the database had documents that are not from the file.
	hasOwnDocuments bool
}

var errOwnDocuments = fault.Errorf(fault.Invalid,
	"an import does not change the guarantees of a database that already has documents: change them yourself if you need it")

// languageSetting is handled like a guarantee, because the results of queries depend on it.
const languageSetting = "Indexing.Auto.SearchAnalyzer"

// carriedSettings returns the settings that belong in a dump, with canonical keys.
func carriedSettings(settings map[string]string) map[string]string {
	carried := state.Guarantees(settings)
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		if strings.EqualFold(key, languageSetting) && settings[key] != "" {
			carried[languageSetting] = settings[key]
		}
	}
	return carried
}

// promisesNothing reports whether value is the weakest consistency mode or write concern.
func promisesNothing(value string) bool {
	return value == state.AvailableMode || value == state.LocalWriteConcern
}

// appendGuarantees appends the guarantees of d as JSON properties, each preceded by a comma. Other
// settings are not exported, because they describe a deployment and may be secret.
func appendGuarantees(text []byte, d *state.Database) []byte {
	settings := carriedSettings(d.Settings)
	maps.DeleteFunc(settings, func(_, value string) bool { return promisesNothing(value) })
	if len(settings) > 0 {
		text = append(append(text, `,"`+settingsPart+`":`...), state.MustMarshal(settings)...)
	}
	if constraints := d.ActiveUniqueDefinitions(); len(constraints) > 0 {
		text = append(append(text, `,"`+state.UniqueProperty+`":`...), state.MustMarshal(constraints)...)
	}
	return text
}

func (g *fileGuarantees) parseConstraints(value jsondoc.Value) error {
	if len(value.Raw()) > recordBytesMax {
		return &dump.TooLargeError{What: "bytes of unique constraints", Max: recordBytesMax}
	}
	var constraints []state.UniqueDefinition
	if json.Unmarshal(value.Raw(), &constraints) != nil {
		return &dump.ShapeError{Msg: state.UniqueProperty + " of the database record must be an array of constraints"}
	}
	g.constraints = constraints
	return nil
}

// detectOwnDocuments sets hasOwnDocuments. It runs before the first write, when the file has been
// read up to the marker, so that the documents of an interrupted attempt do not count.
func (imp *importer) detectOwnDocuments() error {
	if imp.options.DryRun || imp.restore != nil || imp.file.Format() != dump.Dump {
		return nil
	}
	stats, err := imp.db.Stats()
	if err != nil {
		return err
	}
	imp.guarantees.hasOwnDocuments = stats.Documents.Documents > imp.file.Report().Read[dump.Documents]
	return nil
}

// importGuarantees applies the guarantees of the file that the database lacks, and logs the outcome
// of each.
func (imp *importer) importGuarantees(ctx context.Context, log *messageLog) error {
	g := &imp.guarantees
	if len(g.settings)+len(g.constraints) == 0 {
		return nil
	}
	record, err := imp.cluster.Record()
	if err != nil {
		return err
	}
	current := carriedSettings(record.Settings)
	if imp.db.RequiresMajority() { // It may be a setting of the server.
		current[state.WriteConcernSetting] = state.MajorityWriteConcern
	}
	for _, key := range slices.Sorted(maps.Keys(g.settings)) {
		value := g.settings[key]
		switch {
		case value == current[key], current[key] == "" && promisesNothing(value):
			continue
		case current[key] != "":
			err = fault.Errorf(fault.Invalid, "the database keeps its own value, %s", current[key])
		default:
			err = imp.importGuaranteeSetting(ctx, key, value)
		}
		if err := log.addOutcome(fmt.Sprintf("setting %s=%.40s", key, value), err); err != nil {
			return err
		}
	}
	for _, u := range g.constraints {
		if slices.ContainsFunc(record.ActiveUniqueDefinitions(), u.Equal) {
			continue
		}
		subject := fmt.Sprintf("unique constraint %.200q on %.200s (%.200s)", u.Name, u.Collection, strings.Join(u.Fields, ", "))
		if u.Where != "" {
			subject += fmt.Sprintf(" where %.200s", u.Where)
		}
		if err := log.addOutcome(subject, imp.importConstraint(ctx, u)); err != nil {
			return err
		}
	}
	return nil
}

func (imp *importer) importGuaranteeSetting(ctx context.Context, key, value string) error {
	if imp.guarantees.hasOwnDocuments {
		return errOwnDocuments
	}
	change := map[string]string{key: value}
	if admin := imp.options.Admin; admin != nil {
		if err := admin.CheckSetting(key, value); err != nil {
			return fault.Errorf(fault.Invalid, "%w", err)
		}
		return admin.MergeSettings(ctx, change)
	}
	// A database that is being restored has one replica, and no other writers.
	record, err := imp.cluster.Record()
	if err != nil {
		return err
	}
	return imp.cluster.Propose(ctx, state.PutSettings{Name: record.Name, Settings: state.MustMarshal(record.SettingsWith(change))})
}

func (imp *importer) importConstraint(ctx context.Context, u state.UniqueDefinition) error {
	switch {
	case imp.guarantees.hasOwnDocuments:
		return errOwnDocuments
	case imp.options.Admin == nil:
		return fault.Errorf(fault.Invalid, "a restore does not check a dump for duplicates: add the constraint again")
	}
	return imp.options.Admin.DeclareUnique(ctx, u)
}

// addOutcome logs that subject was imported, or that it was refused with err. It returns any error
// that is not a refusal.
func (l *messageLog) addOutcome(subject string, err error) error {
	switch kind := fault.Of(err); {
	case err == nil:
		l.note("%s was imported", subject)
	case kind == fault.Invalid || kind == fault.Conflict:
		l.omit("%s was skipped: %v", subject, err)
	default:
		return err
	}
	return nil
}
