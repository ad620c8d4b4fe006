package dump

import (
	"slices"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Options holds the options that clients send with an export or import, under their names in
// RavenDB's protocol. DefaultOptions returns the defaults.
//
// The Filter method implements OperateOnTypes, Collections and the three Include options, and the
// function RemoveAnalyzers implements the option of that name. The exporter or importer must either
// honor or reject all other options.
type Options struct {
	OperateOnTypes              Kinds
	OperateOnDatabaseRecordType []string // parts of the database record, by their case-sensitive protocol names
	MaxStepsForTransformScript  int
	IncludeExpired              bool
	IncludeArtificial           bool
	IncludeArchived             bool
	Collections                 []string // empty means all
	RemoveAnalyzers             bool
	TransformScript             string
	SkipRevisionCreation        bool
	EncryptionKey               string // base64; this package cannot read or write encrypted files
	SkipCorruptedData           bool
	CompressionAlgorithm        Compression // Gzip, Zstd, or AnyCompression if it was not set
	MaxReadOpsPerSecond         int         // 0 means no limit

	// Unknown lists the properties that this version does not know, so that the exporter or
	// importer can report them.
	Unknown []string
}

// recordParts lists the valid names in OperateOnDatabaseRecordType. The names that clients send by
// default come first.
var recordParts = []string{
	"Client", "ConflictSolverConfig", "Expiration", "ExternalReplications", "PeriodicBackups", "RavenConnectionStrings",
	"RavenEtls", "Revisions", "Settings", "SqlConnectionStrings", "Sorters", "SqlEtls", "HubPullReplications",
	"SinkPullReplications", "TimeSeries", "DocumentsCompression", "Analyzers", "LockMode", "OlapConnectionStrings",
	"OlapEtls", "ElasticSearchConnectionStrings", "ElasticSearchEtls", "PostgreSqlIntegration", "QueueConnectionStrings",
	"QueueEtl", "IndexesHistory", "Refresh",
	"QueueSinks", "DataArchival", "RemoteAttachments", "SchemaValidation", "SnowflakeConnectionStrings",
	"SnowflakeEtls", "AiConnectionStrings", "EmbeddingsGenerations", "GenAiEtls", "AiAgents", "CdcSinks", kindNone,
}

// defaultRecordPartCount is the number of leading recordParts, up to "Refresh", that clients send
// by default.
const defaultRecordPartCount = 27

// DefaultOptions returns the options that an empty JSON object represents.
func DefaultOptions() Options {
	return Options{
		OperateOnTypes:              KindsDefault,
		OperateOnDatabaseRecordType: append(slices.Clone(recordParts[:defaultRecordPartCount]), "DataArchival", "SchemaValidation", "EmbeddingsGenerations"),
		MaxStepsForTransformScript:  10_000,
		IncludeExpired:              true,
		IncludeArchived:             true,
	}
}

// ParseOptions parses options from JSON. Missing or null properties keep their defaults. The error
// is an *OptionError, a *TooLargeError or a *jsondoc.SyntaxError.
func ParseOptions(text []byte) (Options, error) {
	o := DefaultOptions()
	if len(text) > OptionsBytesMax {
		return o, &TooLargeError{What: "bytes of options", Max: OptionsBytesMax}
	}
	doc, err := jsondoc.Parse(text)
	if err != nil {
		return o, err
	}
	if root := doc.Root(); root.Kind() != jsondoc.Object {
		return o, &OptionError{Option: "(all)", Msg: "an object was expected, but found " + withArticle(root.Kind())}
	}
	for name, v := range doc.Root().Fields() {
		if v.IsNull() {
			continue
		}
		if err := o.set(name, v); err != nil {
			return DefaultOptions(), err
		}
	}
	return o, nil
}

// set decodes one property into o.
func (o *Options) set(name string, v jsondoc.Value) error {
	value := optionValue{name: name, v: v}
	switch name {
	case "OperateOnTypes":
		o.OperateOnTypes = value.kinds()
	case "OperateOnDatabaseRecordType", "OperateOnDatabaseRecordTypes":
		o.OperateOnDatabaseRecordType = value.recordParts()
	case "MaxStepsForTransformScript":
		o.MaxStepsForTransformScript = value.count()
	case "IncludeExpired":
		o.IncludeExpired = value.bool()
	case "IncludeArtificial":
		o.IncludeArtificial = value.bool()
	case "IncludeArchived":
		o.IncludeArchived = value.bool()
	case "Collections":
		o.Collections = value.strings()
	case "RemoveAnalyzers":
		o.RemoveAnalyzers = value.bool()
	case "TransformScript":
		o.TransformScript = value.string()
	case "SkipRevisionCreation":
		o.SkipRevisionCreation = value.bool()
	case "EncryptionKey":
		o.EncryptionKey = value.string()
	case "SkipCorruptedData":
		o.SkipCorruptedData = value.bool()
	case "CompressionAlgorithm":
		o.CompressionAlgorithm = value.compression()
	case "MaxReadOpsPerSecond":
		o.MaxReadOpsPerSecond = value.count()
	default:
		if len(o.Unknown) < ReportedUnknownMembersMax {
			o.Unknown = append(o.Unknown, name)
		}
	}
	return value.err
}

// AppendJSON appends the options in the protocol's form: the five properties that clients always
// send, then the properties that differ from their defaults.
func (o *Options) AppendJSON(dst []byte) []byte {
	dst = append(dst, `{"OperateOnTypes":`...)
	dst = jsondoc.AppendString(dst, o.OperateOnTypes.String())
	dst = appendStrings(append(dst, `,"OperateOnDatabaseRecordType":`...), o.OperateOnDatabaseRecordType)
	dst = strconv.AppendInt(append(dst, `,"MaxStepsForTransformScript":`...), int64(o.MaxStepsForTransformScript), 10)
	dst = strconv.AppendBool(append(dst, `,"IncludeExpired":`...), o.IncludeExpired)
	dst = appendStrings(append(dst, `,"Collections":`...), o.Collections)
	for _, b := range []struct {
		name             string
		value, byDefault bool
	}{
		{"IncludeArtificial", o.IncludeArtificial, false},
		{"IncludeArchived", o.IncludeArchived, true},
		{"RemoveAnalyzers", o.RemoveAnalyzers, false},
		{"SkipRevisionCreation", o.SkipRevisionCreation, false},
		{"SkipCorruptedData", o.SkipCorruptedData, false},
	} {
		if b.value != b.byDefault {
			dst = strconv.AppendBool(append(dst, `,"`+b.name+`":`...), b.value)
		}
	}
	if o.TransformScript != "" {
		dst = jsondoc.AppendString(append(dst, `,"TransformScript":`...), o.TransformScript)
	}
	if o.EncryptionKey != "" {
		dst = jsondoc.AppendString(append(dst, `,"EncryptionKey":`...), o.EncryptionKey)
	}
	if o.CompressionAlgorithm != AnyCompression {
		dst = jsondoc.AppendString(append(dst, `,"CompressionAlgorithm":`...), algorithmNames[o.CompressionAlgorithm])
	}
	if o.MaxReadOpsPerSecond > 0 {
		dst = strconv.AppendInt(append(dst, `,"MaxReadOpsPerSecond":`...), int64(o.MaxReadOpsPerSecond), 10)
	}
	return append(dst, '}')
}

// algorithmNames holds the protocol's names for the compression formats.
var algorithmNames = map[Compression]string{Gzip: "Gzip", Zstd: "Zstd"}

func appendStrings(dst []byte, list []string) []byte {
	dst = append(dst, '[')
	for i, s := range list {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = jsondoc.AppendString(dst, s)
	}
	return append(dst, ']')
}

// Filter returns the item filter for these options. Documents count as expired relative to now.
func (o *Options) Filter(now time.Time) *Filter {
	return &Filter{
		Kinds: o.OperateOnTypes, Collections: o.Collections, Now: now,
		IncludeExpired: o.IncludeExpired, IncludeArtificial: o.IncludeArtificial, IncludeArchived: o.IncludeArchived,
	}
}
