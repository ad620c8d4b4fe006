//go:build !slim && !nobson

package dump

import (
	"errors"
	"fmt"
	"unicode/utf8"

	"go.mongodb.org/mongo-driver/v2/bson"
)

const bsonSupported = true

// bsonToJSON returns a BSON document in relaxed Extended JSON, as mongoexport writes it.
func bsonToJSON(doc []byte) (text []byte, err error) {
	// The driver expects documents from a server, and indexes out of range for some invalid lengths.
	defer func() {
		if recover() != nil {
			text, err = nil, errors.New("a value has an invalid length")
		}
	}()
	if err := checkBSON(doc, 0); err != nil {
		return nil, err
	}
	return bson.MarshalExtJSON(bson.Raw(doc), false, false)
}

// checkBSON rejects what the driver's conversion does not: nesting that would overflow the stack,
// and invalid UTF-8, which the driver would silently replace.
func checkBSON(doc bson.Raw, depth int) error {
	if depth > bsonDepthMax {
		return fmt.Errorf("it is nested more than %d levels deep", bsonDepthMax)
	}
	elements, err := doc.Elements()
	if err != nil {
		return err
	}
	for _, element := range elements {
		value := element.Value()
		if text, _ := value.StringValueOK(); !utf8.ValidString(text) || !utf8.ValidString(element.Key()) {
			return fmt.Errorf("field %s is not UTF-8", quote(element.Key()))
		}
		switch value.Type {
		case bson.TypeEmbeddedDocument, bson.TypeArray:
			err = checkBSON(value.Value, depth+1)
		case bson.TypeCodeWithScope:
			_, scope, _ := value.CodeWithScopeOK()
			err = checkBSON(scope, depth+1)
		default:
		}
		if err != nil {
			return err
		}
	}
	return nil
}
