package dump

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
)

// Filter selects the items of an export or import.
type Filter struct {
	Kinds Kinds
	// Collections restricts documents and their revisions, tombstones, conflicts, counters and time
	// series to the named collections. Names are case-insensitive, and @empty selects documents
	// without a collection. An empty list selects all. Attachment chunks have no collection and
	// always pass; the importer keeps only the contents that some document refers to.
	Collections []string
	// IncludeExpired includes documents that have expired at Now.
	IncludeExpired bool
	Now            time.Time
	// IncludeArtificial includes documents that an index has created.
	IncludeArtificial bool
	// IncludeArchived includes archived documents.
	IncludeArchived bool
}

// Keep reports whether an item passes the filter.
func (f *Filter) Keep(kind Kind, doc jsondoc.Doc) bool { return f.ExclusionReason(kind, doc) == "" }

// Reasons that ExclusionReason returns.
const (
	ExcludedKind       = "their item type is not selected"
	ExcludedCollection = "their collection is not selected"
)

// ExclusionReason returns a clause that explains why items like doc do not pass the filter, or ""
// if doc passes.
func (f *Filter) ExclusionReason(kind Kind, doc jsondoc.Doc) string {
	switch {
	case !f.Kinds.Has(kind):
		return ExcludedKind
	case !f.matchesCollections(kind, doc.Root()):
		return ExcludedCollection
	case kind != Documents:
	case !f.IncludeExpired && f.expired(doc.Root()):
		return "they have expired"
	case !f.IncludeArtificial && hasFlag(doc.Root(), "Artificial"):
		return "they are the output of an index, which creates them again"
	case !f.IncludeArchived && hasFlag(doc.Root(), "Archived"):
		return "they are archived"
	}
	return ""
}

// matchesCollections reports whether an item belongs to a selected collection, or is of a kind that
// has no collection.
func (f *Filter) matchesCollections(kind Kind, item jsondoc.Value) bool {
	path := "Collection"
	switch kind {
	case Documents, RevisionDocuments:
		path = metadataName + "." + collectionName
	case Tombstones, Conflicts, CounterGroups, TimeSeries, TimeSeriesDeletedRanges:
	default:
		return true
	}
	if len(f.Collections) == 0 {
		return true
	}
	v, _ := item.Path(path)
	return f.HasCollection(v.Str())
}

// HasCollection reports whether the named collection is selected. An empty name means @empty.
func (f *Filter) HasCollection(name string) bool {
	name = cmp.Or(name, emptyCollection)
	return len(f.Collections) == 0 || slices.ContainsFunc(f.Collections, func(c string) bool { return strings.EqualFold(c, name) })
}

// expired reports whether a document has expired at f.Now, by the same rule as the expiration job.
// A document never expires if its @expires is missing or is not a valid time.
func (f *Filter) expired(doc jsondoc.Value) bool {
	v, _ := doc.Path(metadataName + ".@expires")
	at, err := timestamp.ParseDate(v.Str())
	return err == nil && !at.After(f.Now)
}

// hasFlag reports whether a document's @flags, such as "HasRevisions, Artificial", include flag.
func hasFlag(doc jsondoc.Value, flag string) bool {
	v, ok := doc.Path(metadataName + ".@flags")
	if !ok {
		return false
	}
	for f := range strings.SplitSeq(v.Str(), ",") {
		if strings.TrimSpace(f) == flag {
			return true
		}
	}
	return false
}

// RemoveAnalyzers returns an index definition without the analyzers of its fields, so that it works
// on a server that lacks them. It does not modify def.
func RemoveAnalyzers(def jsondoc.Doc) (jsondoc.Doc, error) {
	fields, ok := def.Root().Field("Fields")
	if !ok {
		return def, nil
	}
	out := def
	for name := range fields.Fields() {
		var err error
		if out, err = jsondoc.Remove(out, []string{"Fields", name, "Analyzer"}); err != nil {
			return nil, err
		}
	}
	return out, nil
}
