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
// is not that of a BSON file.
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

// expandDirectories replaces each directory in names with the files that mongodump wrote into it.
func (f *importFlags) expandDirectories(names []string) (expanded []string, _ error) {
	for _, name := range names {
		if info, err := os.Stat(name); name == "-" || err != nil || !info.IsDir() {
			expanded = append(expanded, name)
			continue
		}
		files, err := mongodumpFiles(name)
		switch {
		case err != nil:
			return nil, err
		case len(files) == 0:
			return nil, fmt.Errorf("%s is a directory: name the files in it", name)
		case *f.stringParams["collection"] != "":
			return nil, cli.Usagef("--collection would merge the collections in %s: name one of its files", name)
		}
		expanded = append(expanded, files...)
	}
	return expanded, nil
}

// mongodumpFiles lists the files of a database's directory, or of a dump that has one database.
func mongodumpFiles(dir string) ([]string, error) {
	files, subdirs, err := readMongodumpDir(dir)
	if err != nil {
		return nil, err
	}
	var databases []string
	for _, subdir := range subdirs {
		inner, _, err := readMongodumpDir(subdir)
		if err != nil {
			return nil, err
		}
		if len(inner) > 0 {
			databases = append(databases, subdir)
			files = slices.Concat(inner, files)
		}
	}
	if len(databases) > 1 {
		return nil, fmt.Errorf("%s has several databases: name one of %s", dir, strings.Join(databases, ", "))
	}
	return files, nil
}

// readMongodumpDir lists a directory without MongoDB's own databases and collections. It includes
// the metadata files, from which the server reports the indexes and collections that are left out.
func readMongodumpDir(dir string) (files, subdirs []string, _ error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		name := strings.TrimSuffix(entry.Name(), ".gz")
		switch path := filepath.Join(dir, entry.Name()); {
		case strings.HasPrefix(name, "._"): // macOS adds such files to copies and archives.
		case entry.IsDir() && !dump.IsMongoSystemDatabase(name):
			subdirs = append(subdirs, path)
		case strings.HasSuffix(name, ".metadata.json"), bsonCollection(name) != "" && !strings.HasPrefix(name, "system."):
			files = append(files, path)
		}
	}
	return files, subdirs, err
}
