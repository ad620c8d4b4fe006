package index

import (
	"cmp"

	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// defaultArchivedBehavior returns the behavior of a definition that specifies none.
func (d *Definition) defaultArchivedBehavior() docstore.ArchivedBehavior {
	if d.SourceType != SourceDocuments {
		return docstore.IncludeArchived
	}
	return docstore.ExcludeArchived
}

func (s spec) archivedBehavior() docstore.ArchivedBehavior {
	if s.static != nil {
		return cmp.Or(s.static.Archived, s.static.defaultArchivedBehavior())
	}
	return s.automatic.Archived
}

// FillDefaults completes a definition that specifies no behavior for archived documents. An
// existing index keeps its behavior, and a new index on documents takes it from the settings. An existing
// index also keeps integer division, because applications send their definitions again at each start.
func (s *Set) FillDefaults(d *Definition) {
	if current, _ := s.desiredSpec(d.Name); current.static != nil {
		d.Archived = cmp.Or(d.Archived, current.static.Archived)
		if isSet, _ := current.static.boolSetting(IntegerDivisionSetting); isSet {
			d.DefaultToIntegerDivision()
		}
	} else if d.SourceType == SourceDocuments {
		d.Archived = cmp.Or(d.Archived, s.opts.Defaults.StaticArchived)
	}
}
