package render

import (
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/operation"
)

// An operationForm says how the .NET client needs the result and the progress of an operation. The
// client creates an object of the class in the first property, "$type". It ignores the properties
// that the class lacks, but fails on one that has another type in the class.
type operationForm struct {
	resultClass, progressClass string
	detailClass                string // of the items of Details
	hasCounts                  bool   // the classes derive from SmugglerResult and its progress
}

const (
	bulkResultClass = "Documents.Operations.BulkOperationResult"
	progressClass   = "Documents.Operations.DeterminateProgress"
)

// operationFormOf returns the form for an operation.Spec.Kind.
func operationFormOf(kind string) operationForm {
	switch kind {
	case "UpdateByQuery":
		return operationForm{bulkResultClass, progressClass, bulkResultClass + "+PatchDetails", false}
	case "DeleteByQuery":
		return operationForm{bulkResultClass, progressClass, bulkResultClass + "+DeleteDetails", false}
	case "BulkInsert":
		return operationForm{bulkResultClass, "Documents.Operations.BulkInsertProgress", "", false}
	case "DatabaseExport", "DatabaseImport":
		const class = "Documents.Smuggler.SmugglerResult"
		return operationForm{class, class + "+SmugglerProgress", "", true}
	case "DatabaseBackup":
		const namespace = "Documents.Operations.Backups."
		return operationForm{namespace + "BackupResult", namespace + "BackupProgress", "", true}
	case "DatabaseRestore":
		return operationForm{"ServerWide.Operations.RestoreResult", "ServerWide.Operations.RestoreProgress", "", true}
	case "DatabaseCompact":
		return operationForm{"ServerWide.Operations.CompactionResult", "ServerWide.Operations.CompactionProgress", "", false}
	}
	return operationForm{bulkResultClass, progressClass, "", false}
}

// countedItems lists the properties of SmugglerResult that hold counts.
var countedItems = []string{
	"DatabaseRecord", "Documents", "RevisionDocuments", "Tombstones", "Conflicts", "Identities", "Indexes",
	"CompareExchange", "CompareExchangeTombstones", "Subscriptions", "ReplicationHubCertificates", "Counters",
	"TimeSeries",
}

// write appends value, which is a result or a progress of the given class.
func (f operationForm) write(r *web.Request, class string, value any, state operation.State) error {
	if !r.WantsOperationClasses() {
		return r.JSON(value)
	}
	text, err := web.MarshalOfficial(value)
	if err != nil {
		return err
	}
	doc, err := jsondoc.Parse(text)
	if err != nil || doc.Root().Kind() != jsondoc.Object {
		if r.Client().IsDotNet() {
			text = nil // The client takes only objects.
		}
		r.RawOrNull(text)
		return err
	}
	beginObject(r, class)
	for name, v := range doc.Root().Fields() {
		switch {
		case name == "Details" && f.detailClass != "" && v.Kind() == jsondoc.Array:
			f.writeDetails(r, v)
		case !f.conflictsWithClass(name, v):
			writeProperty(r, name, v)
		}
	}
	if f.hasCounts {
		err = writeCounts(r, doc.Root(), state)
	}
	r.Str(`}`)
	return err
}

// conflictsWithClass reports whether the client's class has a property of this name with another type.
func (f operationForm) conflictsWithClass(name string, v jsondoc.Value) bool {
	switch name {
	case "Details":
		return !v.IsNull()
	case "Total", "Processed":
		return v.Kind() != jsondoc.Number
	}
	return f.hasCounts && (name == "Files" || slices.Contains(countedItems, name))
}

func (f operationForm) writeDetails(r *web.Request, details jsondoc.Value) {
	r.Str(`,"Details":[`)
	for i := range details.Len() {
		r.Comma(i)
		beginObject(r, f.detailClass)
		for name, v := range details.At(i).Fields() {
			writeProperty(r, name, v)
		}
		r.Str(`}`)
	}
	r.Str(`]`)
}

// itemCounts holds the counts of one of countedItems.
type itemCounts struct {
	ReadCount, ErroredCount, SkippedCount int64
	Processed, Skipped                    bool
	Attachments                           *itemCounts `json:",omitempty"`
}

// writeCounts appends countedItems. An export or import has its counts in Items, and a restore has
// only the number of Documents.
func writeCounts(r *web.Request, report jsondoc.Value, state operation.State) error {
	items, _ := report.Field("Items")
	countsOf := func(name string) *itemCounts {
		counts, _ := items.Field(name)
		return &itemCounts{
			ReadCount:    intProperty(counts, "ReadCount"),
			ErroredCount: intProperty(counts, "ErroredCount"),
			SkippedCount: intProperty(counts, "SkippedCount"),
			Processed:    state == operation.Completed,
		}
	}
	for _, name := range countedItems {
		counts := countsOf(name)
		switch name {
		case "Documents":
			counts.ReadCount = cmp.Or(counts.ReadCount, intProperty(report, name))
			counts.Attachments = countsOf("Attachments")
		case "Counters":
			counts = countsOf("CounterGroups")
		}
		r.Str(`,"` + name + `":`)
		if err := r.JSON(counts); err != nil {
			return err
		}
	}
	return nil
}

func intProperty(object jsondoc.Value, name string) int64 {
	v, _ := object.Field(name)
	n, _ := v.Int64()
	return n
}

func beginObject(r *web.Request, class string) {
	r.Str(`{"$type":"Raven.Client.` + class + `, Raven.Client"`)
}

func writeProperty(r *web.Request, name string, v jsondoc.Value) {
	r.Str(`,`)
	r.Quote(name)
	r.Str(`:`)
	r.Raw(v.Raw())
}
