package docapi

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/bulkinsert"
)

// insertBatch holds the commands of a bulk insert that are stored in one transaction. Its buffers
// are reused.
type insertBatch struct {
	commandsMax int // see insertBatchCommandLimit

	commands  []database.Command
	positions []insertPosition // parallel to commands
	// backing array for the puts in commands; when it is full, a larger one takes the further puts
	puts      []database.Put
	data      []byte // backing buffer for the documents of puts
	compact   []byte // the same for their compressed forms
	parser    jsondoc.Parser
	memory    backpressure.Peak
	sizeBytes int                 // total size of the commands
	uploads   []*database.Uploads // attachment uploads, closed when the batch is stored or discarded
}

// insertPosition identifies a command within its stream, for errors and progress reports.
type insertPosition struct {
	// 1 for the first command
	number int
	// byte offset at which the command starts
	offset int64
	// the document ID that the command names
	id   string
	kind insertKind
}

// wrap adds the position of the command to err.
func (p *insertPosition) wrap(err error) error {
	return fmt.Errorf("command %d of the stream (%s of %q, byte %d): %w", p.number, p.kind, p.id, p.offset, err)
}

// insertKind is the type of a bulk insert command.
type insertKind uint8

const (
	insertDocument insertKind = iota
	insertCounters
	insertTimeSeries
	insertAttachment
)

// String returns the name that commands of this kind have in their Type property.
func (k insertKind) String() string {
	return [...]string{"PUT", "Counters", "TimeSeriesBulkInsert", "AttachmentPUT"}[k]
}

// progressCounter returns the field of p that counts commands of this kind.
func (k insertKind) progressCounter(p *insertProgress) *int64 {
	return [...]*int64{&p.DocumentsProcessed, &p.CountersProcessed, &p.TimeSeriesProcessed, &p.AttachmentsProcessed}[k]
}

// memoryBytes estimates the memory of the batch until it is committed.
func (b *insertBatch) memoryBytes() int64 {
	const commandBytes = 512
	n := int64(b.sizeBytes)
	return n + int64(len(b.compact)) + database.CommitBytes(n) + int64(len(b.commands))*commandBytes
}

// isFull reports whether the batch has reached its count or size limit.
func (b *insertBatch) isFull() bool {
	return len(b.commands) >= b.commandsMax || b.sizeBytes >= insertBatchBytesMax
}

// reset empties the batch and closes its uploads. It drops the buffers if a huge document made them
// grow, or if the stream has slowed down so that they were mostly unused.
func (b *insertBatch) reset() {
	isOversized := cap(b.data) > 2*insertBatchBytesMax || b.sizeBytes <= cap(b.data)/16
	for _, u := range b.uploads {
		u.Close()
	}
	clear(b.uploads)
	b.uploads, b.sizeBytes = b.uploads[:0], 0
	clear(b.commands)
	clear(b.positions)
	clear(b.puts)
	b.commands, b.positions, b.puts, b.data = b.commands[:0], b.positions[:0], b.puts[:0], b.data[:0]
	b.compact = b.compact[:0]
	if isOversized {
		b.dropBuffers()
	}
	b.memory.Release()
}

// dropBuffers frees the buffers of an empty batch.
func (b *insertBatch) dropBuffers() {
	b.commands, b.positions, b.puts, b.data = nil, nil, nil, nil
	b.compact, b.parser = nil, jsondoc.Parser{}
}

// prepareBuffers makes room for a put. It replaces full buffers instead of copying them, because
// earlier commands point into them. The data buffer grows to a quarter more than insertBatchBytesMax,
// because a batch is full only after the command that reaches the limit.
func (b *insertBatch) prepareBuffers(textBytes int) {
	const growth, dataBytesMax = 8, insertBatchBytesMax + insertBatchBytesMax/4
	if len(b.puts) == cap(b.puts) {
		b.puts = make([]database.Put, 0, min(growth*max(cap(b.puts), growth), b.commandsMax))
	}
	if cap(b.data)-len(b.data) < 2*textBytes && cap(b.data) < dataBytesMax && textBytes < dataBytesMax {
		b.data = make([]byte, 0, min(max(growth*cap(b.data), 2*textBytes), dataBytesMax))
	}
}

func (b *insertBatch) add(c bulkinsert.Command, kind insertKind, id string, cmd database.Command) {
	b.commands = append(b.commands, cmd)
	b.sizeBytes += cmd.SizeBytes()
	b.positions = append(b.positions, insertPosition{number: c.Number, offset: c.Offset, id: id, kind: kind})
}

// decode decodes c and adds it to the current batch. It first tries the fast path for puts.
func (b *bulkInsert) decode(stream *bulkinsert.Reader, c bulkinsert.Command) error {
	if id, document, ok := cutPut(c.Text); ok && b.addPut(c, string(id), document) == nil {
		return nil
	}
	doc, err := parseLenient(c.Text)
	if err != nil {
		return fmt.Errorf("command %d of the stream, byte %d: %w", c.Number, c.Offset, err)
	}
	if err := b.decodeObject(stream, c, doc.Root()); err != nil {
		id, _ := web.StringField(doc.Root(), "Id")
		return fmt.Errorf("command %d of the stream (%q, byte %d): %w", c.Number, id, c.Offset, err)
	}
	return nil
}

// decodeObject is the general path of decode, for any command that cutPut cannot handle. It ignores
// a HeartBeat, with which an idle client keeps its connection alive.
func (b *bulkInsert) decodeObject(stream *bulkinsert.Reader, c bulkinsert.Command, v jsondoc.Value) error {
	typ, err := web.StringField(v, "Type")
	if err != nil {
		return err
	}
	id, err := web.StringField(v, "Id")
	if err != nil {
		return err
	}
	switch unicode15.ToLower(typ) {
	case "heartbeat":
		return nil
	case "put":
		document, ok := v.Field("Document")
		if !ok {
			return &web.InvalidError{What: "property Document of a PUT", Want: "a JSON object"}
		}
		return b.addPut(c, id, document.Raw())
	case "counters":
		return b.addCounters(c, id, v)
	case "timeseriesbulkinsert":
		return b.addSeries(c, id, v)
	case "attachmentput":
		return b.addAttachment(stream, c, id, v)
	}
	return &web.InvalidError{What: "property Type", Value: typ, Want: "PUT, Counters, TimeSeriesBulkInsert, AttachmentPUT or HeartBeat"}
}

// addPut adds a document put to the current batch.
func (b *bulkInsert) addPut(c bulkinsert.Command, id string, document []byte) error {
	batch := b.currentBatch
	batch.prepareBuffers(len(document))
	start := len(batch.data)
	data, err := batch.parser.Append(batch.data, document)
	if err != nil {
		return err
	}
	batch.data = data
	start, doc := len(batch.compact), data[start:len(data):len(data)]
	batch.compact = b.db.Store().AppendCompact(batch.compact, doc)
	batch.puts = append(batch.puts, database.Put{In: docstore.Put{
		ID: id, Expected: docstore.Any(), Data: doc, Compressed: batch.compact[start:],
		SkipUnchanged: b.skipUnchanged, Separator: b.separator,
	}})
	batch.add(c, insertDocument, id, &batch.puts[len(batch.puts)-1])
	return nil
}

// Clients serialize a PUT as putPrefix, the ID, putInfix, the document and a closing brace.
var (
	putPrefix = []byte(`{"Id":"`)
	putInfix  = []byte(`","Type":"PUT","Document":`)
)

// cutPut extracts the ID and the document from a PUT without parsing it, if the command has the
// exact layout that clients use. It does not validate the document: document is all the text
// between putInfix and the command's last byte. If more properties follow the document, that text
// does not parse, and decode falls back to the general path.
func cutPut(text []byte) (id, document []byte, ok bool) {
	rest, ok := bytes.CutPrefix(text, putPrefix)
	if !ok {
		return nil, nil, false
	}
	n := bytes.IndexByte(rest, '"')
	if n < 0 || bytes.IndexByte(rest[:n], '\\') >= 0 || !utf8.Valid(rest[:n]) {
		return nil, nil, false
	}
	document, ok = bytes.CutPrefix(rest[n:], putInfix)
	return rest[:n], document[:max(0, len(document)-1)], ok
}

// parseLenient parses a command. Clients escape only quotes in IDs and names, so if text is not
// valid JSON, parseLenient tries again with control characters and stray backslashes taken
// literally.
func parseLenient(text []byte) (jsondoc.Doc, error) {
	doc, err := jsondoc.Parse(text)
	if err == nil {
		return doc, nil
	}
	if repaired, repairErr := jsondoc.Parse(escapeStrings(text)); repairErr == nil {
		return repaired, nil
	}
	return nil, err
}

// escapeStrings returns a copy of text in which control characters inside strings are escaped, as
// are backslashes that do not start an escape sequence.
func escapeStrings(text []byte) []byte {
	out := make([]byte, 0, len(text)+16)
	quoted := false
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '"':
			quoted = !quoted
		case quoted && c < ' ':
			out = fmt.Appendf(out, `\u%04x`, c)
			continue
		case quoted && c == '\\' && i+1 < len(text):
			if strings.IndexByte(`"\/bfnrtu`, text[i+1]) < 0 {
				out = append(out, '\\', '\\')
				continue
			}
			i++
			out = append(out, c, text[i])
			continue
		}
		out = append(out, c)
	}
	return out
}
