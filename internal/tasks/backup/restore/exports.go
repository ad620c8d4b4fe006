package restore

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Export is an export file that is named like a RavenDB backup, but has no manifest. Other programs
// write such folders, and users assemble them by hand.
type Export struct {
	objstore.Object
	Database, Node string    // from the name of its folder; may be empty
	Time           time.Time // from its name, interpreted as UTC; may be zero
	Full           bool
	// suffix is the part of the name after ".ravendb-", such as "full-backup".
	suffix string
}

// Folder returns the file's folder within the location, which is empty at the root.
func (e *Export) Folder() string {
	folder, _ := path.Split(e.Name)
	return strings.TrimSuffix(folder, "/")
}

// Problem returns the reason why the file cannot be restored, or nil if none is known.
func (e *Export) Problem() error {
	if e.suffix == fullExport || e.suffix == incrementalExport {
		return nil
	}
	return Invalidf("%q cannot be restored: without a Rookery manifest, only logical backups that are not encrypted can be read", e.Name)
}

// Exports returns the backup files that no manifest names, oldest first. Files that Rookery wrote
// are included only if the location has no manifests at all; otherwise they belong to backups that
// never finished.
func (loc *Location) Exports() []Export {
	var all []Export
	files := slices.Clone(loc.Catalog.Other)
	if len(loc.Catalog.Backups)+len(loc.Catalog.Unreadable) == 0 {
		for _, unfinished := range loc.Catalog.Unclaimed {
			files = append(files, unfinished.Files...)
		}
	}
	for _, o := range files {
		suffix := backupSuffix(o.Name)
		if suffix == "" {
			continue
		}
		const timeLayout = "2006-01-02-15-04-05"
		e, base := Export{Object: o, Full: !strings.Contains(suffix, "incremental"), suffix: suffix}, path.Base(o.Name)
		// zero if the name has no timestamp
		e.Time, _ = time.Parse(timeLayout, base[:min(len(base), len(timeLayout))])
		e.Database, e.Node = parseFolderName(path.Base(cmp.Or(e.Folder(), loc.Target.Location())))
		all = append(all, e)
	}
	slices.SortFunc(all, func(x, y Export) int { return cmp.Or(cmp.Compare(x.stem(), y.stem()), cmp.Compare(x.Name, y.Name)) })
	return all
}

// stem returns the name without folder and suffix. Stems sort by time, whereas full names do not: a
// second file of the same second has a number appended to its stem, and its full name would sort
// first.
func (e *Export) stem() string { return strings.TrimSuffix(path.Base(e.Name), path.Ext(e.Name)) }

// parseFolderName parses the name of a chain's folder: "2024-05-01-10-00-00.ravendb-Shop-A-backup".
func parseFolderName(folder string) (database, node string) {
	_, rest, _ := strings.Cut(folder, ".ravendb-")
	words := strings.Split(rest, "-")
	if len(words) < 3 {
		return "", ""
	}
	return strings.Join(words[:len(words)-2], "-"), words[len(words)-2]
}

// FindExports returns a full export and the incremental exports that follow it, if the Source
// refers to exports. It returns nil if no export matches the Source. Unless the Source names an
// export file, backups with a manifest take precedence: FindExports also returns nil if such a
// backup could match the Source.
func (loc *Location) FindExports() ([]Export, error) {
	source, catalog := &loc.source, loc.Catalog
	name := loc.selectedFileName()
	name = name[strings.LastIndexAny(name, `/\`)+1:]
	all := slices.DeleteFunc(loc.Exports(), func(e Export) bool {
		return source.SourceDatabase != "" && !strings.EqualFold(e.Database, source.SourceDatabase)
	})
	last := len(all) - 1
	for last >= 0 && name != "" && path.Base(all[last].Name) != name {
		last--
	}
	hasManifest := len(catalog.Unreadable) > 0 && source.SourceDatabase == ""
	for _, backup := range catalog.Backups {
		hasManifest = hasManifest || source.SourceDatabase == "" || strings.EqualFold(backup.Database, source.SourceDatabase)
	}
	if last < 0 || name == "" && hasManifest {
		return nil, nil
	}
	loc.pin.resolve("") // Retention does not manage exports, so there is no backup to pin.
	if source.PointInTime != "" || source.Transaction != 0 || source.Timeline != "" {
		return nil, Invalidf("these are export files, which cannot be restored to a time or a transaction: choose one with LastFileNameToRestore")
	}
	var databases []string
	for _, e := range all {
		if !slices.Contains(databases, e.Database) && (name == "" || path.Base(e.Name) == name) {
			databases = append(databases, e.Database)
		}
	}
	if len(databases) > 1 {
		return nil, Invalidf("this location has backups of several databases: %s. Choose one with SourceDatabase, or give the folder of one backup",
			joinNames(databases))
	}
	return exportChain(all[:last+1])
}

// exportChain returns the last export, preceded by the exports in its folder that it builds on.
func exportChain(all []Export) (chain []Export, err error) {
	last := all[len(all)-1]
	for _, e := range slices.Backward(all) {
		if e.Folder() != last.Folder() {
			continue
		}
		if err := e.Problem(); err != nil {
			return nil, err
		}
		if chain = append(chain, e); e.Full {
			slices.Reverse(chain)
			return chain, nil
		}
	}
	return nil, Invalidf("%q is an incremental backup, and its folder has no full backup before it", last.Name)
}
