package client

import (
	"encoding/json"
	"reflect"

	"github.com/rookerydb/rookery/client/internal/idfield"
)

// findIDField returns the ID field of doc, which must be a non-nil pointer. ok is false if the type
// has no such field.
func (c Conventions) findIDField(doc any) (field idfield.Field, ok bool, err error) {
	v := reflect.ValueOf(doc).Elem()
	if v.Kind() != reflect.Struct {
		return idfield.Field{}, false, nil
	}
	name := c.IDField(v.Type())
	if name == "" {
		return idfield.Field{}, false, nil
	}
	if field, err = idfield.Find(v, name); err != nil {
		return field, false, &UsageError{"field " + name + " of " + v.Type().String(), err.Error()}
	}
	return field, true, nil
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
	return f.MarshalWithout(doc)
}

// unmarshal decodes a document into doc, and sets its ID field unless id is empty.
func (c Conventions) unmarshal(text []byte, doc any, id string) error {
	err := json.Unmarshal(text, doc)
	if err != nil {
		// An imported document may have a number under the JSON name of the ID field.
		field, _, _ := c.findIDField(doc)
		err = json.Unmarshal(field.RemoveFrom(text), doc)
	}
	if err != nil {
		return &DecodeError{id, err}
	}
	if id == "" {
		return nil
	}
	return c.setID(doc, id)
}
