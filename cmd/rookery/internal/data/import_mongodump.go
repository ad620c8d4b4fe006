package data

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// emptyGzipBytes is the size of the file that mongodump --gzip writes for an empty collection.
const emptyGzipBytes = 23

// bsonCollection returns the collection that mongodump writes to the named file, or "" if the name
// has no BSON extension.
func bsonCollection(name string) string {
	escaped, ok := strings.CutSuffix(strings.TrimSuffix(filepath.Base(name), ".gz"), ".bson")
	if !ok {
		return ""
	}
	if collection, err := url.QueryUnescape(escaped); err == nil {
		return collection
	}
	return escaped
}

// isMongoMetadataFile reports whether the named file describes a BSON file beside it.
func isMongoMetadataFile(name string) bool {
	stem, compression, ok := strings.Cut(name, ".metadata.json")
	if !ok {
		return false
	}
	_, err := os.Stat(stem + ".bson" + compression)
	return err == nil
}

// expandDirectories replaces each directory in names with the files that mongodump wrote into it.
// It also returns the paths of the system databases and collections that it skips.
func (f *importFlags) expandDirectories(names []string) (expanded, skipped []string, _ error) {
	for _, name := range names {
		if info, err := os.Stat(name); name == "-" || err != nil || !info.IsDir() {
			expanded = append(expanded, name)
			continue
		}
		files, system, err := mongodumpFiles(name)
		switch {
		case err != nil:
			return nil, nil, err
		case len(files) == 0:
			return nil, nil, fmt.Errorf("%s is a directory: name the files in it", name)
		case *f.stringParams["collection"] != "":
			return nil, nil, cli.Usagef("--collection would merge the collections in %s: name one of its files", name)
		}
		expanded = append(expanded, files...)
		skipped = append(skipped, system...)
	}
	return expanded, skipped, nil
}

// mongodumpFiles lists the files of a database's directory, or of a dump that has one database.
func mongodumpFiles(dir string) (files, system []string, _ error) {
	files, subdirs, system, err := readMongodumpDir(dir)
	if err != nil {
		return nil, nil, err
	}
	var databases []string
	for _, subdir := range subdirs {
		inner, _, innerSystem, err := readMongodumpDir(subdir)
		if err != nil {
			return nil, nil, err
		}
		system = append(system, innerSystem...)
		if len(inner) > 0 {
			databases = append(databases, subdir)
			files = slices.Concat(inner, files)
		}
	}
	if len(databases) > 1 {
		return nil, nil, fmt.Errorf("%s has several databases: name one of %s", dir, strings.Join(databases, ", "))
	}
	return files, system, nil
}

// readMongodumpDir lists a directory with MongoDB's own databases and collections in system. The
// files include the metadata, from which the server reports the indexes and views that it skips.
func readMongodumpDir(dir string) (files, subdirs, system []string, _ error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		name := strings.TrimSuffix(entry.Name(), ".gz")
		switch path := filepath.Join(dir, entry.Name()); {
		case strings.HasPrefix(name, "._"): // macOS adds such files to copies and archives.
		case entry.IsDir() && !dump.IsMongoSystemDatabase(name):
			subdirs = append(subdirs, path)
		case entry.IsDir(), strings.HasPrefix(bsonCollection(name), "system."):
			system = append(system, path)
		case strings.HasPrefix(name, "system."): // The BSON file of this metadata is reported.
		case strings.HasSuffix(name, ".metadata.json"), bsonCollection(name) != "":
			files = append(files, path)
		}
	}
	return files, subdirs, system, err
}

// reportSystemPath prints that a system database or collection is skipped. That is an omission only
// if it holds data.
func (r *importRun) reportSystemPath(path string) {
	const reason = "MongoDB's own databases and collections are skipped"
	w := r.cmd.ErrOrStderr()
	if !hasMongoData(path) {
		fmt.Fprintf(w, "%s: %s; this one holds no data\n", path, reason)
		return
	}
	fmt.Fprintf(w, "%s: warning: left out: %s; to import one, name its .bson files\n", path, reason)
	r.incomplete = r.flags.strict
}

// hasMongoData reports whether a file or directory may hold documents other than the server's
// version, which is in every dump of a whole server.
func hasMongoData(path string) bool {
	found := false
	err := filepath.Walk(path, func(name string, info os.FileInfo, err error) error {
		collection := bsonCollection(name)
		if err != nil || collection == "" || collection == "system.version" || strings.HasPrefix(collection, "._") {
			return err
		}
		isEmpty := info.Size() == 0 || strings.HasSuffix(name, ".gz") && info.Size() == emptyGzipBytes
		found = found || !isEmpty
		return nil
	})
	return found || err != nil
}
