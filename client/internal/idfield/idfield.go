// Package idfield finds the field of a Go struct that holds its document ID, and keeps that field
// out of the document's JSON.
package idfield

import (
	"bytes"
	"cmp"
	"errors"
	"reflect" //nolint:depguard // documents have the types of the application
	"slices"
	"strings"

	"github.com/rookerydb/rookery/client/internal/jsonedit"
)

// A Field is the ID field of one value. The zero Field means that the value has none.
type Field struct {
	reflect.Value
	property string // the field's name in JSON; empty if it has the tag json:"-"
}

// Tagged returns the name of the exported field of a struct type that has the tag rookery:"id", or
// "" if there is none.
func Tagged(t reflect.Type) string {
	for _, field := range reflect.VisibleFields(t) {
		if field.IsExported() && field.Tag.Get("rookery") == "id" {
			return field.Name
		}
	}
	return ""
}

// Find returns the named field of v, which must be an addressable struct.
func Find(v reflect.Value, name string) (Field, error) {
	structField, ok := v.Type().FieldByName(name)
	if !ok || structField.Type.Kind() != reflect.String || !structField.IsExported() {
		return Field{}, errors.New("the ID field must be an exported string")
	}
	var field Field
	if field.Value, ok = allocateField(v, structField.Index); !ok {
		return Field{}, errors.New("the ID field is behind a nil pointer to an unexported struct")
	}
	if tag := structField.Tag.Get("json"); tag != "-" {
		property, _, _ := strings.Cut(tag, ",")
		field.property = cmp.Or(property, name)
	}
	return field, nil
}

// allocateField is like v.FieldByIndex, but allocates the embedded structs that are nil pointers.
// It returns false if such a pointer cannot be set.
func allocateField(v reflect.Value, index []int) (reflect.Value, bool) {
	for _, i := range index {
		if v.Kind() == reflect.Pointer && v.IsNil() {
			if !v.CanSet() {
				return v, false
			}
			v.Set(reflect.New(v.Type().Elem()))
		}
		v = reflect.Indirect(v).Field(i)
	}
	return v, true
}

// MarshalWithout returns the JSON of doc, the value that f belongs to, without f.
func (f Field) MarshalWithout(doc any) ([]byte, error) {
	text, err := jsonedit.Marshal(doc)
	if err != nil || f.property == "" {
		return text, err
	}
	members, err := jsonedit.ParseObject(text)
	if err != nil {
		return nil, err
	}
	rest, value := members.Without(f.property)
	if id, err := jsonedit.Marshal(f.Interface()); err != nil || !bytes.Equal(id, value) {
		return text, err // the property belongs to another field, which shadows the ID field
	}
	return rest.Append(nil), nil
}

// RemoveFrom returns text without the properties that would be decoded into f. Like encoding/json,
// it matches names case-insensitively.
func (f Field) RemoveFrom(text []byte) []byte {
	members, err := jsonedit.ParseObject(text)
	if err != nil || f.property == "" {
		return text
	}
	isID := func(m jsonedit.Member) bool { return strings.EqualFold(m.Name, f.property) }
	return slices.DeleteFunc(members, isID).Append(nil)
}
