package jsondoc

import "strings"

// Path returns the value at path, which consists of field names separated by dots, such as
// "@metadata.@collection". ok is false if a field is missing or an intermediate value is not an
// object. Names that contain dots must be quoted, as for Walk.
func (v Value) Path(path string) (value Value, ok bool) {
	for path != "" {
		var name string
		name, path = cutSegment(path)
		if v, ok = v.Field(name); !ok {
			return Value{}, false
		}
	}
	return v, true
}

// Walk calls fn for each value at path, in document order, until fn returns false.
//
// A path consists of field names separated by dots, such as "a.b". A name in single quotes may
// contain any character, as in "'first.name'.x"; a single quote inside it is written twice. The
// empty path selects v itself. No path is invalid: anything that does not follow this syntax is
// used literally as a name.
//
// Arrays along the path and at its end are always flattened, so fn never receives an array. The
// suffix "[]" on a name, as in "lines[].product", is allowed but has no effect. A missing field, or
// a scalar before the end of the path, produces no value.
//
// As an exception, a path can continue past a string that holds a date, and selects a component of
// the date, as in "OrderedAt.Year" (see [Value.Member]). "$Keys" and "$Values" select all names and
// all values of an object, unless it has a field with that name.
func (v Value) Walk(path string, fn func(Value) bool) {
	if rest, ok := cutBrackets(path); ok { // leading brackets refer to v itself
		path = strings.TrimPrefix(rest, ".")
	}
	v.walk(path, fn)
}

// walk implements Walk. It returns false if fn has stopped the walk.
func (v Value) walk(path string, fn func(Value) bool) bool {
	if v.Kind() == Array {
		for item := range v.Items() {
			if !item.walk(path, fn) {
				return false
			}
		}
		return true
	}
	if path == "" {
		return fn(v)
	}
	name, rest := cutSegment(path)
	if member, ok := v.Member(name); ok {
		return member.walk(rest, fn)
	}
	for entry := range v.KeysOrValues(name) {
		if !entry.walk(rest, fn) {
			return false
		}
	}
	return true
}

// Has reports whether there is a value at path, which is interpreted as in Walk. An empty array at
// the end of the path counts as a value, although Walk produces nothing for it.
func (v Value) Has(path string) bool {
	if rest, ok := cutBrackets(path); ok {
		path = strings.TrimPrefix(rest, ".")
	}
	if path == "" {
		return true
	}
	if v.Kind() == Array {
		for item := range v.Items() {
			if item.Has(path) {
				return true
			}
		}
		return false
	}
	name, rest := cutSegment(path)
	if member, ok := v.Member(name); ok {
		return member.Has(rest)
	}
	for entry := range v.KeysOrValues(name) {
		if entry.Has(rest) {
			return true
		}
	}
	return false
}

// CutPath splits a path in the syntax of Walk into its first field name, without quotes or
// brackets, and the path after that name. It lets a caller take the first step itself, by passing
// name to Field, and then pass rest to Walk.
func CutPath(path string) (name, rest string) {
	path, _ = cutBrackets(path)
	return cutSegment(strings.TrimPrefix(path, "."))
}

// cutSegment removes the first name from path, along with any brackets and the dot after it.
func cutSegment(path string) (name, rest string) {
	if name, rest, ok := cutQuoted(path); ok {
		return name, rest
	}
	name, rest, _ = strings.Cut(path, ".")
	for strings.HasSuffix(name, "[]") {
		name = strings.TrimSuffix(name, "[]")
	}
	return name, rest
}

// cutQuoted removes a single-quoted name from the start of path. ok is false unless path starts
// with a quoted name that is followed, after any brackets, by a dot or the end of the path.
func cutQuoted(path string) (name, rest string, ok bool) {
	if path == "" || path[0] != '\'' {
		return "", path, false
	}
	for i := 1; i < len(path); i++ {
		if path[i] != '\'' {
			continue
		}
		if i+1 < len(path) && path[i+1] == '\'' {
			i++
			continue
		}
		rest, _ = cutBrackets(path[i+1:])
		if rest != "" && rest[0] != '.' {
			return "", path, false
		}
		name = strings.ReplaceAll(path[1:i], "''", "'")
		return name, strings.TrimPrefix(rest, "."), true
	}
	return "", path, false
}

// cutBrackets removes all leading "[]" from path, and reports whether there were any.
func cutBrackets(path string) (rest string, ok bool) {
	for strings.HasPrefix(path, "[]") {
		path, ok = path[2:], true
	}
	return path, ok
}
