package data

import (
	"crypto/rand"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// importFlags are the flags of rookery import.
type importFlags struct {
	transferFlags
	stringParams               map[string]*string   // values of the flags in importParameters, by parameter name
	listParams                 map[string]*[]string // likewise, for repeatable flags
	source, resume             string
	errorsMax                  int
	dryRun, newIDs, singlePass bool
	strict                     bool
}

// importParameters lists the URL parameters of the import route whose values come unchanged from a
// flag. Each flag is named after its parameter, in kebab case (see flagName).
var importParameters = []struct {
	name, usage string
	repeated    bool
}{
	{name: "collection", usage: "collection for documents without one"},
	{name: "id", usage: "field to use as the document ID when a document has none"},
	{name: "idPrefix", usage: "prefix for IDs that are generated, or taken from --id or from another database"},
	{
		name: "from",
		usage: "database that wrote the file: mongodb, couchdb, dynamodb, elasticsearch, postgresql, " +
			"postgresql-copy, ravendb, or json to convert nothing (default: detected)",
	},
	{name: "path", usage: "property that holds the array of documents, e.g. data or hits.hits; in a mongodump archive, DB or DB.COLLECTION"},
	{name: "sheet", usage: "sheet of an Excel workbook (default: the first visible one with data)"},
	{name: "key", usage: "`property` that is part of the ID, e.g. DynamoDB's partition key; can be repeated", repeated: true},
	{name: "encoding", usage: "text encoding, e.g. utf-8, utf-16 or windows-1252 (default: detected)"},
	{name: "delimiter", usage: `CSV delimiter: one character, or "tab" (default: detected)`},
	{name: "header", usage: `number of the CSV line with the column names, or "none" (default: detected)`},
	{name: "decimal", usage: `decimal separator of formatted numbers in CSV, "." or ",", e.g. "," for 1.234,50`},
	{name: "dateOrder", usage: "order of day and month in CSV dates such as 01/02/2024: dmy or mdy"},
	{name: "null", usage: "CSV cell that represents null, e.g. NULL"},
	{
		name: "column", usage: "type of a CSV column, as `HEADER=TYPE`: text, number, boolean, date, json, array, mixed or skip; can be repeated",
		repeated: true,
	},
	{name: "rename", usage: "field name for a CSV column, as `HEADER=NAME`; can be repeated", repeated: true},
}

func newImportCommand() *cobra.Command {
	flags := importFlags{stringParams: map[string]*string{}, listParams: map[string]*[]string{}}
	cmd := &cobra.Command{
		Use:   "import URL/DATABASE FILE…",
		Short: "Import files into a database",
		Long: `Import each FILE into a database. Existing documents with the same ID are overwritten. Supported formats: files from
"rookery export" and "rookery salvage", JSON Lines, JSON arrays, single JSON documents, CSV, Excel workbooks (.xlsx), and
exports of other databases, optionally compressed with gzip or zstd. FILE can also be a directory that mongodump wrote.
The format is detected from the content. Use "-" for standard input.

Start with --dry-run: it shows columns, types, the first documents and all errors, and writes nothing.

The import stops at the first error unless you allow more with --errors. An interrupted import prints what was written and
the command that resumes it. Running the same command again is also safe: rows without an ID get one that is derived from
the file's name, the row's number and its content, so they are not stored twice. Standard input has no name: give it one
with --source for the same effect.`,
		Example: `  rookery import http://127.0.0.1:8080/Northwind --dry-run products.csv
  rookery import http://127.0.0.1:8080/Northwind --collection Products --id Sku --id-prefix products/ products.csv
  rookery import http://127.0.0.1:8080/Northwind --collection Orders --errors 100 orders.jsonl
  rookery import http://127.0.0.1:8080/Northwind shop.ravendbdump`,
		Args: cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			db, err := cli.ParseDatabaseURL(args[0])
			if err != nil {
				return err
			}
			return (&importRun{cmd: cmd, db: db, address: args[0], flags: &flags}).importAll(args[1:])
		},
	}
	flags.register(cmd)
	flagSet := cmd.Flags()
	flagSet.Lookup("format").Usage = "dump, lines, array, document, csv, xlsx or bson (default: detected)"
	for _, p := range importParameters {
		if p.repeated {
			flags.listParams[p.name] = flagSet.StringArray(flagName(p.name), nil, p.usage)
		} else {
			flags.stringParams[p.name] = flagSet.String(flagName(p.name), "", p.usage)
		}
	}
	flagSet.BoolVar(&flags.dryRun, "dry-run", false, "show how the file would be imported, and write nothing")
	flagSet.BoolVar(&flags.strict, "strict", false, "fail if anything is left out that no flag excludes; the rest of the file is still written")
	flagSet.IntVar(&flags.errorsMax, "errors", 0, "number of invalid items to skip before the import stops")
	flagSet.StringVar(&flags.resume, "resume", "", "resume a stopped import of the first FILE from this marker")
	flagSet.StringVar(&flags.source, "source", "", "name from which the IDs of rows without one are derived (default: the name of FILE)")
	flagSet.BoolVar(&flags.newIDs, "new-ids", false, "generate new IDs for rows without one, so that each run adds them again")
	flagSet.BoolVar(&flags.singlePass, "single-pass", false,
		"detect the types of CSV columns from the first rows, without reading the whole file first")
	return cli.Requires(access.AdminDatabase, "POST /databases/{db}/smuggler/import", cmd)
}

// flagName returns the flag for a URL parameter of the import route, such as "date-order" for
// "dateOrder". The one exception to kebab case is "maxErrors", whose flag is --errors.
func flagName(name string) string {
	if name == "maxErrors" {
		return "errors"
	}
	var flag []byte
	for _, c := range []byte(name) {
		if 'A' <= c && c <= 'Z' {
			flag, c = append(flag, '-'), c-'A'+'a'
		}
		flag = append(flag, c)
	}
	return string(flag)
}

// importFile is a file that is named on the command line.
type importFile struct {
	name string // "-" for standard input
	// source is the name from which the server derives the IDs of rows that have none. It is empty
	// with --new-ids.
	source string
	// resume is the position from which a stopped import of this file continues, as the text of a
	// dump.Mark, or "". Messages call it a marker.
	resume   string
	size     int64 // size in bytes of a regular file, which can be read twice; 0 for a stream
	isStream bool  // standard input or a pipe, whose name does not identify its content

	// retypedColumns lists the CSV columns whose first rows suggest a different type than the whole
	// file does.
	retypedColumns []dump.Column
}

// resolveFiles checks all named files, chooses their sources (see importFile.source), and gives the
// marker from --resume to the first file. It runs before the first import, so that a misspelled
// name stops the command before anything is written.
//
// A name in /dev, such as /dev/stdin, counts as a stream even if a regular file is behind it.
// Without --source, a stream gets a random source, because the next stream of that name may have
// different content.
func (f *importFlags) resolveFiles(names []string) ([]importFile, error) {
	if f.source != "" && (f.newIDs || len(names) > 1) {
		return nil, cli.Usagef("--source takes a single file, and cannot be combined with --new-ids")
	}
	files := make([]importFile, len(names))
	for i, name := range names {
		file := importFile{name: name, source: filepath.Base(name), isStream: true}
		if name != "-" {
			info, err := os.Stat(name)
			if err != nil {
				return nil, err
			}
			if info.Mode().IsRegular() && filepath.Dir(name) != "/dev" {
				file.size, file.isStream = info.Size(), false
			}
		}
		switch {
		case f.newIDs:
			file.source = ""
		case f.source != "":
			file.source = f.source
		case file.isStream:
			file.source = "stdin-" + strings.ToLower(rand.Text()[:10])
		case slices.ContainsFunc(files[:i], func(other importFile) bool { return other.source == file.source }):
			// An earlier file has the same base name, so use the whole path. Otherwise identical
			// rows in 2024/sales.csv and 2025/sales.csv would get the same IDs.
			file.source = filepath.ToSlash(filepath.Clean(name))
		}
		files[i] = file
	}
	files[0].resume = f.resume
	return files, nil
}

// params returns the URL parameters for importing file, and the options that the server will parse
// from them.
func (f *importFlags) params(file importFile) (url.Values, transfer.ImportOptions, error) {
	params := url.Values{"maxErrors": {strconv.Itoa(f.errorsMax)}}
	setIfNotEmpty := func(name, value string) {
		if value != "" {
			params.Set(name, value)
		}
	}
	if collection := bsonCollection(file.name); collection != "" {
		params.Set("collection", collection) // The flags override these defaults.
		if file.size == 0 || file.size == emptyGzipBytes && strings.HasSuffix(file.name, ".gz") {
			params.Set("format", dump.BSON.String()) // An empty collection has no content to detect.
		}
	}
	if isMongoMetadataFile(file.name) {
		params.Set("from", "mongodb")
	}
	for name, value := range f.stringParams {
		setIfNotEmpty(name, *value)
	}
	for name, values := range f.listParams {
		params[name] = slices.Clone(*values)
	}
	setIfNotEmpty("format", f.format)
	setIfNotEmpty("source", file.source)
	setIfNotEmpty("resume", file.resume)
	if file.size > 0 {
		setIfNotEmpty("size", strconv.FormatInt(file.size, 10))
	}
	if f.strict {
		params.Set("strict", "true")
	}
	if f.dryRun {
		setIfNotEmpty("dryRun", "true")
	}
	o, err := parseImportOptions(params)
	return params, o, err
}

// parseImportOptions parses URL parameters as the server will. It reports an invalid value as a
// usage error that names the flag instead of the parameter.
func parseImportOptions(params url.Values) (o transfer.ImportOptions, err error) {
	err = o.SetParameters(func(name string) []string { return params[name] })
	if paramErr, ok := errors.AsType[*transfer.ParameterError](err); ok {
		err = fmt.Errorf("--%s is %q: expected %s", flagName(paramErr.Name), paramErr.Value, paramErr.Want)
	}
	if err != nil {
		return o, cli.Usagef("%v", err)
	}
	return o, nil
}
