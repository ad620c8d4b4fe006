package transfer

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// importRecord applies the selected parts of a database record, and skips the invalid ones. In
// Rookery's own dumps, a part of the wrong JSON type is an error, because it indicates damage.
func (imp *importer) importRecord(ctx context.Context, record jsondoc.Value, origin dump.Origin, log *messageLog) error {
	for name, value := range record.Fields() {
		if value.IsNull() || name == "DatabaseName" || name == headerName {
			continue
		}
		err := imp.importRecordPart(ctx, name, value, log)
		if _, malformed := errors.AsType[*dump.ShapeError](err); malformed && origin != dump.RavenDB {
			return err
		}
		if err := imp.skipInvalidPart(name, err, log); err != nil {
			return err
		}
	}
	return nil
}

// deferredParts lists the parts of the record that are applied after the data. Otherwise each
// document would get an extra revision, a document could expire before its counters arrive, and a
// time series could be rolled up and trimmed while it is incomplete. A schema would reject the
// documents that are older than it.
var deferredParts = []string{"Revisions", "Expiration", "TimeSeries", state.SchemaValidationProperty, state.DataArchivalProperty}

// importRecordPart applies one part of a database record, or saves it for finishRecord.
func (imp *importer) importRecordPart(ctx context.Context, name string, value jsondoc.Value, log *messageLog) error {
	selected := imp.options.OperateOnDatabaseRecordType
	if kind, ok := selectedOngoingKind(name, selected); ok {
		return imp.importOngoing(ctx, kind, value, log)
	}
	switch {
	case name == settingsPart && slices.Contains(selected, name):
		return imp.importSettings(ctx, value, log)
	case name == state.UniqueProperty && slices.Contains(selected, settingsPart):
		return imp.guarantees.parseConstraints(value)
	case name == conflictSolverPart && slices.Contains(selected, name):
		return imp.importConflictSolver(ctx, value)
	case !slices.Contains(recordParts, name) || !slices.Contains(selected, name):
		imp.noteSkippedPart(name, value, log)
		return nil
	case slices.Contains(deferredParts, name):
		if len(value.Raw()) > recordBytesMax {
			return &dump.TooLargeError{What: "bytes of the configuration of " + name, Max: recordBytesMax}
		}
		imp.deferredRecord[name] = slices.Clone(value.Raw())
		return nil
	case name == state.BackupsProperty:
		return imp.importBackupTasks(ctx, value, log)
	case name == string(state.Analyzers), name == string(state.Sorters):
		return imp.importCode(ctx, state.CodeKind(name), value, log)
	}
	return imp.putRecordPart(ctx, name, value.Raw())
}

// finishRecord applies the deferred parts of the record. The committer must have exited.
func (imp *importer) finishRecord(ctx context.Context) error {
	t := &imp.committer.tally
	for _, name := range deferredParts {
		value, ok := imp.deferredRecord[name]
		if !ok {
			continue
		}
		err := imp.putRecordPart(ctx, name, value)
		if err == nil && name == "TimeSeries" && imp.restore == nil && t.counts[dump.TimeSeries].WrittenCount > 0 {
			t.note("the file's time series configuration now applies: if it has retention times, older entries will be removed")
		}
		if err := imp.skipInvalidPart(name, err, &t.messageLog); err != nil {
			return err
		}
	}
	return imp.importGuarantees(ctx, &t.messageLog)
}

// skipInvalidPart logs err as an omission if the named part of the record has caused it. It returns
// other errors, and all errors in Rookery's own backups, which must be restored exactly.
func (imp *importer) skipInvalidPart(name string, err error, log *messageLog) error {
	if err == nil || !isItemFault(err) || imp.restore != nil && imp.restore.header != nil {
		return err
	}
	log.omit(skippedPartFormat, name, err)
	return nil
}

const skippedPartFormat = "%s of the database record was skipped: %v"

// noteSkippedPart explains why a part of the record is not imported, unless it configures nothing.
func (imp *importer) noteSkippedPart(name string, value jsondoc.Value, log *messageLog) {
	if slices.Contains([]string{`{}`, `[]`, `false`, `"Unlock"`}, string(value.Raw())) {
		return
	}
	defaults := dump.DefaultOptions().OperateOnDatabaseRecordType
	_, isOngoing := selectedOngoingKind(name, defaults)
	isDeselected := slices.Contains(defaults, name) && !slices.Contains(imp.options.OperateOnDatabaseRecordType, name)
	switch {
	case isOngoing || isDeselected || name == state.UniqueProperty:
		log.note(skippedPartFormat, name, "the options exclude it")
	case name == "UnusedDatabaseIds" || name == "IndexesHistory":
		log.note(skippedPartFormat, name, "it describes the past of the source database")
	case strings.HasSuffix(name, "ConnectionStrings"):
		log.omit(skippedPartFormat, name, "an import copies no credentials; create those that you need: "+listNames(value))
	default:
		log.omit(skippedPartFormat, name, "this version does not import it")
	}
}

// listNames lists the first property names of an object, or of the objects in an array. The values
// are not shown, because they may be secrets.
func listNames(v jsondoc.Value) string {
	objects := []jsondoc.Value{v}
	if v.Kind() == jsondoc.Array {
		objects = slices.Collect(v.Items())
	}
	var names []string
	for _, object := range objects {
		for name := range object.Fields() {
			if len(names) == listedNamesMax {
				return strings.Join(names, ", ") + " and more"
			}
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}
