package plan

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// filterCatalog returns the part of a catalog that matches w. It fails unless that part belongs to
// exactly one database.
func choose(c *archive.Catalog, w Want) (*archive.Catalog, error) {
	chosen := &archive.Catalog{Logs: c.Logs}
	for _, u := range c.Unreadable {
		if !u.Timeline && w.takesFolder(path.Dir(u.Name)) {
			chosen.Unreadable = append(chosen.Unreadable, u)
		}
	}
	var ids, words []string
	for _, b := range c.Backups {
		if !w.takes(b) {
			continue
		}
		chosen.Backups = append(chosen.Backups, b)
		if !slices.Contains(ids, b.DatabaseID) && (w.LastFileName == "" || w.names(b.ID)) {
			ids, words = append(ids, b.DatabaseID), append(words, fmt.Sprintf("%q (ID %s)", b.Database, b.DatabaseID))
		}
	}
	if len(ids) == 0 {
		return nil, nothingFound(c, chosen, w)
	}
	for _, u := range chosen.Unreadable {
		// A user who gives a key means a database that the key decrypts.
		key, locked := errors.AsType[*archive.KeyError](u.Err)
		if len(ids) == 1 && !w.isSpecific() && !u.ID.IsOfDatabase(ids[0]) && (!locked || key.Given == "") {
			return nil, &AmbiguousError{append(words, fmt.Sprintf("one that cannot be read (%v)", u.Err))}
		}
	}
	if len(ids) > 1 {
		return nil, &AmbiguousError{words}
	}
	chosen.Backups = slices.DeleteFunc(chosen.Backups, func(b *archive.Backup) bool { return b.DatabaseID != ids[0] })
	chosen.Unreadable = slices.DeleteFunc(chosen.Unreadable, func(u archive.Unreadable) bool { return !u.ID.IsOfDatabase(ids[0]) })
	for _, loose := range c.Loose {
		if loose.ID.IsOfDatabase(ids[0]) && w.takesFolder(loose.Folder) {
			chosen.Loose = append(chosen.Loose, loose)
		}
	}
	return chosen, nil
}

func (w Want) isSpecific() bool { return w.Database != "" || w.Timeline != "" || w.LastFileName != "" }

func (w Want) takes(b *archive.Backup) bool {
	return (w.Database == "" || w.Database == b.DatabaseID || strings.EqualFold(w.Database, b.Database)) &&
		(w.Timeline == "" || w.Timeline == b.Timeline) && w.takesFolder(b.Folder)
}

func (w Want) takesFolder(folder string) bool {
	chain := strings.Trim(w.Chain, "/")
	return chain == "" || chain == folder || chain == path.Base(folder)
}

// namesBackup reports whether LastFileName names the backup with this ID. Clients send the name
// with or without its folder.
func (w Want) names(id archive.ID) bool {
	base := w.LastFileName[strings.LastIndexAny(w.LastFileName, `/\`)+1:]
	base, _, _ = strings.Cut(base, ".")
	return base == string(id)
}

func nothingFound(all, chosen *archive.Catalog, w Want) error {
	for _, u := range slices.Backward(chosen.Unreadable) {
		if w.LastFileName == "" || w.names(u.ID) {
			return u.Err
		}
	}
	switch {
	case len(all.Backups) > 0:
		newest := (&link{Backup: all.Backups[len(all.Backups)-1]}).point()
		return &NoPointError{Reason: fmt.Sprintf("this location has no backup with %s; its newest is %s, of database %q", w.choiceWords(), newest, all.Backups[len(all.Backups)-1].Database)}
	case len(all.Loose) > 0:
		return &NoPointError{Reason: fmt.Sprintf("backup %s has no manifest: it is not finished, or its manifest was deleted", all.Loose[len(all.Loose)-1].ID)}
	case len(all.Logs) > 0:
		return &NoPointError{Reason: "this location has a log, but no snapshot to apply it to"}
	}
	return &NoPointError{Reason: "this location has no backups: give the folder of a backup, or the folder that contains it"}
}

func (w Want) choiceWords() string {
	var words []string
	for _, c := range [][2]string{{"database", w.Database}, {"folder", w.Chain}, {"timeline", w.Timeline}, {"file name", w.LastFileName}} {
		if c[1] != "" {
			words = append(words, fmt.Sprintf("%s %q", c[0], c[1]))
		}
	}
	return strings.Join(words, " and ")
}
