package version

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// The flag Archived decides whether a document is archived. Each put makes the metadata property
// @archived agree with the flag.
const (
	ArchivedProperty  = "@archived"
	ArchiveAtProperty = "@archive-at"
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
func ArchiveChangeTo(flags docrow.Flags) ArchiveChange {
	if flags&docrow.Archived != 0 {
		return SetArchived
	}
	return ClearArchived
}

// updateArchived sets the flag Archived, and adapts the metadata of the input to it. An archived
// document has no @archive-at.
func (c *Change) updateArchived(old *Head, req *Request, cfg *docpolicy.Config) (err error) {
	in := &req.Input
	data := in.Data
	c.Flags &^= docrow.Archived
	hasStrayProperty := in.hasArchivedProperty && (old.Flags&docrow.Archived != 0 || cfg.HasArchival)
	switch {
	case in.ArchiveAtErr != nil && cfg.HasArchival && req.Source.ChecksSchema():
		return in.ArchiveAtErr
	case isArchivedAfter(old, req):
		c.Flags |= docrow.Archived
		data, err = jsondoc.Remove(data, []string{metadataProperty, ArchiveAtProperty})
		if err == nil {
			data, err = jsondoc.Set(data, []string{metadataProperty, ArchivedProperty}, []byte("true"))
		}
	case hasStrayProperty && rules[req.Source].archived != archivedPrepared:
		data, err = jsondoc.Remove(data, []string{metadataProperty, ArchivedProperty})
	default:
		return nil
	}
	if err == nil {
		*in, err = ParseInput(req.ID, data)
	}
	return err
}

// isArchivedAfter reports whether the document is archived after a put.
func isArchivedAfter(old *Head, req *Request) bool {
	wasArchived := old.Flags&docrow.Archived != 0
	switch r := rules[req.Source].archived; {
	case r == archivedSet:
		return true
	case r != archivedKept && req.Archive != KeepArchived:
		return req.Archive == SetArchived
	case old.State == InConflict: // The body of the chosen version decides.
		return wasArchived && req.Input.hasArchivedProperty
	}
	return wasArchived
}
