package client

import (
	"bytes"
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/client/internal/jsonedit"
)

// An idField is the field of a Go value that holds its document ID.
type idField struct {
	reflect.Value
	property string // the field's name in JSON; empty if it has the tag json:"-"
}

// findIDField returns the ID field of doc, which must be a non-nil pointer. ok is false if the type
// has no such field.
func (c Conventions) findIDField(doc any) (field idField, ok bool, err error) {
	v := reflect.ValueOf(doc).Elem()
	if v.Kind() != reflect.Struct {
		return idField{}, false, nil
	}
	name := c.IDField(v.Type())
	if name == "" {
		return idField{}, false, nil
	}
	structField, ok := v.Type().FieldByName(name)
	if !ok || structField.Type.Kind() != reflect.String || !structField.IsExported() {
		return idField{}, false, &UsageError{
			"field " + name + " of " + v.Type().String(), "the ID field must be an exported string",
		}
	}
	if field.Value, ok = allocateField(v, structField.Index); !ok {
		return idField{}, false, &UsageError{
			"field " + name + " of " + v.Type().String(), "the ID field is behind a nil pointer to an unexported struct",
		}
	}
	if tag := structField.Tag.Get("json"); tag != "-" {
		property, _, _ := strings.Cut(tag, ",")
		field.property = cmp.Or(property, name)
	}
	return field, true, nil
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

// currentID returns the value of the ID field of doc, or "" if doc is invalid or has no such field.
func (c Conventions) currentID(doc any) string {
	if v := reflect.ValueOf(doc); v.Kind() != reflect.Pointer || v.IsNil() {
		return ""
	}
	if field, ok, _ := c.findIDField(doc); ok {
		return field.String()
	}
	return ""
}

// setID assigns id to the ID field of doc, if it has one.
func (c Conventions) setID(doc any, id string) error {
	field, ok, err := c.findIDField(doc)
	if ok {
		field.SetString(id)
	}
	return err
}

// marshal returns the JSON of doc without the ID field. The ID is stored in the metadata, and a
// second copy in the body would become wrong when the server completes the ID.
func (c Conventions) marshal(doc any) ([]byte, error) {
	f, _, err := c.findIDField(doc)
	if err != nil {
		return nil, err
	}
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

// unmarshal decodes a document into doc, and sets its ID field unless id is empty.
func (c Conventions) unmarshal(text []byte, doc any, id string) error {
	err := json.Unmarshal(text, doc)
	if err != nil {
		// An imported document may have a number under the JSON name of the ID field.
		err = json.Unmarshal(c.withoutIDProperty(text, doc), doc)
	}
	if err != nil {
		return &DecodeError{id, err}
	}
	if id == "" {
		return nil
	}
	return c.setID(doc, id)
}

// withoutIDProperty returns text without the properties that would be decoded into the ID field of
// doc. Like encoding/json, it matches names case-insensitively.
func (c Conventions) withoutIDProperty(text []byte, doc any) []byte {
	field, _, _ := c.findIDField(doc)
	members, err := jsonedit.ParseObject(text)
	if err != nil || field.property == "" {
		return text
	}
	isID := func(m jsonedit.Member) bool { return strings.EqualFold(m.Name, field.property) }
	return slices.DeleteFunc(members, isID).Append(nil)
}
