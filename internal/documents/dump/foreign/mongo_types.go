package foreign

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
)

// unwrap appends the value that an Extended JSON type wrapper represents.
func (c *Converter) unwrap(name string, wrapper jsondoc.Value) error {
	v, _ := wrapper.Field(name)
	ok := false
	switch name {
	case "$oid":
		ok = isObjectID(v.Str()) && c.appendString(v.Str(), "ObjectIds converted to strings")
	case "$uuid":
		ok = isUUID(v.Str()) && c.appendString(v.Str(), uuidsConverted)
	case "$date":
		ok = c.appendDate(v)
	case "$numberInt", "$numberLong", "$numberDouble", "$numberDecimal":
		ok = c.appendTypedNumber(v)
	case "$binary":
		if v.Kind() == jsondoc.String {
			ok = c.appendBinary(v.Str(), stringField(wrapper, "$type"))
		} else {
			ok = hasKind(v, "base64", jsondoc.String) && c.appendBinary(stringField(v, "base64"), stringField(v, "subType"))
		}
	case "$regularExpression":
		ok = hasKind(v, "pattern", jsondoc.String) &&
			c.appendString("/"+stringField(v, "pattern")+"/"+stringField(v, "options"), regexpsConverted)
	case "$regex":
		ok = c.appendString("/"+v.Str()+"/"+stringField(wrapper, "$options"), regexpsConverted)
	case "$symbol", "$code":
		ok = v.Kind() == jsondoc.String && c.appendString(v.Str(), "symbols and JavaScript code converted to strings")
	case "$timestamp":
		ok = hasKind(v, "t", jsondoc.Number) && hasKind(v, "i", jsondoc.Number)
		c.text = v.AppendJSON(c.text)
		c.Log.Count(Finding{What: "timestamps converted to objects with t (seconds since 1970) and i"})
	case "$undefined":
		c.text, ok = append(c.text, "null"...), true
		c.Log.Count(Finding{What: "undefined values converted to null"})
	case "$dbPointer":
		if key, _ := v.Field("$id"); hasKind(v, "$ref", jsondoc.String) {
			return c.appendDBRef(stringField(v, "$ref"), key)
		}
	default:
		c.text, ok = wrapper.AppendJSON(c.text), true
		c.Log.Count(Finding{What: "MinKey and MaxKey values kept as objects"})
	}
	if !ok {
		return invalidf("%s is not a valid %s", Quote(strings.Trim(string(v.Raw()), `"`)), name)
	}
	return nil
}

const (
	uuidsConverted   = "UUIDs converted to strings"
	regexpsConverted = "regular expressions converted to strings of the form /pattern/options"
)

// appendString appends a string, and counts the conversion under the given description. It always
// returns true, so that it can follow a condition with &&.
func (c *Converter) appendString(text, description string) bool {
	c.text = jsondoc.AppendString(c.text, text)
	c.Log.Count(Finding{What: description})
	return true
}

// appendTypedNumber appends the value v of a wrapper such as $numberLong, and reports whether it is
// a valid number. NaN and the infinities become strings, without a plus sign, and NaN also without
// a minus sign.
func (c *Converter) appendTypedNumber(v jsondoc.Value) bool {
	text, _ := keyText(v)
	switch text {
	case "NaN", "-NaN", "Infinity", "+Infinity", "-Infinity":
		text = strings.NewReplacer("+", "", "-N", "N").Replace(text)
		return c.appendString(text, `NaN and infinities converted to the strings "NaN", "Infinity" and "-Infinity"`)
	}
	c.Log.Count(Finding{What: "decimals and other typed numbers converted to JSON numbers"})
	return c.appendNumber(text)
}

// appendDate converts a date given as a string, or as milliseconds since 1970 with or without a
// wrapper. It reports whether v is a valid date.
func (c *Converter) appendDate(v jsondoc.Value) bool {
	if v.Kind() == jsondoc.String {
		for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05", time.DateOnly} {
			if at, err := time.Parse(layout, strings.Replace(v.Str(), " ", "T", 1)); err == nil {
				return c.appendTime(at)
			}
		}
		return false
	}
	if inner, ok := v.Field("$numberLong"); ok {
		v = inner
	}
	text, _ := keyText(v)
	ms, err := strconv.ParseInt(text, 10, 64)
	return err == nil && c.appendTime(time.UnixMilli(ms))
}

// appendTime appends a time as a string in ISO 8601, or as milliseconds since 1970 if its year is
// outside 0 to 9999. Like appendString, it always returns true.
func (c *Converter) appendTime(at time.Time) bool {
	if year := at.UTC().Year(); year < 0 || year > 9999 {
		c.text = strconv.AppendInt(c.text, at.UnixMilli(), 10)
		c.Log.Count(Finding{"dates outside the years 0 to 9999 converted to milliseconds since 1970", "queries treat them as numbers"})
		return true
	}
	c.text = append(timestamp.Append(append(c.text, '"'), at), '"')
	c.Log.Count(Finding{What: "dates converted to ISO 8601 strings in UTC"})
	return true
}

// appendBinary appends a BSON binary value, given as Base64 data and a hexadecimal subtype, and
// reports whether both are valid. Subtype 4 is a UUID, and becomes its usual text, and subtype 9 is a
// vector. All other values remain Base64.
func (c *Converter) appendBinary(data, subtype string) bool {
	subtypeNumber, err := strconv.ParseUint(subtype, 16, 8)
	if err != nil {
		return false
	}
	if c.scratch, err = base64.StdEncoding.AppendDecode(c.scratch[:0], []byte(data)); err != nil {
		return false
	}
	switch b := c.scratch; {
	case subtypeNumber == 4 && len(b) == 16:
		return c.appendString(fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:]), uuidsConverted)
	case subtypeNumber == 9 && len(b) >= 2 && c.appendVector(b[0], b[2:]):
		return true
	case subtypeNumber == 3:
		return c.appendString(data, "legacy UUIDs (subtype 3), whose byte order depends on the driver, converted to Base64 strings")
	case subtypeNumber != 0:
		return c.appendString(data, fmt.Sprintf("binary values of subtype %d converted to Base64 strings", subtypeNumber))
	}
	return c.appendString(data, "binary values converted to Base64 strings")
}

// appendVector appends the elements of a BSON vector in a form that vector search takes. It appends
// nothing and returns false for an unknown type or invalid data.
func (c *Converter) appendVector(elementType byte, data []byte) bool {
	const typeInt8, typeBit, typeFloat32 = 0x03, 0x10, 0x27
	text := append(c.text, '[') //nolint:gocritic // c.text changes only if all elements are valid.
	switch {
	case elementType == typeBit:
		return c.appendString(base64.StdEncoding.EncodeToString(data), "bit vectors converted to Base64 strings for embedding.i1()")
	case elementType == typeInt8:
		for _, b := range data {
			text = append(strconv.AppendInt(text, int64(int8(b)), 10), ',')
		}
	case elementType == typeFloat32 && len(data)%4 == 0:
		for b := range slices.Chunk(data, 4) {
			f := float64(math.Float32frombits(binary.LittleEndian.Uint32(b)))
			if math.IsNaN(f) || math.IsInf(f, 0) {
				return false
			}
			text = append(strconv.AppendFloat(text, f, 'g', -1, 32), ',')
		}
	default:
		return false
	}
	c.text = append(bytes.TrimSuffix(text, []byte(",")), ']')
	c.Log.Count(Finding{What: "vectors converted to arrays of numbers"})
	return true
}
