package plan

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// filterCatalog returns the part of a catalog that matches request, and notes for the user. The
// result has the backups of one database: filterCatalog fails if several match, unless they form a
// lineage (see isLineage). All logs are kept, since a log is only used together with a snapshot of
// its timeline.
func filterCatalog(c *archive.Catalog, request Request) (chosen *archive.Catalog, notes []string, err error) {
	chosen = &archive.Catalog{Logs: c.Logs}
	for _, u := range c.Unreadable {
		if !u.Timeline && request.matchesFolder(path.Dir(u.Name)) {
			chosen.Unreadable = append(chosen.Unreadable, u)
		}
	}
	var databaseIDs []string
	for _, b := range c.Backups {
		if !request.matches(b) {
			continue
		}
		chosen.Backups = append(chosen.Backups, b)
		if !slices.Contains(databaseIDs, b.DatabaseID) && (request.LastFileName == "" || request.namesBackup(b.ID)) {
			databaseIDs = append(databaseIDs, b.DatabaseID)
		}
	}
	if len(databaseIDs) == 0 {
		return nil, nil, notFoundError(c, chosen, request)
	}
	sources := listSources(chosen, databaseIDs)
	if err := checkUnambiguous(sources, chosen.Unreadable, request); err != nil {
		return nil, nil, err
	}
	selected := sourceAt(sources, request.Time)
	if len(sources) > 1 {
		notes = append(notes, fmt.Sprintf("This location has backups of %d databases that replaced one another. The source is %s.",
			len(sources), selected))
	}
	chosen.Backups = slices.DeleteFunc(chosen.Backups, func(b *archive.Backup) bool { return b.DatabaseID != selected.id })
	chosen.Unreadable = slices.DeleteFunc(chosen.Unreadable, func(u archive.Unreadable) bool { return !u.ID.BelongsToDatabase(selected.id) })
	for _, unfinished := range c.Unclaimed {
		if unfinished.ID.BelongsToDatabase(selected.id) && request.matchesFolder(unfinished.Folder) {
			chosen.Unclaimed = append(chosen.Unclaimed, unfinished)
		}
	}
	return chosen, notes, nil
}

// checkUnambiguous returns an error if the user has to choose among the databases that match
// request.
func checkUnambiguous(sources []source, unreadable []archive.Unreadable, request Request) error {
	if !isLineage(sources) {
		return ambiguousSource(describeSources(sources))
	}
	if request.isSpecific() {
		return nil
	}
	for _, u := range unreadable {
		// If the request names no database, an unreadable manifest of another database makes it
		// ambiguous: the user may have meant that database. The exception is a manifest that was
		// encrypted with a key other than the user's. Giving a key shows that the user means a
		// database whose backups it decrypts.
		keyErr, isKeyError := errors.AsType[*archive.KeyError](u.Err)
		hasOtherKey := isKeyError && keyErr.Given != ""
		isKnown := slices.ContainsFunc(sources, func(s source) bool { return u.ID.BelongsToDatabase(s.id) })
		if !isKnown && !hasOtherKey {
			return ambiguousSource(append(describeSources(sources), fmt.Sprintf("one that cannot be read (%v)", u.Err)))
		}
	}
	return nil
}

// isSpecific reports whether the request has a field that identifies one database.
func (r Request) isSpecific() bool {
	return r.Database != "" || r.Timeline != "" || r.LastFileName != ""
}

// matches reports whether b belongs to the requested database, timeline and folder. It ignores
// LastFileName, because restoring the named backup also needs the earlier backups of its chain.
func (r Request) matches(b *archive.Backup) bool {
	return (r.Database == "" || r.Database == b.DatabaseID || strings.EqualFold(r.Database, b.Database)) &&
		(r.Timeline == "" || r.Timeline == b.Timeline) && r.matchesFolder(b.Folder)
}

func (r Request) matchesFolder(folder string) bool {
	chain := strings.Trim(r.Chain, "/")
	return chain == "" || chain == folder || chain == path.Base(folder)
}

// namesBackup reports whether LastFileName names the backup with this ID. Clients send the name
// with or without its folder.
func (r Request) namesBackup(id archive.ID) bool {
	base := r.LastFileName[strings.LastIndexAny(r.LastFileName, `/\`)+1:]
	base, _, _ = strings.Cut(base, ".")
	return base == string(id)
}

// notFoundError explains why no readable backup matches request. It takes both the whole catalog
// (all) and the filtered one (chosen). If an unreadable manifest may be the requested backup,
// notFoundError returns that manifest's own error, such as for a wrong key.
func notFoundError(all, chosen *archive.Catalog, request Request) error {
	for _, u := range slices.Backward(chosen.Unreadable) {
		if request.LastFileName == "" || request.namesBackup(u.ID) {
			return u.Err
		}
	}
	switch {
	case len(all.Backups) > 0:
		newest := (&chainLink{Backup: all.Backups[len(all.Backups)-1]}).point()
		return &UnrestorableError{
			Reason: fmt.Sprintf("this location has no backup with %s; its newest is %s, of database %q",
				request.describeFilter(), newest, all.Backups[len(all.Backups)-1].Database),
		}
	case len(all.Unclaimed) > 0:
		return &UnrestorableError{
			Reason: fmt.Sprintf("backup %s has no manifest: it is not finished, or its manifest was deleted",
				all.Unclaimed[len(all.Unclaimed)-1].ID),
		}
	case len(all.Logs) > 0:
		return &UnrestorableError{Reason: "this location has a log, but no snapshot to apply it to"}
	case request.LastFileName != "":
		return &UnrestorableError{Reason: "this location has no backup with " + request.describeFilter()}
	}
	return &UnrestorableError{Reason: "this location has no backups: give the folder of a backup, or the folder that contains it"}
}

func (r Request) describeFilter() string {
	var parts []string
	for _, c := range [][2]string{{"database", r.Database}, {"folder", r.Chain}, {"timeline", r.Timeline}, {"file name", r.LastFileName}} {
		if c[1] != "" {
			parts = append(parts, fmt.Sprintf("%s %q", c[0], c[1]))
		}
	}
	return strings.Join(parts, " and ")
}
