package clusterdata

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"hash"
	"io"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// version is the format version that is written. A reader rejects higher versions.
const version = 1

// kind is the type of an entry.
type kind string

const (
	headKind    kind = "Head" // the first entry; its value is a head
	endKind     kind = "End"  // the last entry; its key is the checksum of all entries before it
	removedKind kind = "Gone" // its key is the entryID of an entry that was removed

	recordFieldKind kind = "Record" // a property of the database record
	// a record property that was omitted because it may hold credentials
	omittedKind      kind = "Omitted"
	codeKind         kind = "Code"         // the server-wide analyzers or sorters
	pausedKind       kind = "Paused"       // the state.TaskName of a task that is paused
	subscriptionKind kind = "Subscription" // a state.Subscription
	progressKind     kind = "Progress"     // the saved position of a subscription
	backupKind       kind = "Backup"       // a backup definition without its secrets
	ongoingKind      kind = "Ongoing"      // an ongoingTask
	// the saved position of an ongoing task; an entry of its own, because it changes more often
	// than the task
	ongoingProgressKind kind = "OngoingProgress"
	identityKind        kind = "Identity"    // the identity's latest value
	valueKind           kind = "Value"       // an exchangeValue
	transactionKind     kind = "Transaction" // a values.PendingTransaction
	guardKind           kind = "Guard"       // its key is the lower-case ID of a document with an atomic guard
	// An entry of changeKind is a values.Change. Other entries stay in the data until a delta
	// replaces or removes them, but a change belongs only to the capture that lists it.
	changeKind kind = "Change"
)

// entry is one line of a capture.
type entry struct {
	Kind  kind
	Key   string
	Value json.RawMessage
}

// head is the header of a capture, and identifies its database.
type head struct {
	Version    int
	Database   string
	DatabaseID string
	// DecisionID is the ID under which the database's cluster-wide transactions appear in change
	// vectors: the ClusterTransactionID of its topology.
	DecisionID string
	Index      uint64 // index of the last Raft log entry that the captured values reflect
	Base       string `json:",omitempty"` // checksum of the previous capture; empty for a full capture

	// Guards reports whether the capture lists the atomic guards. Older versions left them out.
	Guards bool `json:",omitempty"`
	// ChangesAfter is the Raft log index after which the capture lists every change. It is nil if
	// changes were not being recorded (see Source.Changes).
	ChangesAfter *uint64 `json:",omitempty"`
	// WriteSetIndex is values.StrictLog.TransactionIndex if the database is strict.
	WriteSetIndex uint64 `json:",omitempty"`
}

// ongoingTask is an ETL, queue sink or replication task without its secrets. Backups contain only
// the name of its connection string, so that a restored copy cannot write to the original's
// destination until the user allows it.
type ongoingTask struct {
	// Key is the task's state.OngoingTask.Key in the original, under which its dead letters are
	// stored.
	Key              uint64
	Kind             string
	Paused           bool                 `json:",omitempty"`
	ConnectionString state.ConnectionName `json:",omitzero"`
	Definition       json.RawMessage
}

// exchangeValue is a compare-exchange value as a capture stores it.
type exchangeValue struct {
	Value   json.RawMessage
	Expires time.Time `json:",omitzero"`
	// Raft log index of the value's last write in the original's cluster; older versions omitted it
	Index uint64 `json:",omitempty"`
}

// valueKeyEntry returns an entry with the kind and key of a compare-exchange value or a guard, but
// without the value.
func valueKeyEntry(key string) entry {
	if values.IsGuardKey(key) {
		return guardEntry(key[len(values.GuardPrefix):])
	}
	return entry{Kind: valueKind, Key: key}
}

// valueEntry returns the entry of a compare-exchange value or a guard.
func valueEntry(x *values.CompareExchange) entry {
	e := valueKeyEntry(x.Key)
	if e.Kind == guardKind {
		return e
	}
	e.Value = append([]byte(`{"Value":`), x.Value...)
	if !x.Expires.IsZero() {
		e.Value = append(append(e.Value, `,"Expires":`...), state.MustMarshal(x.Expires.UTC())...)
	}
	e.Value = strconv.AppendUint(append(e.Value, `,"Index":`...), x.Index, 10)
	e.Value = append(e.Value, '}')
	return e
}

func guardEntry(id string) entry {
	return entry{Kind: guardKind, Key: unicode15.ToLower(id), Value: null}
}

// change is a values.Change as a capture stores it. A deleted value must have no Value property,
// since JSON's null would be read back as a value.
type change struct {
	values.Change
	Values []changedValue `json:",omitempty"`
}

type changedValue struct {
	Key     string
	Value   json.RawMessage `json:",omitempty"`
	Expires time.Time       `json:",omitzero"`
}

func changeEntry(c *values.Change) entry {
	stored := change{Change: *c}
	for _, x := range c.Values {
		stored.Values = append(stored.Values, changedValue{Key: x.Key, Value: x.Value, Expires: x.Expires.UTC()})
	}
	return newEntry(changeKind, strconv.FormatUint(c.Index, 10), stored)
}

func decodeChange(e *entry) (values.Change, error) {
	stored, err := decode[change](e)
	c := stored.Change
	for _, x := range stored.Values {
		c.Values = append(c.Values, values.CompareExchange{Key: x.Key, Index: c.Index, Value: x.Value, Expires: x.Expires})
	}
	return c, err
}

// entryID is a hash that identifies an entry. A Mark stores these instead of keys, which may be
// long.
type entryID [16]byte

func (e *entry) id() entryID {
	key := e.Key
	if e.Kind == valueKind {
		key = unicode15.ToLower(key)
	}
	sum := sha256.Sum256([]byte(string(e.Kind) + "/" + key))
	return entryID(sum[:])
}

// hashInto adds the entry to a checksum.
func (e *entry) hashInto(h hash.Hash) {
	for _, part := range [...][]byte{[]byte(e.Kind), []byte(e.Key), e.Value} {
		h.Write(binary.BigEndian.AppendUint64(nil, uint64(len(part))))
		h.Write(part)
	}
}

// encoder writes entries. The first write error is sticky, and is returned by finish.
type encoder struct {
	out  *bufio.Writer
	sum  hash.Hash
	line []byte
}

func newEncoder(w io.Writer) *encoder { return &encoder{out: bufio.NewWriter(w), sum: sha256.New()} }

func (enc *encoder) add(e *entry) {
	e.hashInto(enc.sum)
	enc.line = jsondoc.AppendString(append(enc.line[:0], `{"Kind":"`+e.Kind+`","Key":`...), e.Key)
	enc.line = append(append(append(enc.line, `,"Value":`...), e.Value...), "}\n"...)
	_, _ = enc.out.Write(enc.line)
}

var null = json.RawMessage("null")

func (enc *encoder) finish() (sum string, err error) {
	sum = hex.EncodeToString(enc.sum.Sum(nil))
	enc.add(&entry{Kind: endKind, Key: sum, Value: null})
	return sum, enc.out.Flush()
}

func newEntry(k kind, key string, value any) entry {
	return entry{Kind: k, Key: key, Value: state.MustMarshal(value)}
}
