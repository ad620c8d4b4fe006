package backup

import (
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// draft is a snapshot as far as it is safe in a target. Its lists are only appended to or replaced, so a copy of it stays as it is.
type draft struct {
	Manifest archive.Manifest // with the indexes that are complete
	Copy     envCopy
}

// envCopy is the environment that is being copied.
type envCopy struct {
	Name   string
	ID     string
	Since  storage.TxID // of the parent backup; 0 if there is none
	Parts  []archive.Part
	Ranges []pageRange // in order, and the last has no end
}

// pageRange says which pages below End, and not below that of the range before, are still to be copied: those written after Since. A new backup,
// its later rounds and its resumption differ only in these.
type pageRange struct {
	End   storage.PageNo
	Since storage.LogPoint
}

const noEnd = storage.PageNo(math.MaxInt64)

func allSince(p storage.LogPoint) []pageRange { return []pageRange{{End: noEnd, Since: p}} }

// after returns what is left of ranges once an export that began at start has come to page end.
func after(ranges []pageRange, start storage.LogPoint, end storage.PageNo) []pageRange {
	for len(ranges) > 0 && ranges[0].End <= end {
		ranges = ranges[1:]
	}
	return append([]pageRange{{End: end, Since: start}}, ranges...)
}

// isOf says whether the copy can go on with env.
func (c *envCopy) isOf(name string, env *storage.Env) bool {
	return c.Name == name && c.ID == env.Identity().ID &&
		!slices.ContainsFunc(c.Ranges, func(r pageRange) bool { return r.Since.Tx != 0 && !env.Continues(r.Since) })
}

// resumable returns the interrupted snapshot with which a target goes on, or nil. A full one is also finished when an increment is asked for.
func (u *run) resumable(l *leg) *draft {
	u.mu.Lock()
	d := l.memory.Draft
	u.mu.Unlock()
	if d == nil {
		return nil
	}
	m := &d.Manifest
	switch {
	case m.Timeline != l.timeline.Name() || m.Continuous != u.c.Continuous || !u.lockLasts(m.KeepUntil):
	case u.o.Now().Sub(m.ID.Time()) > draftAgeMax || l.newest != nil && l.newest.ID >= m.ID:
	case !m.Full() && (l.parent == nil || l.parent.ID != m.Parent):
	case slices.ContainsFunc(l.catalog.Unreadable, func(f archive.Unreadable) bool { return f.ID == m.ID }):
	case d.isIn(l.catalog):
		return d
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	l.memory.Draft = nil
	return nil
}

// isIn says whether a listing has all files of the draft.
func (d *draft) isIn(c *archive.Catalog) bool {
	sizes := map[string]int64{}
	for _, loose := range c.Loose {
		if loose.ID == d.Manifest.ID {
			for _, f := range loose.Files {
				sizes[f.Name] = f.Size
			}
		}
	}
	m := d.Manifest
	m.Documents = &archive.Environment{Parts: d.Copy.Parts}
	return !slices.ContainsFunc(m.Objects(), func(o archive.Object) bool { return sizes[o.Name] != o.Size })
}
