package dump

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Origin is the database product that wrote a file. It determines how the documents are converted.
// It is unrelated to the origin of a document version, which decides conflicts.
type Origin uint8

// The origins. When reading, AnyOrigin detects the origin from the first documents.
const (
	AnyOrigin  Origin = iota
	PlainJSON         // nothing is converted
	MongoDB           // mongoexport's Extended JSON
	CouchDB           // the response of _all_docs, or the body of _bulk_docs
	DynamoDB          // an export to S3, or the output of a scan
	PostgreSQL        // row_to_json or json_agg
	RavenDB           // a dump that a RavenDB server wrote

	PostgreSQLCopy // like PostgreSQL, but with backslashes doubled by COPY; reported as PostgreSQL
	Elasticsearch  // search hits, or the body of _bulk
)

var originNames = [...]string{"auto", "json", "mongodb", "couchdb", "dynamodb", "postgresql", "ravendb", "postgresql-copy", "elasticsearch"}

// String returns the name that ParseOrigin accepts.
func (o Origin) String() string {
	if int(o) < len(originNames) {
		return originNames[o]
	}
	return "unknown"
}

// MarshalText returns the same as String.
func (o Origin) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// ParseOrigin returns the origin with the given case-insensitive name. An empty name means
// AnyOrigin. The error is an *OptionError.
func ParseOrigin(name string) (Origin, error) {
	switch name = unicode15.ToLower(name); name {
	case "":
		return AnyOrigin, nil
	case "mongo":
		return MongoDB, nil
	case "postgres":
		return PostgreSQL, nil
	}
	for o, known := range originNames {
		if name == known {
			return Origin(o), nil
		}
	}
	return AnyOrigin, &OptionError{Option: "From", Msg: fmt.Sprintf("%q is not one of %s", name, strings.Join(originNames[:], ", "))}
}

// checkOptionsForFormat returns an *OptionError if the option Origin, Path or Keys would have no
// effect on a file of the detected format.
func (r *Reader) checkOptionsForFormat() error {
	o := &r.opts
	formatName := map[Format]string{Dump: "a dump", CSV: "CSV", Workbook: "a workbook"}[r.format]
	switch {
	case r.isJSONFormat() && o.Origin == RavenDB:
		return &OptionError{Option: "From", Msg: "the file is not a dump of RavenDB, which begins with " + buildVersionMember + ", Docs or Indexes"}
	case r.isJSONFormat():
	case o.Path != "":
		return &OptionError{Option: "Path", Msg: "it applies only to JSON, but the file is " + formatName}
	case len(o.Keys) > 0 && r.format == Dump:
		return &OptionError{Option: "Key", Msg: "it applies only to JSON and CSV, but the file is " + formatName}
	case o.Origin == AnyOrigin, o.Origin == PlainJSON, o.Origin == RavenDB && r.format == Dump, r.report.Origin == PostgreSQL && r.format == CSV:
	default:
		return &OptionError{Option: "From", Msg: fmt.Sprintf("%s applies only to JSON, but the file is %s", o.Origin, formatName)}
	}
	return nil
}
