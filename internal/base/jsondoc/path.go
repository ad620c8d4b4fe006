package jsondoc

import "strings"

// Path returns the value at path, which consists of field names separated by dots, such as
// "@metadata.@collection". ok is false if a field is missing or an intermediate value is not an
// object. Names that contain dots must be quoted; see CutName.
func (v Value) Path(path string) (value Value, ok bool) {
	for path != "" {
		var name string
		name, path = CutName(path)
		if v, ok = v.Field(name); !ok {
			return Value{}, false
		}
	}
	return v, true
}

// Flatten calls fn with v or, if v is an array, with its items at any depth, until fn returns false.
// It reports whether fn always returned true.
func (v Value) Flatten(fn func(Value) bool) bool {
	if v.Kind() != Array {
		return fn(v)
	}
	for item := range v.Items() {
		if !item.Flatten(fn) {
			return false
		}
	}
	return true
}

// CutPath is like CutName, but first skips brackets and a dot at the start of path.
func CutPath(path string) (name, rest string) {
	path, _ = cutBrackets(path)
	return CutName(strings.TrimPrefix(path, "."))
}

// CutName removes the first name from path, along with any brackets and the dot after it. A name in
// single quotes may contain any character; a single quote inside it is written twice.
func CutName(path string) (name, rest string) {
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
