package docstore

import (
	"bytes"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// ArchivedBehavior selects the documents that an index or a subscription processes. Any other value
// than the constants, such as "", means ExcludeArchived.
type ArchivedBehavior string

// The values of the property ArchivedDataProcessingBehavior.
const (
	ExcludeArchived ArchivedBehavior = "ExcludeArchived"
	IncludeArchived ArchivedBehavior = "IncludeArchived"
	ArchivedOnly    ArchivedBehavior = "ArchivedOnly"
)

// Includes reports whether a document with the given flags is processed.
func (b ArchivedBehavior) Includes(flags Flags) bool {
	return b == IncludeArchived || (flags&Archived != 0) == (b == ArchivedOnly)
}

// OmitDefault returns "" for ExcludeArchived, and otherwise b.
func (b ArchivedBehavior) OmitDefault() ArchivedBehavior {
	if b == ExcludeArchived {
		return ""
	}
	return b
}

// Check returns an error unless b is empty or one of the constants.
func (b ArchivedBehavior) Check() error {
	if b.OmitDefault() == "" || b == IncludeArchived || b == ArchivedOnly {
		return nil
	}
	return fault.Errorf(fault.Invalid, "ArchivedDataProcessingBehavior is %.40q; it can be ExcludeArchived, IncludeArchived or ArchivedOnly", b)
}

// ScheduleArchival sets the @archive-at of a document, unless it is missing or already archived.
func (s *Store) ScheduleArchival(tx *storage.WriteTx, id string, at time.Time) error {
	d, ok, err := s.Get(tx, id)
	if !ok || d.Flags&Archived != 0 {
		return err
	}
	date := jsondoc.AppendString(nil, string(timestamp.Append(nil, at.UTC())))
	data, err := jsondoc.Set(bytes.Clone(d.Data), []string{docrow.MetadataName, version.ArchiveAtProperty}, date)
	if err == nil {
		_, err = s.Put(tx, Put{ID: d.ID, Data: data, Separator: NoSeparator, SkipUnchanged: true, Source: version.Metadata})
	}
	return err
}

// Unarchive clears the flag Archived of a document, if it has the flag.
func (s *Store) Unarchive(tx *storage.WriteTx, id string) error {
	d, ok, err := s.Get(tx, id)
	if ok && d.Flags&Archived != 0 {
		_, err = s.Put(tx, Put{ID: d.ID, Data: bytes.Clone(d.Data), Separator: NoSeparator, Archive: version.ClearArchived, Source: version.Metadata})
	}
	return err
}
