package deadletter

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// Collection is where the entries of all tasks are.
const Collection = docstore.FailedDeliveriesCollection

// Entry tells of one document that a task could not deliver.
type Entry struct {
	ID           string // of the document
	ChangeVector string // of the version that failed
	Revision     bool   // the entry is about that very revision, so a document can have several
	Deleted      bool   // what failed is the delete of the document, whose tombstone may go before the entry
	OrderingKey  string // text in UTF-8; empty: none
	Tries        int    // deliveries that failed
	Error        string // of the last one
	FailedAt     time.Time
	NextTry      time.Time // zero for a dead letter
	Dead         bool

	// For tasks that run scripts.
	Script string // the name of the one that has failed. Each has entries of its own
	Step   string // at which it has failed, in the task's own word
	Line   int    // of the script; 0: the error is not about one
	Input  string // text in UTF-8 that the script was given. The task bounds it
	Origin string // text in UTF-8: what else the task needs to try again, if no document has that

	Etag int64 // of the entry itself on this replica; set by reads
}

// Key names an entry among those of a task. The casing of ID does not matter to this package.
type Key struct {
	ID       string
	Revision string // its change vector, for an entry about a revision
	Script   string // in any casing
}

// Key returns the name of e.
func (e *Entry) Key() Key {
	if e.Revision {
		return Key{ID: e.ID, Revision: e.ChangeVector, Script: e.Script}
	}
	return Key{ID: e.ID, Script: e.Script}
}

// State says what an entry waits for.
type State string

// The states. AnyState asks for both.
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

// taskPrefix is how the IDs of a task's entries begin.
func taskPrefix(task uint64) string { return prefixIn(Collection, task) }

// scriptPrefix is how the IDs of the entries of one of a task's scripts begin. Without a script it is taskPrefix.
func scriptPrefix(task uint64, script string) string {
	if script == "" {
		return taskPrefix(task)
	}
	return taskPrefix(task) + hash(docstore.Folded(script))[:scriptHashBytes] + "-"
}

const scriptHashBytes = 16

// storedID is the ID of the document that holds an entry. It has a hash in it, as the ID that it tells of may already be as long as IDs can be.
func storedID(task uint64, key Key) string {
	id := scriptPrefix(task, key.Script) + hash(docstore.Folded(key.ID))
	if key.Revision != "" {
		id += "/" + hash([]byte(key.Revision))
	}
	return id
}

func hash(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:16])
}

func (e *Entry) encode() (jsondoc.Doc, error) {
	text := appendText(make([]byte, 0, 320+len(e.Error)+len(e.Input)), `{"Id":`, e.ID)
	text = appendText(text, `,"ChangeVector":`, e.ChangeVector)
	if e.Revision {
		text = append(text, `,"Revision":true`...)
	}
	if e.Deleted {
		text = append(text, `,"Deleted":true`...)
	}
	for _, member := range [...][2]string{{`,"OrderingKey":`, e.OrderingKey}, {`,"Script":`, e.Script}, {`,"Step":`, e.Step}, {`,"Input":`, e.Input}, {`,"Origin":`, e.Origin}} {
		if member[1] != "" {
			text = appendText(text, member[0], member[1])
		}
	}
	if e.Line > 0 {
		text = strconv.AppendInt(append(text, `,"Line":`...), int64(e.Line), 10)
	}
	text = appendText(text, `,"State":`, string(e.State()))
	text = strconv.AppendInt(append(text, `,"Tries":`...), int64(e.Tries), 10)
	text = appendText(text, `,"Error":`, shortened(e.Error))
	text = append(instant.Append(append(text, `,"FailedAt":"`...), e.FailedAt), '"')
	if !e.Dead {
		text = append(instant.Append(append(text, `,"NextTry":"`...), e.NextTry), '"')
	}
	return jsondoc.Parse(append(text, `,"@metadata":{"@collection":"`+Collection+`"}}`...))
}

func appendText(dst []byte, before, text string) []byte {
	return jsondoc.AppendString(append(dst, before...), strings.ToValidUTF8(text, "\uFFFD"))
}

func shortened(message string) string {
	if len(message) <= ErrorBytesMax {
		return message
	}
	return strings.ToValidUTF8(message[:ErrorBytesMax-len("…")], "") + "…"
}

// stateOf reads no more of a document than it takes to count it. AnyState: it is no entry.
func stateOf(d *docstore.Document) State {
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

// decode reads an entry of a task, in memory of its own. One whose document has another ID than Record would give it is none: nothing could remove it.
func decode(task uint64, d *docstore.Document) (Entry, bool) {
	state := stateOf(d)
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
			e.FailedAt, _ = instant.Parse(v.Str()) // the zero time will do
		case "NextTry":
			e.NextTry, _ = instant.Parse(v.Str()) // the zero time is due
		}
	}
	return e, strings.EqualFold(d.ID, storedID(task, e.Key()))
}
