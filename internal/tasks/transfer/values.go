package transfer

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/tasks/expiry"
)

// This file exports and imports the cluster-level state of a database: identities, compare-exchange
// values and parts of the database record.

func (e *exporter) exportIdentities() error {
	return e.exportClusterItems(dump.Identities, func(v *values.View, add func(text []byte) error) error {
		for identity, err := range v.Identities() {
			if err != nil {
				return err
			}
			text := jsondoc.AppendString([]byte(`{"Key":`), identity.Name)
			text = strconv.AppendInt(append(text, `,"Value":`...), identity.Last, 10)
			if err := add(append(text, '}')); err != nil {
				return err
			}
		}
		return nil
	})
}

// exportCompareExchange writes the compare-exchange values. A backup also records in its position
// the Raft index up to which it has the values, and an incremental backup writes only the values
// that have changed after the previous backup's Raft index.
//
// It omits the atomic guards that cluster-wide transactions wrote, because an import derives them
// from the change vectors of their documents (see isClusterWide). It includes the guards that
// their documents' change vectors do not reflect (see values.CompareExchange.IsDetachedGuard).
func (e *exporter) exportCompareExchange() error {
	return e.exportClusterItems(dump.CompareExchange, func(v *values.View, add func(text []byte) error) error {
		list, after := v.List(""), uint64(0)
		if b := e.backup; b != nil {
			var err error
			if b.position.Values, err = v.Index(); err != nil {
				return err
			}
			list, after = v.All(), b.after.Values
		}
		for value, err := range list {
			if err != nil {
				return err
			}
			if values.IsGuardKey(value.Key) && !value.IsDetachedGuard() || value.Index <= after {
				continue
			}
			text := jsondoc.AppendString([]byte(`{"Key":`), value.Key)
			text = append(append(text, `,"Value":`...), value.Value...)
			if err := add(append(text, '}')); err != nil {
				return err
			}
		}
		return nil
	})
}

// exportClusterItems calls its callback with a snapshot of the cluster's values, and writes each
// item that it passes to add.
func (e *exporter) exportClusterItems(kind dump.Kind, read func(v *values.View, add func(text []byte) error) error) error {
	err := e.cluster.ViewValues(func(v *values.View) error {
		return read(v, func(text []byte) error {
			e.tally.counts[kind].ReadCount++
			e.tally.counts[kind].WrittenCount++
			e.textBytes += int64(len(text))
			return errors.Join(e.out.add(kind, text), e.ctx.Err())
		})
	})
	e.report(e.currentReport("Exporting " + kind.String() + "."))
	return err
}

// recordParts lists the parts (top-level properties) of the database record that this version
// transfers, apart from ongoing tasks (ongoing.go). It uses the names that clients give in the
// option OperateOnDatabaseRecordType. An import applies them before the documents, except for the
// deferredParts.
var recordParts = []string{
	"DocumentsCompression", "TimeSeries", "Expiration", "Refresh", "Client", "Revisions", string(state.Analyzers),
	string(state.Sorters), state.BackupsProperty, state.SchemaValidationProperty, state.DataArchivalProperty,
}

// exportRecord writes the selected parts of the database record.
func (e *exporter) exportRecord() error {
	record, err := e.cluster.Record()
	if err != nil {
		return err
	}
	text := jsondoc.AppendString([]byte(`{"DatabaseName":`), record.Name)
	if e.backup != nil {
		text = append(append(text, `,"`+headerName+`":`...), state.MustMarshal(&e.backup.header)...)
	}
	for _, part := range recordParts {
		if !slices.Contains(e.options.OperateOnDatabaseRecordType, part) {
			continue
		}
		value := record.ActiveField(part)
		if part == "Client" && record.Client != nil {
			value = record.Client.JSON
		}
		if part == state.BackupsProperty {
			if value, err = encodeBackupTasks(record); err != nil {
				return err
			}
		}
		if len(value) > 0 && string(value) != "null" {
			text = append(append(text, `,"`+part+`":`...), value...)
		}
	}
	if slices.Contains(e.options.OperateOnDatabaseRecordType, settingsPart) {
		text = appendGuarantees(text, record)
	}
	text = appendOngoing(text, record, e.options.OperateOnDatabaseRecordType)
	e.tally.counts[dump.DatabaseRecord].ReadCount++
	e.tally.counts[dump.DatabaseRecord].WrittenCount++
	return e.out.add(dump.DatabaseRecord, append(text, '}'))
}

// putCompareExchange stores compare-exchange values, overwriting existing ones. A write succeeds
// only if it gives the Raft index at which its value was last changed. putCompareExchange therefore
// reads these Raft indexes first, and tries again if a value changes in between.
func (imp *importer) putCompareExchange(ctx context.Context, writes []values.ExchangeWrite) error {
	for attempt := 0; ; attempt++ {
		if err := imp.cluster.ViewValues(func(v *values.View) error {
			for i := range writes {
				current, _, err := v.Get(writes[i].Key)
				if err != nil {
					return err
				}
				writes[i].Index = current.Index
			}
			return nil
		}); err != nil {
			return err
		}
		err := imp.cluster.Propose(ctx, values.Transaction{Name: imp.db.Name(), Exchanges: writes})
		if _, conflict := errors.AsType[*values.TransactionConflictError](err); !conflict || attempt == exchangeAttemptsMax {
			return err
		}
	}
}

func (imp *importer) putRecordPart(ctx context.Context, name string, value []byte) error {
	if err := checkRecordPart(ctx, name, value); err != nil {
		return err
	}
	switch {
	case name == "Client":
		return imp.cluster.Propose(ctx, state.PutClientConfiguration{Name: imp.db.Name(), Configuration: slices.Clone(value)})
	case name == state.SchemaValidationProperty && imp.restore == nil:
		return state.RetryOnRecordConflict(func() error { return imp.mergeSchemas(ctx, value) })
	}
	return imp.putRecordField(ctx, name, value, 0)
}

// mergeSchemas adds the imported schemas to those of the database.
func (imp *importer) mergeSchemas(ctx context.Context, imported []byte) error {
	record, err := imp.cluster.Record()
	if err != nil {
		return err
	}
	merged, err := validation.MergeConfigurations(record.ActiveField(state.SchemaValidationProperty), imported)
	if err != nil {
		return err
	}
	return imp.putRecordField(ctx, state.SchemaValidationProperty, merged, record.Etag)
}

// putRecordField replaces a property of the record, if the record has the given etag. 0 means any.
func (imp *importer) putRecordField(ctx context.Context, name string, value []byte, etag uint64) error {
	fields := append(jsondoc.AppendString([]byte{'{'}, name), ':')
	fields = append(append(fields, state.Activate(name, value)...), '}')
	return imp.cluster.Propose(ctx, state.PutRecordFields{Name: imp.db.Name(), Fields: fields, Expected: etag})
}

// checkRecordPart rejects a configuration that a database could not apply.
func checkRecordPart(ctx context.Context, name string, value []byte) (err error) {
	switch name {
	case "Revisions":
		_, err = docpolicy.ParseRevisionConfig(value)
	case "DocumentsCompression":
		_, err = docpolicy.ParseCompression(value)
	case "Expiration":
		_, err = expiry.ParseConfiguration(docstore.Expiration, value)
	case state.DataArchivalProperty:
		_, err = expiry.ParseConfiguration(docstore.Archival, value)
	case state.SchemaValidationProperty:
		err = validation.CheckConfiguration(ctx, value)
	case "Refresh":
		_, err = expiry.ParseConfiguration(docstore.Refresh, value)
	case "TimeSeries":
		_, err = timeseries.ParseConfiguration(value)
	}
	return err
}
