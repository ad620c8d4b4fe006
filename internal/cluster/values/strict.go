package values

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// The commands in this file order the writes of a strict database; see docs/internals/adr/0155. A
// replica runs a batch of writes on its own state, and proposes their effects as a write set. The
// log accepts a write set only if its proposer had all earlier ones, and stores it in the table of
// transactions, from which the other replicas apply it.

// StrictLog is the state that orders the writes of one database.
type StrictLog struct {
	// Generation is the state.Database.StrictSince for which Entered, Started, Required and Waiting
	// are valid.
	Generation uint64
	// Entered lists the nodes whose replicas have stopped writing on their own. Once all have,
	// Started is set, and replicas that are added later need not enter.
	Entered []string `json:",omitempty"`
	Started bool     `json:",omitempty"`
	// Required is the change vector of the writes that a current replica has: the write sets, and
	// all writes from before the database became strict.
	Required string `json:",omitempty"`
	// LastIndex is the log index of the last write set or cluster-wide transaction, and LastTag is
	// the proposer if it was a write set.
	LastIndex uint64 `json:",omitempty"`
	LastTag   string `json:",omitempty"`
	// TransactionIndex is the log index of the last write set with a StrictTransaction, and
	// TransactionVector covers the writes up to it. Both outlast the generation.
	TransactionIndex  uint64 `json:",omitempty"`
	TransactionVector string `json:",omitempty"`
	// Waiting lists the nodes that have requested a turn. Only the first may append a write set.
	Waiting []Turn `json:",omitempty"`
	// Decisions holds the outcome of the last AppendWriteSet of each node.
	Decisions map[string]Decision `json:",omitempty"`
}

// A Turn is a node's reservation for appending one write set.
type Turn struct {
	Tag     string
	Timeout time.Duration // how long other nodes should wait for the write set
}

// A Decision is the outcome of an AppendWriteSet.
type Decision struct {
	Sequence int64
	Index    uint64 `json:",omitempty"` // the log index at which it was accepted; 0 if it was rejected
}

// Missing returns the nodes that must still enter strict mode, or finish leaving the group, before
// d takes writes. Their replicas may hold writes that Required does not include.
func (l *StrictLog) Missing(d *state.Database) []string {
	if l.Started {
		return nil
	}
	tags := slices.DeleteFunc(d.Topology.Nodes(), func(tag string) bool { return slices.Contains(l.Entered, tag) })
	for _, leaving := range d.Topology.Leaving {
		tags = append(tags, leaving.Tag)
	}
	return tags
}

// IsWaiting reports whether the node has requested a turn that it has not used yet.
func (l *StrictLog) IsWaiting(tag string) bool {
	return slices.ContainsFunc(l.Waiting, func(t Turn) bool { return t.Tag == tag })
}

// MayAppend reports whether no other node is ahead of the given one in Waiting.
func (l *StrictLog) MayAppend(tag string) bool { return len(l.Waiting) == 0 || l.Waiting[0].Tag == tag }

func (l *StrictLog) endTurn(tag string) {
	l.Waiting = slices.DeleteFunc(l.Waiting, func(t Turn) bool { return t.Tag == tag })
}

// start records that all replicas have entered strict mode. Required then covers every write that
// still exists, so cluster-wide sessions stop waiting for any that were lost.
func (l *StrictLog) start() {
	if !l.Started && l.TransactionVector != "" {
		l.TransactionVector = l.Required
	}
	l.Started = true
}

// require adds a change vector to Required. Its proposer has checked that it is valid.
func (l *StrictLog) require(vector string) {
	required, _ := changevector.Parse(l.Required)
	added, _ := changevector.Parse(vector)
	l.Required = changevector.Merge(required, added).String()
}

// StrictProposer identifies the replica that proposes a command for a strict database. The command
// has no effect if the database has been recreated or has changed its mode since, or if the replica
// is no longer in the group.
type StrictProposer struct {
	Name, DatabaseID, Tag string
	Generation            uint64 // the database's StrictSince
}

// ClusterVersion returns the cluster version that the command needs.
func (StrictProposer) ClusterVersion() int { return state.StrictVersion }

func (p StrictProposer) database() string { return p.Name }

func (p StrictProposer) isCurrent(d *state.Database) bool {
	return p.DatabaseID == d.ID && d.IsStrict() && p.Generation == d.StrictSince && d.Topology.Has(p.Tag)
}

// EnterStrictMode records that a replica no longer writes on its own. Known is the change vector of
// the writes that it has.
type EnterStrictMode struct {
	StrictProposer
	Known string `json:",omitempty"`
}

// RequestTurn adds the proposer to StrictLog.Waiting. If Skip names the first node there, that node
// loses its turn.
type RequestTurn struct {
	StrictProposer
	Timeout time.Duration // see Turn
	Skip    string        `json:",omitempty"`
}

// Overtaken is the outcome of an AppendWriteSet that arrives after one with a higher Sequence. This
// copy of the command has had no effect, but the outcome of an earlier copy is no longer known.
const Overtaken = -1

// AppendWriteSet appends a write set, if its proposer had all earlier writes and no other node has
// the turn. Outcome.Numbers[0] is the log index at which it was accepted, or 0 if it was rejected.
//
// Without Changes, it stores no write set and needs no turn. It then confirms that the proposer was
// current, which makes results such as a concurrency error valid.
type AppendWriteSet struct {
	StrictProposer
	// Sequence increases with each write set of the node. A repeated command gets the first outcome,
	// or else Overtaken.
	Sequence int64
	After    uint64 `json:",omitempty"` // the log index up to which the replica had applied the log
	Known    string `json:",omitempty"` // the change vector of the writes that the replica had
	Written  string `json:",omitempty"` // the change vector entry of the last write in Changes
	Changes  []byte `json:"-"`          // encoded by package writeset
	// UniqueEtag identifies the unique constraints against which the writes were checked.
	UniqueEtag uint64 `json:",omitempty"`
	// Transactions holds the cluster-wide transactions among the writes.
	Transactions []StrictTransaction `json:",omitempty"`
}

// Type returns the command's name in the log.
func (EnterStrictMode) Type() string { return "EnterStrictMode" }

// Type returns the command's name in the log.
func (RequestTurn) Type() string { return "RequestTurn" }

// Type returns the command's name in the log.
func (AppendWriteSet) Type() string { return "AppendWriteSet" }

func (c EnterStrictMode) check() error { return checkVector("Known", c.Known) }
func (RequestTurn) check() error       { return nil }
func (c AppendWriteSet) check() error  { return checkVector("Written", c.Written) }

func checkVector(field, text string) error {
	if _, err := changevector.Parse(text); err != nil {
		return &state.InvalidCommandError{Field: field, Reason: err.Error()}
	}
	return nil
}

// IsStrictCommand reports whether cmd only orders the writes of a strict database.
func IsStrictCommand(cmd Command) bool {
	if set, ok := cmd.(AppendWriteSet); ok && len(set.Transactions) > 0 {
		return false
	}
	_, ok := cmd.(interface{ isCurrent(*state.Database) bool })
	return ok
}

func (c EnterStrictMode) apply(w *Writer, _ state.Entry) (Outcome, error, error) {
	log, err := readStrictLog(w.tx, w.record)
	if err != nil || !c.isCurrent(w.record) || log.Started || slices.Contains(log.Entered, c.Tag) {
		return Outcome{}, nil, err
	}
	log.Entered = append(log.Entered, c.Tag)
	log.require(c.Known)
	if len(log.Missing(w.record)) == 0 {
		log.start()
	}
	return Outcome{}, nil, w.putStrictLog(&log)
}

func (c RequestTurn) apply(w *Writer, _ state.Entry) (Outcome, error, error) {
	log, err := readStrictLog(w.tx, w.record)
	if err != nil || !c.isCurrent(w.record) {
		return Outcome{}, nil, err
	}
	if len(log.Waiting) > 0 && log.Waiting[0].Tag == c.Skip {
		log.endTurn(c.Skip)
	}
	if !log.IsWaiting(c.Tag) {
		log.Waiting = append(log.Waiting, Turn{Tag: c.Tag, Timeout: c.Timeout})
	}
	return Outcome{}, nil, w.putStrictLog(&log)
}

func (c AppendWriteSet) apply(w *Writer, e state.Entry) (Outcome, error, error) {
	log, err := readStrictLog(w.tx, w.record)
	last := log.Decisions[c.Tag]
	switch {
	case err != nil || c.DatabaseID != w.databaseID:
		return Decision{}.outcome(), nil, err
	case c.Sequence < last.Sequence:
		return Outcome{Numbers: []int64{Overtaken}}, nil, nil
	case c.Sequence == last.Sequence:
		return last.outcome(), nil, nil
	}
	decision := Decision{Sequence: c.Sequence}
	isCurrent, err := c.hasCurrentTransactions(w)
	if err != nil {
		return Outcome{}, nil, err
	}
	if isCurrent && c.isValid(&log, w.record) {
		decision.Index = e.Index
		if err := c.accept(w, &log, e); err != nil {
			return Outcome{}, nil, err
		}
		if err := c.applyTransactions(w, &log, e.Index); err != nil {
			return Outcome{}, nil, err
		}
	}
	if log.Decisions == nil {
		log.Decisions = map[string]Decision{}
	}
	log.Decisions[c.Tag] = decision
	return decision.outcome(), nil, w.putStrictLog(&log)
}

func (d Decision) outcome() Outcome { return Outcome{Numbers: []int64{int64(d.Index)}} }

func (c AppendWriteSet) isValid(log *StrictLog, d *state.Database) bool {
	if !c.isCurrent(d) || len(log.Missing(d)) > 0 || len(c.Changes) > 0 && !log.MayAppend(c.Tag) {
		return false
	}
	if c.UniqueEtag != d.UniqueEtag {
		return false
	}
	if mutation.Is(mutation.SkipWriteSetValidation) {
		return true
	}
	known, err := changevector.Parse(c.Known)
	required, _ := changevector.Parse(log.Required)
	order := changevector.Compare(required.Local(), known)
	return err == nil && c.After >= log.LastIndex && (order == changevector.Before || order == changevector.Equal)
}

func (c AppendWriteSet) accept(w *Writer, log *StrictLog, e state.Entry) error {
	log.start()
	log.endTurn(c.Tag)
	if len(c.Changes) == 0 {
		return nil
	}
	row := appendWriteSetRow(nil, e.At, &WriteSet{Base: log.Required, Written: c.Written, Changes: c.Changes})
	log.LastIndex, log.LastTag = e.Index, c.Tag
	log.require(c.Written)
	return w.transactions.Put(w.tx, [][]byte{
		transactionKeyField: transactionKey(w.databaseID, e.Index), transactionJSONField: row,
	})
}

// orderTransaction makes later write sets depend on the cluster-wide transaction at index.
func (w *Writer) orderTransaction(index uint64) error {
	if !w.record.IsStrict() {
		return nil
	}
	log, err := readStrictLog(w.tx, w.record)
	if err != nil {
		return err
	}
	log.LastIndex, log.LastTag = index, ""
	return w.putStrictLog(&log)
}
