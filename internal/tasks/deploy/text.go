package deploy

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/redact"
)

// Object is a decoded definition, or a part of one. Numbers are json.Number, which preserves their
// text.
type Object = map[string]any

func parse(text []byte) (o Object, err error) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&o) != nil || o == nil {
		return nil, errors.New("a definition must be a JSON object")
	}
	return o, nil
}

// portablePart returns the part of a definition that is the same in all environments, and so
// belongs in a file. It omits local properties, masked secrets, and values that are equivalent to a
// missing property.
func (k *Kind) portablePart(text []byte) (Object, error) {
	o, err := parse(text)
	if err != nil {
		return nil, err
	}
	delete(o, "$schema") // Some routes store unknown properties.
	stripNullsAndMasks(o)
	maps.DeleteFunc(o, func(name string, v any) bool {
		defaultValue, hasDefault := k.Defaults[name]
		return slices.Contains(k.LocalProperties, name) || k.OmitZero && isZero(v) || hasDefault && v == defaultValue
	})
	return o, nil
}

// stripNullsAndMasks recursively removes the properties that are null or a masked secret.
func stripNullsAndMasks(v any) {
	switch v := v.(type) {
	case Object:
		for name, value := range v {
			if stripNullsAndMasks(value); value == nil || value == redact.Mask {
				delete(v, name)
			}
		}
	case []any:
		for _, item := range v {
			stripNullsAndMasks(item)
		}
	}
}

// normalizeCase renames the properties of o that differ from name only in case, because most kinds
// would take them for name. A property with the exact name takes precedence.
func normalizeCase(o Object, name string) {
	for _, other := range slices.Sorted(maps.Keys(o)) {
		if other == name || !strings.EqualFold(other, name) {
			continue
		}
		if _, exists := o[name]; !exists {
			o[name] = o[other]
		}
		delete(o, other)
	}
}

func isZero(v any) bool {
	switch v := v.(type) {
	case Object:
		return len(v) == 0
	case []any:
		return len(v) == 0
	}
	return v == false || v == "" || v == json.Number("0")
}

// findSecret returns the path of a secret in a file's definition (given), or "" if there is none.
// normalized is the result of Kind.Normalize, which masks secrets, so a secret is a property that
// is set in the file but masked after normalization.
func findSecret(given, normalized Object) string {
	for _, name := range slices.Sorted(maps.Keys(given)) {
		for other, v := range normalized {
			if !strings.EqualFold(name, other) { // the HTTP API matches property names case-insensitively
				continue
			}
			if text, ok := given[name].(string); ok && v == redact.Mask && text != redact.Mask {
				return name
			}
			inner, _ := given[name].(Object)
			if normalized, ok := v.(Object); ok {
				if path := findSecret(inner, normalized); path != "" {
					return name + "." + path
				}
			}
		}
	}
	return ""
}

// rejectUnknownProperties rejects a top-level property of the given definition that normalization
// removed, unless its value is zero or empty. The kind would drop such a property, so the file
// would appear to be applied, but have no effect.
func rejectUnknownProperties(given, normalized Object) error {
	known := slices.Sorted(maps.Keys(normalized))
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if !isZero(given[name]) && !slices.ContainsFunc(known, func(other string) bool { return strings.EqualFold(name, other) }) {
			return fmt.Errorf("the property %q is unknown: the properties are %s", name, strings.Join(known, ", "))
		}
	}
	return nil
}

// keepMasks copies the masks of old to properties that o omits, so that an update preserves the
// secrets.
func keepMasks(o, old Object) {
	for name, v := range old {
		if inner, ok := o[name].(Object); ok {
			oldInner, _ := v.(Object)
			keepMasks(inner, oldInner)
		} else if v == redact.Mask && o[name] == nil {
			o[name] = v
		}
	}
}

// format prints a definition in canonical form. If byLines is set, multi-line strings such as
// scripts are printed line by line, which suits a diff but is not JSON.
func (k *Kind) format(o Object, byLines bool) string {
	if o == nil {
		return ""
	}
	if k.Redact != nil {
		o, _ = parse(marshal(o))
		k.Redact(o)
	}
	return string(appendValue(nil, o, "\n", byLines)) + "\n"
}

func marshal(v any) []byte { return appendValue(nil, v, "\n", false) }

// appendValue appends v as indented JSON, with Name first and the other properties sorted.
// lineBreak is a newline followed by the indentation of the line on which v begins. For byLines,
// see Kind.format.
func appendValue(dst []byte, v any, lineBreak string, byLines bool) []byte {
	innerLineBreak := lineBreak + "  "
	switch v := v.(type) {
	case Object:
		names := slices.Sorted(maps.Keys(v))
		if i := slices.Index(names, "Name"); i > 0 {
			names = slices.Insert(slices.Delete(names, i, i+1), 0, "Name")
		}
		dst = append(dst, '{')
		for _, name := range names {
			dst = append(appendValue(append(jsondoc.AppendString(append(dst, innerLineBreak...), name), ": "...), v[name], innerLineBreak, byLines), ',')
		}
		return closeList(dst, lineBreak, '}')
	case []any:
		dst = append(dst, '[')
		for _, item := range v {
			dst = append(appendValue(append(dst, innerLineBreak...), item, innerLineBreak, byLines), ',')
		}
		return closeList(dst, lineBreak, ']')
	case string:
		if byLines && strings.Contains(v, "\n") {
			return append(dst, `"""`+innerLineBreak+strings.NewReplacer("\n", innerLineBreak, "\r", `\r`).Replace(v)+lineBreak+`"""`...)
		}
		return jsondoc.AppendString(dst, v)
	}
	text, _ := json.Marshal(v) // a number, true, false or null
	return append(dst, text...)
}

// closeList ends an object or array, and removes the comma after its last item.
func closeList(dst []byte, lineBreak string, bracket byte) []byte {
	if last := len(dst) - 1; dst[last] == ',' {
		dst = append(dst[:last], lineBreak...)
	}
	return append(dst, bracket)
}
