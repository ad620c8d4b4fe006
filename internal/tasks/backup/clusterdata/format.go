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
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// version is that of what is written. A reader refuses higher ones.
const version = 1

// kind says what an entry is.
type kind string

const (
	headKind kind = "Head" // first: a head
	endKind  kind = "End"  // last: its key is the sum of all before
	goneKind kind = "Gone" // its key is the name of an entry that is no more

	memberKind          kind = "Record"          // a member of the record
	omittedKind         kind = "Omitted"         // one that may have credentials, and is not there
	codeKind            kind = "Code"            // the server-wide analyzers, or sorters
	pausedKind          kind = "Paused"          // a state.TaskName
	subscriptionKind    kind = "Subscription"    // a state.Subscription
	progressKind        kind = "Progress"        // of a subscription, as its task has saved it
	backupKind          kind = "Backup"          // a definition without secrets
	ongoingKind         kind = "Ongoing"         // an ongoingTask
	ongoingProgressKind kind = "OngoingProgress" // apart from that, since it changes more often
	identityKind        kind = "Identity"        // the last number
	valueKind           kind = "Value"           // an exchange
	transactionKind     kind = "Transaction"     // a values.PendingTransaction
	guardKind           kind = "Guard"           // its key is the lower-case ID of a document with an atomic guard
	changeKind          kind = "Change"          // a values.Change; it belongs to its capture only, and no delta removes it
)

// entry is a line of a capture.
type entry struct {
	Kind  kind
	Key   string
	Value json.RawMessage
}

// head says whose data follow.
type head struct {
	Version    int
	Database   string
	DatabaseID string
	DecisionID string // of its cluster-wide transactions
	Index      uint64 // of the cluster's log
	Base       string `json:",omitempty"` // the sum of the capture before; empty when this one is whole

	// Guards reports whether the capture lists the atomic guards. Older versions left them out.
	Guards bool `json:",omitempty"`
	// ChangesAfter is the index after which the capture lists every change. It is nil if it lists none.
	ChangesAfter *uint64 `json:",omitempty"`
}

// ongoingTask is an ETL, queue sink or replication task without its secrets. No backup has its connection string: a restored copy must not write where the original does before somebody says so.
type ongoingTask struct {
	Key              uint64
	Kind             string
	Paused           bool                 `json:",omitempty"`
	ConnectionString state.ConnectionName `json:",omitzero"`
	Definition       json.RawMessage
}

// exchange is a compare-exchange value.
type exchange struct {
	Value   json.RawMessage
	Expires time.Time `json:",omitzero"`
	Index   uint64    `json:",omitempty"` // in the original's log; older versions left it out
}

// valueName returns an entry without a value that names a compare-exchange value or a guard.
func valueName(key string) entry {
	if values.IsGuardKey(key) {
		return guardEntry(key[len(values.GuardPrefix):])
	}
	return entry{Kind: valueKind, Key: key}
}

// valueEntry returns the entry of a compare-exchange value or a guard.
func valueEntry(x *values.CompareExchange) entry {
	e := valueName(x.Key)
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
	return entry{Kind: guardKind, Key: strings.ToLower(id), Value: null}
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
	return entryOf(changeKind, strconv.FormatUint(c.Index, 10), stored)
}

func decodeChange(e *entry) (values.Change, error) {
	stored, err := decode[change](e)
	c := stored.Change
	for _, x := range stored.Values {
		c.Values = append(c.Values, values.CompareExchange{Key: x.Key, Index: c.Index, Value: x.Value, Expires: x.Expires})
	}
	return c, err
}

// name tells an entry from all others. Marks keep these in the place of keys, which may be long.
type name [16]byte

func (e *entry) name() name {
	key := e.Key
	if e.Kind == valueKind {
		key = strings.ToLower(key)
	}
	sum := sha256.Sum256([]byte(string(e.Kind) + "/" + key))
	return name(sum[:])
}

// addTo adds an entry to a sum.
func (e *entry) addTo(h hash.Hash) {
	for _, part := range [...][]byte{[]byte(e.Kind), []byte(e.Key), e.Value} {
		h.Write(binary.BigEndian.AppendUint64(nil, uint64(len(part))))
		h.Write(part)
	}
}

// encoder writes entries. The first error of its writer stays, and comes with end.
type encoder struct {
	out  *bufio.Writer
	sum  hash.Hash
	line []byte
}

func newEncoder(w io.Writer) *encoder { return &encoder{out: bufio.NewWriter(w), sum: sha256.New()} }

func (w *encoder) add(e *entry) {
	e.addTo(w.sum)
	w.line = jsondoc.AppendString(append(w.line[:0], `{"Kind":"`+e.Kind+`","Key":`...), e.Key)
	w.line = append(append(append(w.line, `,"Value":`...), e.Value...), "}\n"...)
	_, _ = w.out.Write(w.line)
}

var null = json.RawMessage("null")

func (w *encoder) end() (sum string, err error) {
	sum = hex.EncodeToString(w.sum.Sum(nil))
	w.add(&entry{Kind: endKind, Key: sum, Value: null})
	return sum, w.out.Flush()
}

func entryOf(k kind, key string, value any) entry {
	return entry{Kind: k, Key: key, Value: state.MustMarshal(value)}
}
