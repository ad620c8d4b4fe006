package transfer

import (
	"strconv"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// The parts of a derived ID, which a row without an ID gets if the import knows the file's name. It
// has the form <prefix><hash of file name and collection>-<row number>-<hash of row>. Changing any
// of these constants would duplicate the rows of an import that is repeated after an upgrade.
const (
	idAlphabet  = "0123456789abcdefghjkmnpqrstvwxyz" // Crockford's base 32, because IDs are case-insensitive
	idFileChars = 4
	idRowDigits = 7
	idHashChars = 10 // 50 bits, which only need to distinguish rows at the same position in files of the same name
)

// idAssigner holds the state for assigning IDs to the documents of a plain file; see
// docs/internals/adr/0091-repeatable-imports.md. It is owned by the reading goroutine.
type idAssigner struct {
	collection string // the collection for which seed and prefix were computed
	seed       uint64
	prefix     string
	buf        []byte
	// seen holds the file's first idsSeenMax IDs. The key is the hash of the lower-case ID.
	seen map[uint64]seenID
}

// assignID gives a document of a plain file its collection and its ID. The ID is the first of these
// that applies:
//   - the value of the field IDProperty, unless the document has an @id of its own
//   - the key that the document had in another database system
//   - the document's own @id
//   - a derived ID (see derivedID), if the file's name is known
//   - an ID that the server will generate, in which case e.id is only its prefix
func (imp *importer) assignID(item *dump.Item, e *entry) (doc jsondoc.Doc, err error) {
	opts := &imp.options
	doc = item.Doc
	collection := stringField(doc.Root(), "@metadata.@collection")
	if collection == "" && opts.Collection != "" {
		collection = opts.Collection
		if doc, err = jsondoc.Set(doc, []string{"@metadata", "@collection"}, jsondoc.AppendString(nil, collection)); err != nil {
			return nil, err
		}
	}
	if item.IsMongoKey && opts.IDProperty == "" && collection != "" {
		e.fallbackID = opts.IDPrefix + unicode15.ToLower(collection) + "/" + e.id
	}
	switch {
	case opts.IDProperty != "" && (e.id == "" || item.ForeignID):
		key, err := extractKey(doc, opts.IDProperty)
		if err != nil {
			return nil, err
		}
		e.id = opts.IDPrefix + key
	case item.LocalID: // the key is unique only within its table, so it needs the collection's prefix
		prefix := opts.generatedPrefix(collection)
		imp.findings.originalKeys.recordTableScopedKey(prefix, e.id)
		e.id = prefix + e.id
	case item.ForeignID:
		e.id = opts.IDPrefix + e.id
	case e.id != "":
	case opts.Source != "":
		imp.findings.checkKeyCandidates(doc)
		e.id = imp.derivedID(item, collection)
		return doc, nil
	default:
		imp.findings.checkKeyCandidates(doc)
		e.id, e.hasGeneratedID = opts.generatedPrefix(opts.Collection), true
		return doc, nil
	}
	otherCase := imp.ids.record(e, doc)
	e.overwrites = e.overwrites && !item.Supersedes
	// Keys from another database system may differ only in case, which IDs cannot. Only a dry run
	// rejects such keys here. A real import detects them when it writes to the database.
	if otherCase && item.ForeignID && opts.DryRun {
		return nil, &docstore.InvalidIDError{
			ID: e.id, Reason: "IDs are case-insensitive, and an earlier one in the file differs only in case; take the IDs from another field",
		}
	}
	return doc, nil
}

// extractKey returns the string or number in a field, as a string.
func extractKey(doc jsondoc.Doc, path string) (string, error) {
	v, ok := doc.Root().Path(path)
	if !ok {
		// the name may contain a dot without being a path, such as the column "Order No."
		v, _ = doc.Root().Field(path)
	}
	text := v.Str()
	if v.Kind() == jsondoc.Number {
		text = string(v.Raw())
	}
	if text == "" {
		return "", &dump.ShapeError{Msg: "the document has no string or number in its ID field " + strconv.Quote(path)}
	}
	return text, nil
}

// generatedPrefix returns the prefix for generated and derived IDs, and for keys that are unique
// only within their table. That is IDPrefix if it is set, and otherwise the collection's name in
// lower case and a slash. There is no default for a collection whose name is empty or begins with
// @.
func (o *ImportOptions) generatedPrefix(collection string) string {
	if o.IDPrefix != "" || collection == "" || strings.HasPrefix(collection, "@") {
		return o.IDPrefix
	}
	return unicode15.ToLower(collection) + "/"
}

// derivedID returns an ID that depends only on the row's content and position, the file name and
// the collection, so that a repeated import yields the same ID.
func (imp *importer) derivedID(item *dump.Item, collection string) string {
	ids := &imp.ids
	if ids.prefix == "" || ids.collection != collection {
		ids.collection, ids.seed = collection, xxh3.HashString(uncompressedName(imp.options.Source)+"\x00"+unicode15.ToLower(collection))
		ids.prefix = imp.options.generatedPrefix(collection) + string(appendBase32(nil, ids.seed, idFileChars)) + "-"
	}
	ids.buf = imp.file.AppendHashInput(ids.buf[:0], item)
	hash := xxh3.HashSeed(ids.buf, ids.seed)
	row := strconv.FormatInt(item.Ordinal+1, 10)
	ids.buf = append(ids.buf[:0], ids.prefix...)
	for range idRowDigits - len(row) {
		ids.buf = append(ids.buf, '0')
	}
	ids.buf = appendBase32(append(append(ids.buf, row...), '-'), hash, idHashChars)
	return string(ids.buf)
}

func appendBase32(dst []byte, bits uint64, chars int) []byte {
	for range chars {
		dst, bits = append(dst, idAlphabet[bits%32]), bits/32
	}
	return dst
}

// uncompressedName returns a file name without its compression extension.
func uncompressedName(name string) string {
	return strings.TrimSuffix(strings.TrimSuffix(name, ".gz"), ".zst")
}

// useFallbackID moves a document to its fallbackID, and reports whether that is another ID.
func (e *entry) useFallbackID() bool {
	restore, ok := e.command.(*database.Restore)
	if !ok || e.fallbackID == "" || e.fallbackID == e.id {
		return false
	}
	e.id, e.hasSharedKey = e.fallbackID, true
	restore.In.Put.ID = e.id
	return true
}
