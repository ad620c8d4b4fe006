package transform

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"io"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/javascript"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// A script for an SQL destination may give a column as a typed value, {Type: 'Jsonb', Value: v},
// where Type names a parameter type of a .NET provider. Documents can contain objects of the same
// shape, which must arrive as JSON. An object therefore counts as a typed value only if the script
// itself has the name of the type in a string literal.

// These lists hold the members of DbType, SqlDbType, NpgsqlDbType and MySqlDbType, in lower case.
var (
	binaryTypes = strings.Fields("binary blob bytea image longblob mediumblob tinyblob varbinary")
	otherTypes  = strings.Fields(`
		ansistring ansistringfixedlength array bigint bigintmultirange bigintrange bit bool boolean box
		byte char cid cidr circle citext currency date datemultirange daterange datetime datetime2
		datetimeoffset decimal double enum float geography geometry guid hstore inet int int16 int24
		int2vector int32 int64 integer integermultirange integerrange internalchar interval json jsonb
		jsonpath line longtext lquery lseg ltree ltxtquery macaddr macaddr8 mediumtext money multirange
		name nchar newdate newdecimal ntext numeric numericmultirange numericrange nvarchar object oid
		oidvector path pglsn point polygon range real regconfig regtype sbyte set single smalldatetime
		smallint smallmoney string stringfixedlength text tid time timestamp timestampmultirange
		timestamprange timestamptz timestamptzmultirange timestamptzrange timetz tinyint tinytext
		tsquery tsvector ubyte uint16 uint24 uint32 uint64 uniqueidentifier unknown uuid varbit varchar
		variant varnumeric varstring vector xid xid8 xml year`)
)

// splitTypeNames splits a type such as "Array | Text" into its names.
func splitTypeNames(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune("|, ", r) })
}

func isBinaryType(name string) bool { return slices.Contains(binaryTypes, unicode15.ToLower(name)) }

// findTypeNames returns the type names in the string literals of a script, as they are spelled
// there. It returns none if the script cannot build a typed value.
func findTypeNames(source string) (names []string) {
	if !strings.Contains(source, "Type") || !strings.Contains(source, "Value") {
		return nil
	}
	for _, token := range javascript.Tokens(source) {
		if token.Kind == javascript.Name {
			continue
		}
		for _, name := range splitTypeNames(strings.Trim(token.Text, "'\"`${}")) {
			if isBinaryType(name) || slices.Contains(otherTypes, unicode15.ToLower(name)) {
				names = append(names, name)
			}
		}
	}
	return names
}

// unwrapTypedValue returns the value and the type names of v if v is a typed value. Otherwise it
// returns v itself and no names.
func (t *Transformer) unwrapTypedValue(v jsondoc.Value) (value jsondoc.Value, typeNames []string) {
	hasValue := false
	for name, field := range v.Fields() {
		switch name {
		case "Type":
			typeNames = splitTypeNames(field.Str())
		case "Value":
			value, hasValue = field, true
		case "Size": // The column determines the length, and values are never truncated.
		default:
			return v, nil
		}
	}
	isUnknown := func(name string) bool { return !slices.Contains(t.typeNames, name) }
	if !hasValue || len(typeNames) == 0 || slices.ContainsFunc(typeNames, isUnknown) {
		return v, nil
	}
	return value, typeNames
}

// decodeBytes decodes a byte array, which .NET serializes in base64 and a script may also give as
// an array of numbers.
func decodeBytes(column, v jsondoc.Value) (data []byte, err error) {
	if v.Kind() == jsondoc.String {
		data, err = base64.StdEncoding.DecodeString(v.Str())
	} else {
		err = json.Unmarshal(v.AppendJSON(nil), &data)
	}
	if err != nil {
		return nil, errorf("the binary value of %s must be base64, an array of bytes, or an attachment", column.Raw())
	}
	return data, nil
}

// decodeBlob returns a byte array in the form in which destinations receive attachments.
func decodeBlob(column, v jsondoc.Value) (*load.Attachment, error) {
	data, err := decodeBytes(column, v)
	if err != nil {
		return nil, err
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(data)), nil }
	return &load.Attachment{Name: column.Str(), Size: int64(len(data)), Open: open}, nil
}

// appendByteaArray appends an array of byte arrays as a JSON array of strings in the hex format of
// PostgreSQL, the only destination that has array columns.
func appendByteaArray(dst []byte, column, array jsondoc.Value) ([]byte, error) {
	if array.Kind() != jsondoc.Array {
		return dst, errorf("the value of %s must be an array", column.Raw())
	}
	dst = append(dst, '[')
	for i := range array.Len() {
		if i > 0 {
			dst = append(dst, ',')
		}
		if array.At(i).IsNull() {
			dst = append(dst, "null"...)
			continue
		}
		data, err := decodeBytes(column, array.At(i))
		if err != nil {
			return dst, err
		}
		dst = jsondoc.AppendString(dst, `\x`+hex.EncodeToString(data))
	}
	return append(dst, ']'), nil
}
