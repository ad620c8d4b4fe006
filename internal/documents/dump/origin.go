package dump

import (
	"fmt"
	"strings"
)

// Origin is the database that wrote a file, and so what has to be converted.
type Origin uint8

// The origins. AnyOrigin is for reading: the first documents tell.
const (
	AnyOrigin  Origin = iota
	PlainJSON         // nothing is converted
	MongoDB           // mongoexport's Extended JSON
	CouchDB           // the response of _all_docs, or the body of _bulk_docs
	DynamoDB          // an export to S3, or the output of a scan
	PostgreSQL        // row_to_json or json_agg
	RavenDB           // a dump that a RavenDB server wrote
)

var originNames = [...]string{"auto", "json", "mongodb", "couchdb", "dynamodb", "postgresql", "ravendb"}

// String returns the name that ParseOrigin takes.
func (o Origin) String() string {
	if int(o) < len(originNames) {
		return originNames[o]
	}
	return "unknown"
}

// MarshalText returns the same as String.
func (o Origin) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// ParseOrigin returns the origin with this name, in any case; an empty name is AnyOrigin. The error is an *OptionError.
func ParseOrigin(name string) (Origin, error) {
	switch name = strings.ToLower(name); name {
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
