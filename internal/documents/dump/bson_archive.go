package dump

import (
	"encoding/json"
	"fmt"
	"hash/crc64"
	"io"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

var (
	archiveMagic      = []byte{0x6D, 0xE2, 0x99, 0x81}
	archiveTerminator = []byte{0xFF, 0xFF, 0xFF, 0xFF}
)

// archiveDecoder reads the output of mongodump --archive.
//
// After archiveMagic, the file consists of blocks, each of which is a header, any number of
// documents and archiveTerminator. The first block, the prelude, describes the collections. Each
// later header names the collection of its documents, and blocks of different collections are
// interleaved. A collection ends with an empty block whose header has the checksum of its documents.
type archiveDecoder struct {
	bsonDecoder
	path       string // the selected database or database.collection, or ""
	namespaces map[namespace]*namespaceState
	current    *namespaceState // nil between blocks
}

// namespace identifies a MongoDB collection. The oplog has no database.
type namespace struct{ DB, Collection string }

func (n namespace) String() string { return n.DB + "." + n.Collection }

type namespaceState struct {
	namespace
	imported   bool
	unfinished bool // the block with the checksum has yet to come
	checksum   uint64
}

// archiveHeader is the header of a block, or an entry of the prelude.
type archiveHeader struct {
	namespace
	Type, Metadata string
	EOF            bool
	CRC            int64
}

// IsMongoSystemDatabase reports whether MongoDB keeps its own state in the named database.
func IsMongoSystemDatabase(name string) bool {
	return name == "admin" || name == "config" || name == "local"
}

func (d *archiveDecoder) readHeader() (header archiveHeader, err error) {
	doc, err := d.peekDocument()
	if err != nil {
		return header, err
	}
	text, err := bsonToJSON(doc)
	if err != nil || json.Unmarshal(text, &header) != nil || len(header.String()) > nameBytesMax {
		return header, &SyntaxError{At: d.text.position(0), Msg: "a header of the mongodump archive is damaged"}
	}
	d.text.advance(len(doc))
	return header, nil
}

// consumeTerminator consumes the end of a block, and reports whether it came next.
func (d *archiveDecoder) consumeTerminator() bool {
	found := hasPrefix(d.text.lookAhead(len(archiveTerminator)), archiveTerminator)
	if found {
		d.text.advance(len(archiveTerminator))
	}
	return found
}

// readPrelude decides which collections are imported. It refuses to merge several databases,
// because their documents could replace each other.
func (d *archiveDecoder) readPrelude() error {
	d.text.advance(len(archiveMagic))
	if _, err := d.readHeader(); err != nil {
		return err
	}
	var names, databases []string
	for !d.consumeTerminator() {
		entry, err := d.readHeader()
		if err != nil {
			return err
		}
		if len(names) == archiveCollectionsMax {
			return &TooLargeError{What: "collections in an archive", Max: archiveCollectionsMax}
		}
		names = append(names, entry.String())
		if d.addCollection(entry) {
			databases = append(databases, entry.DB)
		}
	}
	slices.Sort(databases)
	switch databases = slices.Compact(databases); {
	case len(databases) > 1:
		return &FormatError{Msg: "the archive has several databases: " + quoteNames(databases), Hint: "set the path to one of them"}
	case len(databases) == 0 && d.path != "":
		return &OptionError{Option: "Path", Msg: quote(d.path) + " is not in the archive, which has " + quoteNames(names)}
	}
	return nil
}

// addCollection records an entry of the prelude, and reports whether the path selects it.
func (d *archiveDecoder) addCollection(entry archiveHeader) bool {
	state := &namespaceState{namespace: entry.namespace, unfinished: entry.Type == "collection"}
	d.namespaces[entry.namespace] = state
	if entry.DB == "" || d.path != "" && d.path != entry.DB && d.path != entry.String() {
		return false
	}
	if d.path == "" && IsMongoSystemDatabase(entry.DB) {
		foreign.LogMongoSystemCollection(d.log, entry.Collection)
		return false
	}
	metadata, _ := jsondoc.Parse([]byte(entry.Metadata)) // A collection may have none.
	state.imported = foreign.LogMongoMetadata(d.log, entry.Collection, metadata.Root())
	return true
}

func (d *archiveDecoder) next() (_ Kind, _ Position, err error) {
	for err == nil {
		switch {
		case d.current == nil:
			err = d.beginBlock()
		case d.consumeTerminator():
			d.current = nil
		case d.current.imported:
			return Documents, d.text.position(0), nil
		default:
			if d.current.DB == "" {
				d.logOplogEntry()
			}
			_, err = d.consume(false)
		}
	}
	return 0, Position{}, err
}

// beginBlock reads the header of a block. It returns io.EOF at the end of a complete archive.
func (d *archiveDecoder) beginBlock() error {
	if d.atEOF() {
		for _, state := range d.namespaces {
			if state.unfinished {
				return &truncation{"the mongodump archive"}
			}
		}
		return io.EOF
	}
	at := d.text.position(0)
	header, err := d.readHeader()
	if err != nil {
		return err
	}
	if d.namespaces[header.namespace] == nil {
		// The prelude lists the buckets of a time series collection under that collection's name.
		header.Collection = strings.TrimPrefix(header.Collection, "system.buckets.")
	}
	d.current = d.namespaces[header.namespace]
	switch {
	case d.current == nil:
		return &SyntaxError{At: at, Msg: "the archive is damaged: its list of collections lacks " + quote(header.String())}
	case header.EOF && uint64(header.CRC) != d.current.checksum: //nolint:gosec // BSON stores the 64 bits as a signed integer
		return &SyntaxError{
			At:   at,
			Msg:  fmt.Sprintf("collection %s fails its checksum", quote(header.String())),
			Hint: "its documents may be damaged: import an intact copy of the archive",
		}
	}
	d.current.unfinished = !header.EOF
	return nil
}

func (d *archiveDecoder) consume(keep bool) ([]byte, error) {
	doc, err := d.peekDocument()
	if err != nil {
		return nil, err
	}
	d.current.checksum = crc64.Update(d.current.checksum, crc64.MakeTable(crc64.ECMA), doc)
	return d.bsonDecoder.consume(keep)
}

// setCollection puts the current document into the collection that it had in MongoDB.
func (d *archiveDecoder) setCollection(item *Item) (err error) {
	item.Doc, err = jsondoc.Set(item.Doc, []string{metadataName, collectionName}, jsondoc.AppendString(nil, d.current.Collection))
	if err != nil {
		return &badItemError{&ShapeError{Msg: errorReason(err)}}
	}
	return nil
}
