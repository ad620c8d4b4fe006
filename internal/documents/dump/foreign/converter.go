package foreign

import (
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Dialect is how one database writes documents. It appends the converted text of v to c.text, and fills in d.
type Dialect func(c *Converter, v jsondoc.Value, d *Document) error

// Document is what became of a value. Its memory is the Converter's, until the next call.
type Document struct {
	Doc jsondoc.Doc // nil if the value is no document, such as a deleted row; the Log says so
	// ID is in Doc's metadata too. Empty: the value has no key, or it has an ID of Rookery.
	ID string
	// Unique says that the ID is unique beyond its table or collection, as an ObjectId is.
	Unique      bool
	Attachments []Attachment
}

// Attachment is one whose content was inside of the document.
type Attachment struct {
	Name, ContentType string
	Data              []byte
}

func invalid(format string, args ...any) error {
	return fault.Errorf(fault.Invalid, format, args...)
}

// FileError says that a value shows the whole file to be of no use.
type FileError struct{ Msg string }

func (e *FileError) Error() string { return e.Msg }

func (e *FileError) Kind() fault.Kind { return fault.Invalid }

// Converter converts the documents of one file. It serves one goroutine.
type Converter struct {
	Dialect Dialect
	Log     *Log
	// Keys are the paths whose values make the ID, in place of the dialect's key.
	Keys []string
	// NoIDs leaves the IDs to the caller: keys stay where they are.
	NoIDs bool

	parser    jsondoc.Parser
	text, doc []byte
	scratch   []byte
}

const metadata = "@metadata"

// Convert converts an object. name is the key that the file gives it from outside, or empty. Errors: fault.Invalid, *FileError, and
// *jsondoc.SyntaxError for a result that is too large.
func (c *Converter) Convert(v jsondoc.Value, name string) (d Document, err error) {
	const keptBytesMax = 4 << 20 // one huge document must not hold memory for good
	if cap(c.text) > keptBytesMax {
		c.text, c.doc, c.scratch, c.parser = nil, nil, nil, jsondoc.Parser{}
	}
	c.text, d.ID = c.text[:0], idPart(name, false)
	if err = c.Dialect(c, v, &d); err != nil || len(c.text) == 0 {
		return Document{}, err
	}
	if d.Doc, err = c.parse(); err != nil {
		return Document{}, err
	}
	if own, _ := d.Doc.Root().Path(metadata + ".@id"); c.NoIDs || own.Str() != "" {
		d.ID = ""
		return d, nil
	}
	if len(c.Keys) > 0 {
		d.Unique = false
		if d.ID, err = idAt(d.Doc.Root(), c.Keys); err != nil {
			return Document{}, err
		}
	}
	if d.ID = closed(d.ID); d.ID != "" {
		d.Doc, err = c.withID(d.Doc, d.ID)
	}
	return d, err
}

// takesKey reports whether the dialect's own key becomes the ID.
func (c *Converter) takesKey() bool { return !c.NoIDs && len(c.Keys) == 0 }

func (c *Converter) parse() (_ jsondoc.Doc, err error) {
	c.doc, err = c.parser.Append(c.doc[:0], c.text)
	return c.doc, err
}

// withID returns doc, which was parsed from c.text, with an ID.
func (c *Converter) withID(doc jsondoc.Doc, id string) (jsondoc.Doc, error) {
	if _, ok := doc.Root().Field(metadata); ok {
		return jsondoc.Set(doc, []string{metadata, "@id"}, jsondoc.AppendString(nil, id))
	}
	c.text = c.text[:len(c.text)-1]
	c.separate()
	c.text = append(jsondoc.AppendString(append(c.text, `"`+metadata+`":{"@id":`...), id), "}}"...)
	return c.parse()
}

// separate appends a comma, unless an object or array has just begun.
func (c *Converter) separate() {
	if last := c.text[len(c.text)-1]; last != '{' && last != '[' {
		c.text = append(c.text, ',')
	}
}

// name begins a property.
func (c *Converter) name(name jsondoc.Value) {
	c.separate()
	c.text = append(name.AppendJSON(c.text), ':')
}

// each appends an object or array like v, with values as convert appends them.
func (c *Converter) each(v jsondoc.Value, convert func(*Converter, jsondoc.Value) error) error {
	raw := v.Raw()
	c.text = append(c.text, raw[0])
	for i := range v.Len() {
		name, value := v.Entry(i)
		if v.Kind() == jsondoc.Object {
			c.name(name)
		} else {
			c.separate()
		}
		if err := convert(c, value); err != nil {
			return err
		}
	}
	c.text = append(c.text, raw[len(raw)-1])
	return nil
}

// Plain is the dialect that converts nothing: only the name of a value, or Keys, give it an ID.
func Plain(c *Converter, v jsondoc.Value, _ *Document) error {
	c.text = v.AppendJSON(c.text)
	return nil
}

// Postgres is the dialect of rows, from row_to_json or from CSV: the column id is the key.
func Postgres(c *Converter, v jsondoc.Value, d *Document) error {
	c.text = v.AppendJSON(c.text)
	if own, _ := v.Path(metadata + ".@id"); !c.takesKey() || own.Str() != "" {
		return nil
	}
	key, _ := v.Field("id")
	text, ok := keyText(key)
	if !ok {
		c.Log.Count(Finding{`rows without a value in the column "id" that got a generated ID`, "to keep their keys, set the key to the columns of the primary key"})
		return nil
	}
	d.ID, d.Unique = idPart(text, false), isUUID(text)
	c.Log.Count(Finding{What: `IDs taken from the column "id"`})
	return nil
}

// has reports whether an object has a field of this kind.
func has(v jsondoc.Value, name string, kind jsondoc.Kind) bool {
	field, ok := v.Field(name)
	return ok && field.Kind() == kind
}

// textOf returns the string in a field; empty if there is none.
func textOf(v jsondoc.Value, name string) string {
	field, _ := v.Field(name)
	return field.Str()
}

// isTrue reports whether the value at a path is true.
func isTrue(v jsondoc.Value, path string) bool {
	field, _ := v.Path(path)
	is, _ := field.Bool()
	return is
}
