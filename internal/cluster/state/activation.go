package state

import (
	"bytes"
	"encoding/json"
)

// Earlier releases stored these properties of a database record without any effect. So that an
// upgrade does not start to reject writes or to archive documents, a value counts only if it has the
// marker that Activate adds.
const (
	SchemaValidationProperty = "SchemaValidation"
	DataArchivalProperty     = "DataArchival"

	activationMarker = "Activated"
)

// NeedsActivation reports whether a property of the record has no effect without Activate.
func NeedsActivation(property string) bool {
	return property == SchemaValidationProperty || property == DataArchivalProperty
}

// Activate returns the form in which a validated value of a property is stored to take effect.
func Activate(property string, value []byte) []byte {
	var object map[string]json.RawMessage
	if !NeedsActivation(property) || json.Unmarshal(value, &object) != nil || object == nil {
		return value
	}
	object[activationMarker] = []byte("true")
	return MustMarshal(object)
}

// ActiveField is like Field, but returns nil for a value that lacks its activation, and omits the
// marker.
func (d *Database) ActiveField(property string) []byte {
	if !NeedsActivation(property) {
		return d.Field(property)
	}
	return activeValue(d.Field(property))
}

func activeValue(stored []byte) []byte {
	var object map[string]json.RawMessage
	if stored == nil || json.Unmarshal(stored, &object) != nil || string(object[activationMarker]) != "true" {
		return nil
	}
	delete(object, activationMarker)
	return MustMarshal(object)
}

// ActivatedProperty returns a property that cmd stores with its activation, or "", and its value. Such
// a command needs VectorVersion, because an older build would ignore the property.
func ActivatedProperty(cmd Command) (name string, value []byte) {
	var text json.RawMessage
	switch cmd := cmd.(type) {
	case PutRecordFields:
		text = cmd.Fields
	case CreateDatabase:
		text = cmd.Record
	case UpdateDatabase:
		text = cmd.Record
	}
	if !bytes.Contains(text, []byte(activationMarker)) {
		return "", nil
	}
	var record map[string]json.RawMessage
	_ = json.Unmarshal(text, &record) // Apply rejects an invalid record.
	for _, property := range []string{SchemaValidationProperty, DataArchivalProperty} {
		if value := activeValue(record[property]); value != nil {
			return property, value
		}
	}
	return "", nil
}
