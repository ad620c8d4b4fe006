package backup

import (
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// draft records how much of an unfinished snapshot is stored in a target, so that the snapshot can
// be resumed. Its slices are only appended to or replaced, so a shallow copy does not change
// afterwards.
type draft struct {
	Manifest archive.Manifest // lists the database's indexes whose environments are completely copied
	Copy     envCopy
}

// envCopy is the progress of copying one storage environment. Name is the directory of an index, or
// empty for the documents, and ID is the ID of the environment.
type envCopy struct {
	Name string
	ID   string
	// Since is the commit at which the parent backup began to copy this environment, so only the
	// pages written after it are needed. It is 0 if the copy includes every page.
	Since  storage.TxID
	Parts  []archive.Part
	Ranges []pageRange // ascending; the last range ends at noEnd
}

// pageRange describes the pages from the End of the previous range up to, but not including, End.
// Of these, the pages written after Since remain to be copied.
//
// A new backup, its later rounds and a resumed backup differ only in their ranges. For example, a
// full backup that began at commit c and was interrupted at page 100 has two ranges: the pages
// below 100 that were written after c, and all pages from 100 on.
type pageRange struct {
	End   storage.PageNo
	Since storage.LogPoint
}

// noEnd is the End of a range that extends to the end of the data file.
const noEnd = storage.PageNo(math.MaxInt64)

// allPagesSince returns a single range that selects every page written after p.
func allPagesSince(p storage.LogPoint) []pageRange { return []pageRange{{End: noEnd, Since: p}} }

// remainingRanges returns the ranges that remain to be copied after a storage.Export, which began
// at the commit exportStart, has copied the selected pages below nextPage. Those pages need to be
// copied again only if they were written after exportStart.
func remainingRanges(ranges []pageRange, exportStart storage.LogPoint, nextPage storage.PageNo) []pageRange {
	for len(ranges) > 0 && ranges[0].End <= nextPage {
		ranges = ranges[1:]
	}
	return append([]pageRange{{End: nextPage, Since: exportStart}}, ranges...)
}

// canResume reports whether the copy is of the named environment, and env's history includes all
// points from which the copy continues.
func (c *envCopy) canResume(name string, env *storage.Env) bool {
	return c.Name == name && c.ID == env.Identity().ID &&
		!slices.ContainsFunc(c.Ranges, func(r pageRange) bool { return r.Since.Tx != 0 && !env.DescendsFrom(r.Since) })
}

// resumableDraft returns the interrupted snapshot to resume in a target, or nil. An interrupted
// full backup is resumed even if an incremental one was requested.
//
// A draft is discarded if it no longer fits the timeline, the configuration or the required object
// lock; if it is too old, or a newer backup exists; if it is incremental and its parent is not
// up.parent; if the target has an unreadable manifest under its ID or a later one; or if one of its
// files is missing or has the wrong size.
func (r *backupRun) resumableDraft(up *targetUpload) *draft {
	r.mu.Lock()
	d := up.state.Draft
	r.mu.Unlock()
	if d == nil {
		return nil
	}
	m := &d.Manifest
	switch {
	case m.Timeline != up.timeline.Name() || m.Continuous != r.config.Continuous || !r.lockSuffices(m.KeepUntil):
	case r.opts.Now().Sub(m.ID.Time()) > draftAgeMax || up.lastID() >= m.ID:
	case !m.Full() && (up.parent == nil || up.parent.ID != m.Parent):
	case d.isListedIn(up.catalog):
		return d
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	up.state.Draft = nil
	return nil
}

// isListedIn reports whether c lists all files of the draft with their expected sizes. The draft
// has no manifest in the target yet, so the catalog lists its files under Unclaimed.
func (d *draft) isListedIn(c *archive.Catalog) bool {
	sizes := map[string]int64{}
	for _, group := range c.Unclaimed {
		if group.ID == d.Manifest.ID {
			for _, f := range group.Files {
				sizes[f.Name] = f.Size
			}
		}
	}
	m := d.Manifest
	m.Documents = &archive.Environment{Parts: d.Copy.Parts}
	return !slices.ContainsFunc(m.Objects(), func(o archive.Object) bool { return sizes[o.Name] != o.Size })
}
