package foreign

import (
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Dialect converts a value in the export format of one database. It appends the converted JSON text
// of v to c.text, or appends nothing to skip the value. It may also set the ID, GloballyUniqueID
// and Attachments in d. Convert sets d.Doc from the text.
type Dialect func(c *Converter, v jsondoc.Value, d *Document) error

// Document is the result of converting a value. It points into the Converter's buffers, and is
// valid until the next call to Convert.
type Document struct {
	Doc jsondoc.Doc // nil if the value yields no document, as for a deleted row; the Log records the reason
	// ID is the ID derived from the value's key, and is also set in Doc's metadata. It is empty if
	// the value has no key, or already has a Rookery ID.
	ID string
	// GloballyUniqueID reports that the ID is unique beyond its table or collection, as an ObjectId
	// is.
	GloballyUniqueID bool
	IsMongoKey       bool // ID is from the _id of MongoDB
	Attachments      []Attachment
}

// Attachment is an attachment whose content was inline in the document.
type Attachment struct {
	Name, ContentType string
	Data              []byte
}

func invalidf(format string, args ...any) error {
	return fault.Errorf(fault.Invalid, format, args...)
}

// FileError reports a value that prevents the whole file from being imported.
type FileError struct{ Msg string }

func (e *FileError) Error() string { return e.Msg }

func (e *FileError) Kind() fault.Kind { return fault.Invalid }

// Converter converts the documents of one file. It is not safe for concurrent use.
type Converter struct {
	Dialect Dialect
	Log     *Log
	// IDPaths lists the paths whose values form the ID, instead of the dialect's key.
	IDPaths []string
	// NoIDs leaves the IDs to the caller. The keys then remain in the documents.
	NoIDs bool

	parser jsondoc.Parser
	// text is the JSON text that the dialect appends for the current value, and doc is its parsed
	// form.
	text, doc []byte
	scratch   []byte
}

const metadataName = "@metadata"

// Convert converts the object v. If the file holds its documents as the properties of one object,
// name is the name of v's property, and becomes the ID unless the dialect or IDPaths supply
// another. Otherwise name is empty. Convert returns an error of kind fault.Invalid, a *FileError,
// or a *jsondoc.SyntaxError for a result that is too large.
func (c *Converter) Convert(v jsondoc.Value, name string) (d Document, err error) {
	const reusedBufferBytesMax = 4 << 20 // larger buffers are released
	if cap(c.text) > reusedBufferBytesMax {
		c.text, c.doc, c.scratch, c.parser = nil, nil, nil, jsondoc.Parser{}
	}
	c.text, d.ID = c.text[:0], escapeID(name, false)
	if err = c.Dialect(c, v, &d); err != nil || len(c.text) == 0 {
		return Document{}, err
	}
	if d.Doc, err = c.parse(); err != nil {
		return Document{}, err
	}
	if existingID, _ := d.Doc.Root().Path(metadataName + ".@id"); c.NoIDs || existingID.Str() != "" {
		d.ID = ""
		return d, nil
	}
	if len(c.IDPaths) > 0 {
		d.GloballyUniqueID = false
		if d.ID, err = idFromPaths(d.Doc.Root(), c.IDPaths); err != nil {
			return Document{}, err
		}
	}
	if d.ID = escapeTrailingSeparator(d.ID); d.ID != "" {
		d.Doc, err = c.withID(d.Doc, d.ID)
	}
	return d, err
}

// usesDialectKey reports whether the dialect's own key becomes the ID.
func (c *Converter) usesDialectKey() bool { return !c.NoIDs && len(c.IDPaths) == 0 }

func (c *Converter) parse() (_ jsondoc.Doc, err error) {
	c.doc, err = c.parser.Append(c.doc[:0], c.text)
	return c.doc, err
}

// withID returns doc with the given ID in its metadata. doc must have been parsed from c.text.
func (c *Converter) withID(doc jsondoc.Doc, id string) (jsondoc.Doc, error) {
	if _, ok := doc.Root().Field(metadataName); ok {
		return jsondoc.Set(doc, []string{metadataName, "@id"}, jsondoc.AppendString(nil, id))
	}
	c.text = c.text[:len(c.text)-1]
	c.appendComma()
	c.text = append(jsondoc.AppendString(append(c.text, `"`+metadataName+`":{"@id":`...), id), "}}"...)
	return c.parse()
}

// appendComma appends a comma, unless an object or array has just been opened.
func (c *Converter) appendComma() {
	if last := c.text[len(c.text)-1]; last != '{' && last != '[' {
		c.text = append(c.text, ',')
	}
}

// appendName starts a property.
func (c *Converter) appendName(name jsondoc.Value) {
	c.appendComma()
	c.text = append(name.AppendJSON(c.text), ':')
}

// appendEach appends the object or array v, and calls convert to append each of its values.
func (c *Converter) appendEach(v jsondoc.Value, convert func(*Converter, jsondoc.Value) error) error {
	raw := v.Raw()
	c.text = append(c.text, raw[0])
	for i := range v.Len() {
		name, value := v.Entry(i)
		if v.Kind() == jsondoc.Object {
			c.appendName(name)
		} else {
			c.appendComma()
		}
		if err := convert(c, value); err != nil {
			return err
		}
	}
	c.text = append(c.text, raw[len(raw)-1])
	return nil
}

// Plain is the dialect that converts nothing. A value gets an ID only from Converter.IDPaths, or
// from the name that is passed to Convert.
func Plain(c *Converter, v jsondoc.Value, _ *Document) error {
	c.text = v.AppendJSON(c.text)
	return nil
}

// Postgres is the dialect for PostgreSQL rows, from row_to_json or from CSV. The column named "id"
// is the key.
func Postgres(c *Converter, v jsondoc.Value, d *Document) error {
	c.text = v.AppendJSON(c.text)
	if existingID, _ := v.Path(metadataName + ".@id"); !c.usesDialectKey() || existingID.Str() != "" {
		return nil
	}
	key, _ := v.Field("id")
	text, ok := keyText(key)
	if !ok {
		c.Log.Count(Finding{
			`rows without a value in the column "id" that got a generated ID`,
			"to keep their keys, set the key to the columns of the primary key",
		})
		return nil
	}
	d.ID, d.GloballyUniqueID = escapeID(text, false), isUUID(text)
	c.Log.Count(Finding{What: `IDs taken from the column "id"`})
	return nil
}

// hasKind reports whether object v has the named field, with a value of the given kind.
func hasKind(v jsondoc.Value, name string, kind jsondoc.Kind) bool {
	field, ok := v.Field(name)
	return ok && field.Kind() == kind
}

// stringField returns the string in the named field, or "" if there is none.
func stringField(v jsondoc.Value, name string) string {
	field, _ := v.Field(name)
	return field.Str()
}

// isTrue reports whether the value at a path is true.
func isTrue(v jsondoc.Value, path string) bool {
	field, _ := v.Path(path)
	value, _ := field.Bool()
	return value
}
