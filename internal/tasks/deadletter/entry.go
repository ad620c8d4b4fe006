package deadletter

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Collection holds the entries of all tasks.
const Collection = docpolicy.FailedDeliveriesCollection

// Entry describes one document that a task could not deliver. It is a dead letter if Dead is set,
// and otherwise waits for a retry.
type Entry struct {
	ID           string // document ID
	ChangeVector string // change vector of the version that failed
	// Revision is set if the entry is about the revision identified by ChangeVector, rather than
	// about the document. A document can have several such entries.
	Revision bool
	Deleted  bool // the failed change is a deletion, whose tombstone may be purged before the entry
	// OrderingKey is the document's ordering key in UTF-8, or empty if it has none. A subscription
	// delivers documents with the same ordering key in order.
	OrderingKey string
	Tries       int    // number of failed deliveries
	Error       string // error of the last delivery
	FailedAt    time.Time
	NextTry     time.Time // zero for a dead letter
	Dead        bool

	// These fields are for tasks that run scripts.
	Script string // name of the script that failed; each script has its own entries
	Step   string // the stage of processing that failed, such as Transform or Load in ETL
	Line   int    // line in the script; 0 if the error has no line
	Input  string // the script's input, in UTF-8; the task limits its size
	// Origin is extra UTF-8 data for a retry that cannot be read from any document: ETL stores the
	// name of the collection, and a queue sink the message. It is unrelated to the origin of a
	// document version.
	Origin string

	Etag int64 // etag of the entry itself on this replica; set by reads
	// IsAlternate is set by reads for the second of two entries about revisions that have the same
	// change vector.
	IsAlternate bool
}

// Key identifies an entry within a task. ID is case-insensitive.
type Key struct {
	ID       string
	Revision string // the revision's change vector, for an entry about a revision
	// Deleted is set for an entry about a delete revision. The delete revision and the put revision
	// of a cluster-wide change of collection have the same change vector.
	Deleted bool
	Script  string // case-insensitive
}

// Key returns the key of e.
func (e *Entry) Key() Key {
	if e.Revision {
		return Key{ID: e.ID, Revision: e.ChangeVector, Deleted: e.Deleted, Script: e.Script}
	}
	return Key{ID: e.ID, Script: e.Script}
}

// State is the state of an entry: waiting for a retry, or dead.
type State string

// The states. AnyState matches both.
const (
	AnyState State = ""
	Retrying State = "Retrying"
	Dead     State = "Dead"
)

// State returns Dead or Retrying.
func (e *Entry) State() State {
	if e.Dead {
		return Dead
	}
	return Retrying
}

// taskPrefix returns the ID prefix of a task's entries.
func taskPrefix(task uint64) string { return collectionTaskPrefix(Collection, task) }

// scriptPrefix returns the ID prefix of the entries of one of a task's scripts, or taskPrefix if
// script is empty.
func scriptPrefix(task uint64, script string) string {
	if script == "" {
		return taskPrefix(task)
	}
	return taskPrefix(task) + hexHash(docstore.FoldCase(script))[:scriptHashDigits] + "-"
}

// scriptHashDigits is the number of hex digits of the hash of a script's name in an entry's ID.
const scriptHashDigits = 16

// storedID returns the usual ID of the document that holds an entry (see findStoredID):
//
//	@failed-deliveries/<task>/[<script name>-]<document ID>[/<revision's change vector>]
//
// Each part after the task's ID is a hash in hex, because the failed document's ID alone may
// already have the maximum length.
func storedID(task uint64, key Key) string {
	id := scriptPrefix(task, key.Script) + hexHash(docstore.FoldCase(key.ID))
	if key.Revision != "" {
		id += "/" + hexHash([]byte(key.Revision))
	}
	return id
}

// alternateID returns the ID for an entry about a revision, if storedID is taken by the entry about
// the other revision with the same change vector.
func alternateID(task uint64, key Key) string {
	if key.Deleted {
		return storedID(task, key) + "-delete"
	}
	return storedID(task, key) + "-put"
}

// findStoredID returns the ID of the document that holds an entry, or that would hold a new one. It
// chooses alternateID only if necessary, because earlier releases know only storedID.
func findStoredID(tx storage.Tx, store *bundle.Store, task uint64, key Key) (string, error) {
	id := storedID(task, key)
	if key.Revision == "" {
		return id, nil
	}
	for d, err := range store.ByPrefix(tx, docstore.PrefixQuery{Prefix: id}) {
		if err != nil {
			return "", err
		}
		e, ok := decode(task, &d)
		switch {
		case !ok:
		case e.Deleted == key.Deleted:
			return d.ID, nil
		case strings.EqualFold(d.ID, id):
			return alternateID(task, key), nil
		}
	}
	return id, nil
}

func hexHash(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:16])
}

func (e *Entry) encode() (jsondoc.Doc, error) {
	text := appendProperty(make([]byte, 0, 320+len(e.Error)+len(e.Input)), `{"Id":`, e.ID)
	text = appendProperty(text, `,"ChangeVector":`, e.ChangeVector)
	if e.Revision {
		text = append(text, `,"Revision":true`...)
	}
	if e.Deleted {
		text = append(text, `,"Deleted":true`...)
	}
	for _, property := range [...][2]string{
		{`,"OrderingKey":`, e.OrderingKey},
		{`,"Script":`, e.Script},
		{`,"Step":`, e.Step},
		{`,"Input":`, e.Input},
		{`,"Origin":`, e.Origin},
	} {
		if property[1] != "" {
			text = appendProperty(text, property[0], property[1])
		}
	}
	if e.Line > 0 {
		text = strconv.AppendInt(append(text, `,"Line":`...), int64(e.Line), 10)
	}
	text = appendProperty(text, `,"State":`, string(e.State()))
	text = strconv.AppendInt(append(text, `,"Tries":`...), int64(e.Tries), 10)
	text = appendProperty(text, `,"Error":`, truncateError(e.Error))
	text = append(timestamp.Append(append(text, `,"FailedAt":"`...), e.FailedAt), '"')
	if !e.Dead {
		text = append(timestamp.Append(append(text, `,"NextTry":"`...), e.NextTry), '"')
	}
	return jsondoc.Parse(append(text, `,"@metadata":{"@collection":"`+Collection+`"}}`...))
}

// appendProperty appends prefix, which is raw JSON up to the colon after a property's name, and
// then text as a JSON string.
func appendProperty(dst []byte, prefix, text string) []byte {
	return jsondoc.AppendString(append(dst, prefix...), strings.ToValidUTF8(text, "\uFFFD"))
}

func truncateError(message string) string {
	if len(message) <= ErrorBytesMax {
		return message
	}
	return strings.ToValidUTF8(message[:ErrorBytesMax-len("…")], "") + "…"
}

// peekState returns the state of an entry without decoding all of it. It returns AnyState if d is
// not an entry.
func peekState(d *docstore.Document) State {
	if id, _ := d.Data.Root().Field("Id"); id.Kind() != jsondoc.String || !strings.EqualFold(d.Collection, Collection) {
		return AnyState
	}
	state, ok := d.Data.Root().Field("State")
	switch {
	case ok && string(state.Raw()) == `"`+string(Dead)+`"`:
		return Dead
	case ok && string(state.Raw()) == `"`+string(Retrying)+`"`:
		return Retrying
	}
	return AnyState
}

// decode decodes an entry of a task, and reports whether d is one. The result does not refer to d's
// memory. decode rejects a document whose ID is not the one that Record would use, because nothing
// could remove such an entry. Since a client may have written any value, Line and Tries are clamped
// to a range that fits an int on every platform.
func decode(task uint64, d *docstore.Document) (Entry, bool) {
	state := peekState(d)
	if state == AnyState {
		return Entry{}, false
	}
	e := Entry{Dead: state == Dead, Etag: d.Etag}
	for name, v := range d.Data.Root().Fields() {
		switch name {
		case "Id":
			e.ID = v.Str()
		case "ChangeVector":
			e.ChangeVector = v.Str()
		case "Revision":
			e.Revision, _ = v.Bool()
		case "Deleted":
			e.Deleted, _ = v.Bool()
		case "OrderingKey":
			e.OrderingKey = v.Str()
		case "Script":
			e.Script = v.Str()
		case "Step":
			e.Step = v.Str()
		case "Input":
			e.Input = v.Str()
		case "Origin":
			e.Origin = v.Str()
		case "Line":
			line, _ := v.Int64()
			e.Line = int(min(max(line, 0), 1<<30))
		case "Tries":
			tries, _ := v.Int64()
			e.Tries = int(min(max(tries, 0), 1<<30))
		case "Error":
			e.Error = v.Str()
		case "FailedAt":
			e.FailedAt, _ = timestamp.Parse(v.Str()) // an invalid time becomes zero
		case "NextTry":
			e.NextTry, _ = timestamp.Parse(v.Str()) // an invalid time becomes zero, which means due now
		}
	}
	e.IsAlternate = e.Revision && strings.EqualFold(d.ID, alternateID(task, e.Key()))
	return e, e.IsAlternate || strings.EqualFold(d.ID, storedID(task, e.Key()))
}
