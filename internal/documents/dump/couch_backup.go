package dump

import (
	"bytes"
	"regexp"

	"github.com/rookerydb/rookery/internal/documents/dump/foreign"
)

// couchResumeMarker is appended by couchbackup --resume, even if the last line is incomplete. The
// documents of such a line are written again.
const couchResumeMarker = `{"marker":"@cloudant/couchbackup:resume"}`

const couchBackupLocation = "a batch of documents"

var pouchBatchStart = regexp.MustCompile(`^\{\s*"docs"\s*:\s*\[`)

// isCouchBackupHeader reports whether object is the first line of couchbackup or pouchdb-dump. The
// mode distinguishes couchbackup's header from its package.json.
func isCouchBackupHeader(object []byte) bool {
	if member(object, "_id") != nil || member(object, metadataName) != nil {
		return false
	}
	return bytes.HasSuffix(member(object, "name"), []byte(`couchbackup"`)) && member(object, "mode") != nil ||
		bytes.HasSuffix(member(object, "marker"), []byte(`couchbackup:resume"`)) ||
		member(object, "db_info") != nil && member(object, "start_time") != nil && member(object, "version") != nil
}

// precedesCouchBatch reports whether object is a header of unknown form: it is not a CouchDB
// document, but rest starts with an array of them.
func precedesCouchBatch(object, rest []byte) bool {
	batch, ok := bytes.CutPrefix(bytes.TrimLeft(rest, blanks), []byte("["))
	return ok && hasPrefix(object, []byte("{")) && member(object, "_id") == nil && foreign.IsCouch(sampleObjects(batch))
}

// couchBackupDecoder reads the files of couchbackup and pouchdb-dump. After a header, each line is
// a batch of documents or a checkpoint. A batch is […] for couchbackup, and {"docs":[…]} for
// PouchDB.
type couchBackupDecoder struct {
	text         *window
	itemBytesMax int
	state        arrayState
	inObject     bool // the current batch ends with a brace
}

func (d *couchBackupDecoder) next() (_ Kind, _ Position, err error) {
	for err == nil {
		c, ok := d.text.peek()
		switch {
		case !ok && d.state == beforeArray && !d.inObject:
			err = expectEOF(d.text, couchBackupLocation)
		case !ok:
			err = &truncation{couchBackupLocation}
		case d.state == beforeArray && !d.inObject:
			err = d.beginLine()
		case d.state == beforeArray && c == '}':
			d.text.advance(1)
			d.inObject = false
		case d.state != beforeArray && c == ']':
			d.text.advance(1)
			d.state = beforeArray
		case d.state == afterElement && c == ',':
			d.text.advance(1)
			d.state = beforeElement
		case d.state == beforeElement:
			d.state = afterElement
			return Documents, d.text.position(0), nil
		default:
			err = &SyntaxError{At: d.text.position(0), Msg: "a comma or the end of the batch was expected"}
		}
	}
	return 0, Position{}, err
}

// beginLine consumes the start of a batch, or a whole line that holds no batch.
func (d *couchBackupDecoder) beginLine() error {
	if line := d.peekLine(); bytes.HasSuffix(bytes.TrimRight(line, blanks), []byte(couchResumeMarker)) {
		d.text.advance(len(line))
		return nil
	}
	b := d.text.lookAhead(nameBytesMax)
	start := pouchBatchStart.Find(b[:min(len(b), nameBytesMax)])
	if start != nil || b[0] == '[' {
		d.text.advance(max(1, len(start)))
		d.inObject = start != nil
		d.state = beforeElement
		return nil
	}
	object, _, complete := cutValue(peekHead(d.text))
	isCheckpoint := member(object, "seq") != nil && member(object, "docs") == nil && member(object, "_id") == nil
	if !complete || !isCheckpoint && !isCouchBackupHeader(object) {
		return &SyntaxError{At: d.text.position(0), Msg: "a batch of documents was expected", Hint: "the backup is incomplete or damaged"}
	}
	d.text.advance(len(object))
	return nil
}

// peekLine returns the rest of the line, or its first couchLineBytesMax bytes.
func (d *couchBackupDecoder) peekLine() []byte {
	for scanned := 0; ; {
		b := d.text.lookAhead(scanned + 1)
		b = b[:min(len(b), couchLineBytesMax)]
		if i := bytes.IndexByte(b[scanned:], '\n'); i >= 0 {
			return b[:scanned+i]
		}
		if len(b) == scanned || len(b) == couchLineBytesMax {
			return b
		}
		scanned = len(b)
	}
}

func (d *couchBackupDecoder) consume(keep bool) ([]byte, error) {
	body, err := consumeValue(d.text, d.itemBytesMax, keep)
	return body, wrapTruncation(couchBackupLocation, err)
}
