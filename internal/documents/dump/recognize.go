package dump

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// rejectNativeFormats returns a *FormatError if the file is in an internal format of another
// database. The error explains how to get a readable export.
//
// BSON has no signature. It is recognized by its layout: a little-endian 4-byte length below 32
// MiB, a type byte, and the name of the first field, _id.
func rejectNativeFormats(w *window) error {
	const export = "export each collection with mongoexport"
	b := w.lookAhead(10)
	switch {
	case hasPrefix(b, []byte{0x6D, 0xE2, 0x99, 0x81}):
		return &FormatError{Msg: "the file is a mongodump archive", Hint: export + ", after mongorestore if you have only this archive"}
	case len(b) > 9 && b[3] <= 1 && string(b[5:9]) == "_id\x00":
		return &FormatError{Msg: "the file is BSON, as mongodump writes it", Hint: "convert it with bsondump, or " + export}
	case hasPrefix(b, []byte("$ion_1_0")):
		return &FormatError{Msg: "the file is in Amazon Ion format", Hint: "export the table in DynamoDB JSON format"}
	}
	return nil
}

// chooseJSONDecoder returns the decoder for a JSON file of r.format, or for the list of documents
// nested in that file. It corrects r.format to what it finds: Array for a nested list, and Lines
// for several consecutive objects. If the list is in a known envelope, it also sets the origin in
// the report.
func (r *Reader) chooseJSONDecoder() decoder {
	w, opts := r.text, &r.opts
	if opts.Path != "" {
		r.format = Array
		return &pathDecoder{text: w, itemBytesMax: opts.ItemBytesMax, path: splitPath(opts.Path), givenPath: opts.Path, log: &r.log}
	}
	if r.format == Array {
		return &arrayDecoder{text: w, itemBytesMax: opts.ItemBytesMax}
	}
	w.peek()
	b := peekHead(w)
	if e, ok := detectEnvelope(b, r.report.Origin); ok {
		r.format, r.report.Origin = Array, e.origin
		return &pathDecoder{text: w, itemBytesMax: opts.ItemBytesMax, path: []string{e.listMember}, givenPath: e.listMember, expectedMembers: e.otherMembers, log: &r.log}
	}
	first, rest, _ := cutValue(b)
	if opts.Origin == Elasticsearch {
		if member(member(b, "hits"), "hits") != nil {
			opts.Path = "hits.hits"
			return r.chooseJSONDecoder()
		}
		action, _ := jsondoc.Parse(first) // for invalid JSON, ParseBulkAction below finds no action
		if verb, _ := foreign.ParseBulkAction(action.Root()); verb != "" {
			return &bulkDecoder{linesDecoder{text: w, itemBytesMax: opts.ItemBytesMax}}
		}
	}
	// PostgreSQL's output is not read line by line, because a column of type json keeps its line
	// breaks.
	if r.format == Lines && r.report.Origin != PostgreSQL {
		return &linesDecoder{text: w, itemBytesMax: opts.ItemBytesMax}
	}
	if hasPrefix(bytes.TrimLeft(rest, blanks+","), []byte("{")) {
		r.format = Lines
	}
	// A PostgreSQL table may have no rows, so an empty input is not reported as truncated.
	return &sequenceDecoder{text: w, itemBytesMax: opts.ItemBytesMax, mayEnd: r.format == Lines && len(b) == 0}
}

// foreignDialects holds the conversion for the documents of each origin. Documents of other origins
// need none.
var foreignDialects = map[Origin]foreign.Dialect{
	MongoDB: foreign.Mongo, CouchDB: foreign.Couch, DynamoDB: foreign.Dynamo, PostgreSQL: foreign.Postgres, Elasticsearch: foreign.Elastic,
}

// recognize is called before the first document of a JSON file. It detects the origin, unless that
// is known, and sets up the conversion.
//
// It also activates r.hints in the two cases in which the file may need a conversion that was not
// detected. One is that the origin PlainJSON was only detected, not set by the user. The other is
// that the origin is PostgreSQL, but no wrapping (see postgres.go) was found, although COPY may
// have doubled the backslashes.
func (r *Reader) recognize() {
	if r.report.Origin == AnyOrigin {
		r.report.Origin = detectOrigin(sampleObjects(peekHead(r.text)))
	}
	dialect := foreignDialects[r.report.Origin]
	if path, ok := r.decoder.(*pathDecoder); dialect == nil && (len(r.opts.Keys) > 0 || ok && path.listIsObject()) {
		dialect = foreign.Plain
	}
	if dialect != nil {
		r.converter = &foreign.Converter{Dialect: dialect, Log: &r.log, IDPaths: r.opts.Keys, NoIDs: r.opts.NoIDs}
	}
	r.hints.pathGiven = r.opts.Path != ""
	r.hints.active = r.opts.Origin != PlainJSON && r.report.Origin == PlainJSON || r.report.Origin == PostgreSQL && r.wrapping == noWrapping
}

// csvConverter returns the converter that derives the IDs of CSV rows from their key columns, as
// for JSON documents. It returns nil unless the user has set ReadOptions.Keys or the origin
// PostgreSQL. An origin detected from the cells is not enough, because it is only a guess.
func (r *Reader) csvConverter() *foreign.Converter {
	c := &foreign.Converter{Dialect: foreign.Plain, Log: &r.log, IDPaths: r.opts.Keys, NoIDs: r.opts.NoIDs}
	switch {
	case r.report.Origin == PostgreSQL:
		c.Dialect = foreign.Postgres
	case len(c.IDPaths) == 0:
		return nil
	}
	return c
}

// detectOrigin returns the database that wrote the sample documents, or PlainJSON if there is no
// sign of one or any document has @metadata.
func detectOrigin(sample []jsondoc.Value) Origin {
	switch {
	case slices.ContainsFunc(sample, hasMetadata):
		return PlainJSON
	case foreign.IsCouch(sample):
		return CouchDB
	case foreign.IsElastic(sample):
		return Elasticsearch
	case foreign.IsMongo(sample):
		return MongoDB
	case foreign.IsDynamo(sample):
		return DynamoDB
	}
	return PlainJSON
}

// hasMetadata reports whether a document has @metadata, which means that it comes from Rookery or
// from a client of its protocol.
func hasMetadata(doc jsondoc.Value) bool {
	_, ok := doc.Field(metadataName)
	return ok
}
