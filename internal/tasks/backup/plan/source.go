package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// source summarizes the backups of one database in a catalog.
type source struct {
	id, name string
	parentID string    // the database from which this one was restored; empty if no timeline says so
	started  time.Time // when its oldest backup began
	// from and to are the times of the oldest and the newest state that its files mention, whether
	// or not they can be restored.
	from, to time.Time
}

func (s source) String() string {
	return fmt.Sprintf("%q (ID %s, from %s to %s)", s.name, s.id, formatTime(s.from), formatTime(s.to))
}

// listSources summarizes the given databases, each of which has a backup in c. It sorts them by
// their oldest backup.
func listSources(c *archive.Catalog, databaseIDs []string) []source {
	var sources []source
	for _, id := range databaseIDs {
		sources = append(sources, newSource(c, id))
	}
	slices.SortStableFunc(sources, func(a, b source) int { return a.started.Compare(b.started) })
	return sources
}

func newSource(c *archive.Catalog, databaseID string) source {
	s := source{id: databaseID}
	for _, b := range c.Backups {
		if b.DatabaseID != databaseID {
			continue
		}
		link := chainLink{Backup: b}
		if s.started.IsZero() { // the catalog lists the oldest backup first
			s.name, s.started, s.from = b.Database, b.ID.Time(), link.stateTime()
		}
		s.to = maxTime(s.to, link.point().Time)
	}
	for _, u := range c.Unreadable {
		if u.ID.BelongsToDatabase(databaseID) {
			s.to = maxTime(s.to, u.ID.Time())
		}
	}
	for _, log := range c.Logs {
		if !log.ID.BelongsToDatabase(databaseID) {
			continue
		}
		if log.Timeline != nil && log.Timeline.Parent != nil {
			s.parentID = log.Timeline.Parent.DatabaseID
		}
		for _, f := range log.Files {
			s.to = maxTime(s.to, f.Time)
		}
		for _, f := range log.Cluster {
			s.to = maxTime(s.to, f.Time)
		}
	}
	return s
}

// isLineage reports whether each of the sorted sources replaced the one before it: it has the same
// name, was restored from an earlier source, and its backups begin after the previous ones end.
//
// Descent alone is not enough. A copy that was restored for a test also descends from the original,
// and a restore must never return it in the original's place.
func isLineage(sources []source) bool {
	for i := 1; i < len(sources); i++ {
		s, previous := sources[i], sources[i-1]
		descends := slices.ContainsFunc(sources[:i], func(earlier source) bool { return earlier.id == s.parentID })
		if !descends || !strings.EqualFold(s.name, previous.name) || s.started.Before(previous.to) {
			return false
		}
	}
	return true
}

// sourceAt returns the database of a lineage that was in use at the given time, or the newest if
// that time is zero. A time between two databases selects the earlier one, which has the nearest
// earlier restore point.
func sourceAt(lineage []source, when time.Time) source {
	for i := len(lineage) - 1; i > 0; i-- {
		// The oldest state of a restored database can have the time of a commit of its parent, so
		// the time must also be after the end of the previous database.
		wasInUse := !when.Before(lineage[i].from) && when.After(lineage[i-1].to)
		if when.IsZero() || wasInUse {
			return lineage[i]
		}
	}
	return lineage[0]
}

func describeSources(sources []source) []string {
	var descriptions []string
	for _, s := range sources {
		descriptions = append(descriptions, s.String())
	}
	return descriptions
}
