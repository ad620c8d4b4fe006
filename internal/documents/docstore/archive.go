package docstore

import (
	"bytes"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/storage"
)

// The flag Archived decides whether a document is archived. Each put makes the metadata property
// @archived agree with the flag.
const (
	archivedProperty  = "@archived"
	archiveAtProperty = "@archive-at"
	flagsProperty     = "@flags"
)

// ArchiveChange is the effect of a put on the flag Archived.
type ArchiveChange uint8

// The changes of the flag Archived.
const (
	KeepArchived ArchiveChange = iota
	SetArchived
	ClearArchived
)

// ArchiveChangeTo returns the change that gives a document the flag Archived if flags has it.
func ArchiveChangeTo(flags Flags) ArchiveChange {
	if flags&Archived != 0 {
		return SetArchived
	}
	return ClearArchived
}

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

// SetHasArchival sets whether the database has a configuration of data archival, even a disabled one.
// Without one, @archived and an invalid @archive-at are ordinary metadata, as in earlier releases.
func (s *Store) SetHasArchival(has bool) { s.hasArchival.Store(has) }

// updateArchived sets the flag Archived for the write, and adapts the metadata to it. An archived
// document has no @archive-at.
func (w *write) updateArchived(in *Put) {
	if w.err != nil {
		return
	}
	wasArchived := w.newFlags&Archived != 0
	isArchived := w.willBeArchived(in)
	if w.newFlags &^= Archived; isArchived {
		w.newFlags |= Archived
	}
	data, hasArchival := w.input.data, w.store.hasArchival.Load()
	switch {
	case w.input.archiveAtErr != nil && hasArchival && !in.isExemptFromValidation():
		w.err = w.input.archiveAtErr
	case isArchived:
		if data, w.err = jsondoc.Remove(data, []string{metadataProperty, archiveAtProperty}); w.err == nil {
			data, w.err = jsondoc.Set(data, []string{metadataProperty, archivedProperty}, []byte("true"))
		}
	case w.input.hasArchivedProperty && (wasArchived || hasArchival) && w.clusterTx.Index == 0:
		data, w.err = jsondoc.Remove(data, []string{metadataProperty, archivedProperty})
	default:
		return
	}
	w.parseInput(Put{ID: w.id, Data: data})
}

func (w *write) willBeArchived(in *Put) bool {
	switch {
	case in.Archive != KeepArchived:
		return in.Archive == SetArchived
	case w.clusterTx.Index != 0 && !w.followsUnseenWrite(): // see PrepareClusterPut
		return hasArchivedFlag(w.input.meta)
	case w.conflicted: // the body of the chosen version decides
		return w.newFlags&Archived != 0 && w.input.hasArchivedProperty
	}
	return w.newFlags&Archived != 0
}

// followsUnseenWrite reports whether a serial cluster-wide write replaces a version that is newer than
// the one that its proposer read.
func (w *write) followsUnseenWrite() bool {
	return w.clusterTx.Serial && w.clusterTx.Base != nil && !containsVectorText(*w.clusterTx.Base, string(w.oldVector))
}

func hasArchivedFlag(metadata jsondoc.Value) bool {
	flags, ok := metadata.Field(flagsProperty)
	return ok && ParseFlags(flags.Str())&Archived != 0
}

// PrepareClusterPut validates a document for a cluster-wide transaction, and returns the document to
// propose. Its @flags records whether it is archived, because all replicas must get the same result,
// whichever version they have when they apply the transaction. ClusterTx.Serial is the exception.
func (s *Store) PrepareClusterPut(tx storage.Tx, id string, data jsondoc.Doc) (jsondoc.Doc, error) {
	if _, err := s.Validate(id, data); err != nil {
		return nil, err
	}
	input, err := parseInput(id, data)
	if err != nil {
		return nil, err
	}
	if input.archiveAtErr != nil && s.hasArchival.Load() {
		return nil, input.archiveAtErr
	}
	row, exists, err := s.documents.Get(tx, FoldCase(id))
	if err != nil {
		return nil, err
	}
	isArchived := exists && rowFlags(&row)&Archived != 0
	if isArchived || s.hasArchival.Load() {
		data, err = jsondoc.Remove(data, []string{metadataProperty, archivedProperty})
	}
	switch {
	case err != nil:
	case isArchived:
		data, err = jsondoc.Set(data, []string{metadataProperty, flagsProperty}, []byte(`"Archived"`))
	case hasArchivedFlag(input.meta):
		data, err = jsondoc.Remove(data, []string{metadataProperty, flagsProperty})
	}
	return data, err
}

// ScheduleArchival sets the @archive-at of a document, unless it is missing or already archived.
func (s *Store) ScheduleArchival(tx *storage.WriteTx, id string, at time.Time) error {
	d, ok, err := s.Get(tx, id)
	if !ok || d.Flags&Archived != 0 {
		return err
	}
	date := jsondoc.AppendString(nil, string(timestamp.Append(nil, at.UTC())))
	data, err := jsondoc.Set(bytes.Clone(d.Data), []string{metadataProperty, archiveAtProperty}, date)
	if err == nil {
		_, err = s.Put(tx, Put{ID: d.ID, Data: data, Separator: NoSeparator, SkipUnchanged: true, SkipValidation: true})
	}
	return err
}

// Unarchive clears the flag Archived of a document, if it has the flag.
func (s *Store) Unarchive(tx *storage.WriteTx, id string) error {
	d, ok, err := s.Get(tx, id)
	if ok && d.Flags&Archived != 0 {
		_, err = s.Put(tx, Put{ID: d.ID, Data: bytes.Clone(d.Data), Separator: NoSeparator, Archive: ClearArchived, SkipValidation: true})
	}
	return err
}
