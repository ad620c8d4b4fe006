package clusterdata

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage/crypt"
)

// Source identifies the database whose cluster data is captured.
type Source struct {
	Cluster  *cluster.Cluster
	Database string
	// Keys returns the keys that decrypt the saved positions (progress) of tasks. Each result is
	// wiped after one use. Keys is nil if the database is not encrypted.
	Keys func() *crypt.ExternalKeys
	// Encrypted is set if the backup is encrypted. The capture then includes the record properties
	// that may hold credentials. It never includes the credentials of backup tasks.
	Encrypted bool
	// ClearText is set if the user wants an unencrypted backup of an encrypted database.
	ClearText bool
	// Changes, if not nil, supplies the individual changes that a capture lists. The caller
	// discards them up to Mark.ValuesIndex once the capture is stored.
	Changes *values.Recorder
}

// Mark summarizes a capture, so that the next one can be a delta. It is immutable, and takes about
// 50 bytes for each compare-exchange value and atomic guard.
type Mark struct {
	databaseID, checksum string
	// the indexes of the last Raft log entries that are reflected in the values and in the cluster
	// state
	valuesIndex, stateIndex uint64
	// The versions of the captured entries. smallEntries covers all kinds except compare-exchange
	// values, atomic guards and transactions.
	smallEntries, values, transactions versions
}

// Index orders the captures of one node: a later capture with different data has a higher index. It
// is the sum of valuesIndex and stateIndex, and so is not itself an index of the Raft log. Neither
// would do alone: each is the last log entry that its own part of the data reflects, and the two
// parts are not read at the same instant, so either can grow while the other stays the same.
func (m *Mark) Index() uint64 { return m.valuesIndex + m.stateIndex }

// ValuesIndex returns the index of the last Raft log entry that is reflected in the captured
// values.
func (m *Mark) ValuesIndex() uint64 { return m.valuesIndex }

// versions maps each entry to a number that changes when the entry does: the Raft log index of a
// compare-exchange value or a transaction, 1 for an atomic guard, and a hash of the value for all
// other entries.
type versions map[entryID]uint64

// Capture writes the cluster data of a database to w: all of it if prevMark is nil, otherwise the
// difference from that capture. It omits transactions up to lastClusterTx, which the backup's
// documents already include. If the snapshot of the documents was taken before the call, the caller
// must use Cluster.HoldTransactions, because the cluster discards a transaction soon after all
// replicas have applied it.
//
// Errors are fault.Invalid, *state.DatabaseMissingError, and the errors of w.
func Capture(src Source, prevMark *Mark, lastClusterTx uint64, w io.Writer) (*Mark, error) {
	c := capture{Source: src, out: newEncoder(w), mark: &Mark{}}
	err := src.view(func(current *state.State, record *state.Database, v *values.View) (err error) {
		if record.Encrypted && !src.Encrypted && !src.ClearText {
			return KeyRequiredError(record.Name)
		}
		if prevMark == nil || prevMark.databaseID != record.ID {
			prevMark = &Mark{}
		}
		c.mark.databaseID, c.mark.stateIndex = record.ID, current.Index
		if c.mark.valuesIndex, err = v.Index(); err != nil {
			return err
		}
		if c.strictLog, err = v.StrictLog(); err != nil {
			return err
		}
		if err := c.writeHead(record, v, prevMark); err != nil {
			return err
		}
		small, err := src.listSmallEntries(current, record, v)
		if err != nil {
			return err
		}
		c.mark.smallEntries = c.writeDelta(small, prevMark.smallEntries)
		if err := c.writeValues(v, prevMark); err != nil {
			return err
		}
		return c.writeTransactions(v, lastClusterTx, prevMark)
	})
	if err == nil {
		c.mark.checksum, err = c.out.finish()
	}
	if err != nil {
		return nil, fmt.Errorf("capture the cluster data of database %q: %w", src.Database, err)
	}
	return c.mark, nil
}

// Changed reports whether a new capture may differ from prevMark. It reads no compare-exchange
// values.
func Changed(src Source, prevMark *Mark) (changed bool, err error) {
	err = src.view(func(current *state.State, d *state.Database, v *values.View) error {
		if changed = prevMark == nil || prevMark.databaseID != d.ID || src.Cluster.LastValueChangeIndex(d.ID) > prevMark.valuesIndex; changed {
			return nil
		}
		if changed = src.Changes != nil && src.Changes.HasChanges(); changed {
			return nil
		}
		small, err := src.listSmallEntries(current, d, v)
		changed = !maps.Equal(versionsByHash(small), prevMark.smallEntries)
		return err
	})
	return changed, err
}

// view calls read with the state, the record and the values. It reads the record after taking the
// snapshot of the values, so that the record is at least as new as the values.
func (s *Source) view(read func(*state.State, *state.Database, *values.View) error) error {
	before, err := s.Cluster.State().Find(s.Database)
	if err != nil {
		return err
	}
	return s.Cluster.ViewValues(s.Database, func(v *values.View) error {
		current := s.Cluster.State()
		d, ok := current.Database(s.Database)
		if !ok || d.ID != before.ID {
			return &state.DatabaseMissingError{Name: s.Database}
		}
		return read(current, d, v)
	})
}

// listSmallEntries returns all entries except compare-exchange values, atomic guards and
// transactions. These entries are few enough to be read in full for each comparison.
func (s *Source) listSmallEntries(current *state.State, record *state.Database, v *values.View) ([]entry, error) {
	list, err := recordEntries(record, s.Encrypted)
	if err != nil {
		return nil, err
	}
	for _, k := range [...]state.CodeKind{state.Analyzers, state.Sorters} {
		if code := current.Code(nil, k); !isEmpty(code) {
			list = append(list, entry{Kind: codeKind, Key: string(k), Value: code})
		}
	}
	for _, t := range record.Tasks {
		if t.Paused && t.Kind != state.BackupKind && !t.IsOngoing() {
			list = append(list, newEntry(pausedKind, t.Kind+"/"+t.Name, t.TaskName))
		}
	}
	for _, def := range record.Subscriptions {
		list = append(list, newEntry(subscriptionKind, def.Name, def))
		progress, err := s.decryptProgress(record.Task(def.Task()))
		if err != nil {
			return nil, err
		}
		if len(progress) > 0 {
			list = append(list, entry{Kind: progressKind, Key: def.Name, Value: progress})
		}
	}
	for _, b := range record.Backups {
		if !b.ServerWide {
			list = append(list, entry{Kind: backupKind, Key: b.Name, Value: bytes.TrimSpace(b.Definition)})
		}
	}
	if list, err = s.appendOngoing(list, record); err != nil {
		return nil, err
	}
	for identity, err := range v.Identities() {
		if err != nil {
			return nil, err
		}
		list = append(list, newEntry(identityKind, identity.Name, identity.Last))
	}
	return list, nil
}

func (s *Source) appendOngoing(list []entry, d *state.Database) ([]entry, error) {
	for _, def := range d.Ongoing {
		if def.ServerWide {
			continue
		}
		task := d.Task(def.Task())
		progress, err := s.decryptProgress(task)
		if err != nil {
			return nil, err
		}
		list = append(list, newEntry(ongoingKind, def.Name, ongoingTask{
			Key: def.Key, Kind: def.Kind, Paused: task.Paused, ConnectionString: def.ConnectionString, Definition: def.Definition,
		}))
		if len(progress) > 0 {
			list = append(list, entry{Kind: ongoingProgressKind, Key: def.Name, Value: progress})
		}
	}
	return list, nil
}

// decryptProgress returns the saved position of a task as JSON in clear text, or nil if the task
// has saved none.
func (s *Source) decryptProgress(t state.Task) ([]byte, error) {
	text, ok := t.Progress, true
	if len(text) == 0 {
		return nil, nil
	}
	if s.Keys != nil {
		keys := s.Keys()
		defer keys.Wipe()
		text, ok = keys.OpenValue(nil, text, t.AssociatedData())
	}
	if !ok || !json.Valid(text) {
		return nil, fmt.Errorf("the position of task %q cannot be read with the key of this replica", t.Name)
	}
	return bytes.TrimSpace(text), nil
}

// versionsByHash returns the versions of the entries in list, using a hash of each entry's value.
func versionsByHash(list []entry) versions {
	all := make(versions, len(list))
	for i := range list {
		sum := sha256.Sum256(list[i].Value)
		all[list[i].id()] = binary.BigEndian.Uint64(sum[:])
	}
	return all
}

// capture holds the state of one call to Capture.
type capture struct {
	Source
	out       *encoder
	mark      *Mark
	strictLog values.StrictLog
}

// writeHead writes the capture's first entry (see the type head), followed by the recorded changes.
func (c *capture) writeHead(d *state.Database, v *values.View, prevMark *Mark) error {
	h := head{
		Version: version, Database: d.Name, DatabaseID: d.ID, DecisionID: d.Topology.ClusterTransactionID,
		Index: c.mark.valuesIndex, Base: prevMark.checksum, Guards: true,
	}
	if d.IsStrict() {
		h.WriteSetIndex = c.strictLog.TransactionIndex
	}
	var changes []values.Change
	if c.Changes != nil {
		after, list, err := v.Changes(c.Changes)
		if err != nil {
			return err
		}
		h.ChangesAfter, changes = &after, list
	}
	e := newEntry(headKind, "", h)
	c.out.add(&e)
	for i := range changes {
		e = changeEntry(&changes[i])
		c.out.add(&e)
	}
	return nil
}

// writeDelta writes the entries of list that differ from their previous versions, and a removal for
// each entry that no longer exists. It returns the versions of list.
func (c *capture) writeDelta(list []entry, before versions) versions {
	current := versionsByHash(list)
	for i := range list {
		if id := list[i].id(); before[id] != current[id] {
			c.out.add(&list[i])
		}
	}
	c.writeRemoved(before, current)
	return current
}

func (c *capture) writeRemoved(before, current versions) {
	var removed []string
	for id := range before {
		if _, ok := current[id]; !ok {
			removed = append(removed, hex.EncodeToString(id[:]))
		}
	}
	slices.Sort(removed)
	for _, key := range removed {
		c.out.add(&entry{Kind: removedKind, Key: key, Value: null})
	}
}

// writeValues writes the compare-exchange values and the atomic guards that differ from prevMark,
// and the removals. It skips the scan if no value has changed since that capture.
func (c *capture) writeValues(v *values.View, prevMark *Mark) error {
	if prevMark.values != nil && c.Cluster.LastValueChangeIndex(prevMark.databaseID) <= prevMark.valuesIndex {
		c.mark.values = prevMark.values
		return nil
	}
	c.mark.values = make(versions, len(prevMark.values))
	for value, err := range v.All() {
		if err != nil {
			return err
		}
		e := valueKeyEntry(value.Key)
		id, entryVersion := e.id(), value.Index
		if e.Kind == guardKind {
			entryVersion = 1 // a restore needs to know only that the guard exists
		}
		if c.mark.values[id] = entryVersion; prevMark.values[id] == entryVersion {
			continue
		}
		e = valueEntry(&value)
		c.out.add(&e)
	}
	c.writeRemoved(prevMark.values, c.mark.values)
	return nil
}

// writeTransactions writes the cluster-wide transactions after the Raft log index lastClusterTx
// that the cluster still stores, except for the ones already in prevMark. It writes a removal
// for each transaction of prevMark that is no longer among them.
func (c *capture) writeTransactions(v *values.View, lastClusterTx uint64, prevMark *Mark) error {
	c.mark.transactions = versions{}
	for t, err := range v.Pending(lastClusterTx) {
		if err != nil {
			return err
		}
		if t.WriteSet != nil && t.Index > c.strictLog.TransactionIndex {
			continue // No captured value depends on this write set.
		}
		e := entry{Kind: transactionKind, Key: strconv.FormatUint(t.Index, 10)}
		id := e.id()
		if c.mark.transactions[id] = t.Index; prevMark.transactions[id] == 0 {
			e.Value = state.MustMarshal(t)
			c.out.add(&e)
		}
	}
	c.writeRemoved(prevMark.transactions, c.mark.transactions)
	return nil
}
