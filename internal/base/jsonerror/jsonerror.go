// Package jsonerror rewords the errors of encoding/json for users.
package jsonerror

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// pointerUnescaper restores the names in a path, which encoding/json escapes as in a JSON Pointer.
var pointerUnescaper = strings.NewReplacer("~1", "/", "~0", "~")

// Describe describes an error from decoding a configuration in terms of JSON types instead
// of Go types.
func Describe(err error) string {
	e, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return err.Error()
	}
	want := "an integer"
	switch e.Type.Kind().String() {
	case "slice":
		want = "an array"
	case "struct", "map", "ptr":
		want = "an object"
	case "bool":
		want = "true or false"
	case "string":
		want = "a string"
	}
	if e.Field == "" {
		return fmt.Sprintf("it is %s, expected %s", e.Value, want)
	}
	return fmt.Sprintf("%s is %s, expected %s", pointerUnescaper.Replace(e.Field), e.Value, want)
}
