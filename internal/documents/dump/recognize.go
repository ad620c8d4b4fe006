package dump

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// detectBinaryFormat sets r.format if the file is a workbook or BSON. It rejects the options that
// contradict the result, and Amazon Ion.
func (r *Reader) detectBinaryFormat() error {
	detected := r.format
	switch b := r.text.lookAhead(len("$ion_1_0")); {
	case hasPrefix(b, zipMagic):
		if b = r.text.lookAhead(nameBytesMax); !openDocumentPattern.Match(b[:min(len(b), nameBytesMax)]) {
			detected = Workbook
		}
	case hasPrefix(b, []byte("$ion_1_0")):
		return &FormatError{Msg: "the file is in Amazon Ion format", Hint: "export the table in DynamoDB JSON format"}
	case hasPrefix(b, archiveMagic), startsWithBSON(r.text):
		detected = BSON
	}
	switch {
	case r.format != AnyFormat && r.format != detected:
		return &FormatError{Msg: "the file looks like " + detected.String() + ", not " + r.format.String()}
	case r.opts.Sheet != "" && detected != Workbook:
		return &OptionError{Option: "Sheet", Msg: "it applies only to Excel workbooks (.xlsx)"}
	case r.opts.Encoding != "" && (detected == Workbook || detected == BSON):
		return &OptionError{Option: "Encoding", Msg: "it applies only to text, but the file is " + detected.String()}
	}
	r.format = detected
	return nil
}

// backupToolDecoder returns the decoder for a file in which a backup tool has written lines of its
// own, and sets the origin. It returns nil for other files. head is the result of peekHead.
func (r *Reader) backupToolDecoder(head []byte) decoder {
	allows := func(origin Origin) bool { return r.opts.Origin == AnyOrigin || r.opts.Origin == origin }
	lines := linesDecoder{text: r.text, itemBytesMax: r.opts.ItemBytesMax}
	first, rest, complete := cutValue(head)
	if !complete {
		return nil
	}
	if allows(CouchDB) && (isCouchBackupHeader(first) || precedesCouchBatch(first, rest)) {
		r.text.advance(len(first))
		r.format, r.report.Origin = Array, CouchDB
		return &couchBackupDecoder{text: r.text, itemBytesMax: r.opts.ItemBytesMax}
	}
	if definitions, ok := r.elasticMetadata(first, rest); ok {
		r.report.Origin = Elasticsearch
		foreign.LogElasticMetadata(&r.log, definitions)
		r.text.advance(len(first))
		return &lines
	}
	sample := sampleObjects(head)
	switch {
	case allows(Elasticsearch) && r.format == Lines && foreign.IsBulk(sample):
		r.report.Origin = Elasticsearch
		return &bulkDecoder{lines}
	case allows(MongoDB) && len(sample) == 1 && len(bytes.TrimSpace(rest)) == 0 && r.isMongoMetadata(sample[0]):
		r.report.Origin = MongoDB
		collection, _ := sample[0].Field("collectionName")
		r.log.Add(foreign.Finding{What: "the file is metadata of mongodump; the documents are in the .bson files"})
		foreign.LogMongoMetadata(&r.log, collection.Str(), sample[0])
		r.text.advance(len(first))
		return &lines
	}
	return nil
}

// isMongoMetadata reports whether v, the only value of the file, is metadata of mongodump. If the
// origin is given, less evidence is needed, because MongoDB's documents have an _id.
func (r *Reader) isMongoMetadata(v jsondoc.Value) bool {
	return foreign.IsMongoMetadata(v) || r.opts.Origin == MongoDB && foreign.HasOnlyMongoMetadataFields(v)
}

// elasticMetadata returns the definitions in a metadata file of elasticdump, given the file's first
// value and the text after it.
func (r *Reader) elasticMetadata(first, rest []byte) (jsondoc.Value, bool) {
	if r.opts.Origin != AnyOrigin && r.opts.Origin != Elasticsearch || len(bytes.TrimSpace(rest)) > 0 {
		return jsondoc.Value{}, false
	}
	return foreign.ParseElasticMetadata(first)
}

// isQuotedElasticMetadata reports whether the file is metadata of elasticdump in a JSON string,
// which sniff takes for CSV.
func (r *Reader) isQuotedElasticMetadata() bool {
	const prefix = `"{\"`
	if !hasPrefix(r.text.lookAhead(len(prefix)), []byte(prefix)) {
		return false
	}
	first, rest, _ := cutValue(peekHead(r.text))
	_, ok := r.elasticMetadata(first, rest)
	return ok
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
	if d := r.backupToolDecoder(b); d != nil {
		return d
	}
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
	return &sequenceDecoder{
		text: w, itemBytesMax: opts.ItemBytesMax, mayEnd: r.format == Lines && len(b) == 0, isRows: r.report.Origin == PostgreSQL,
	}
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
