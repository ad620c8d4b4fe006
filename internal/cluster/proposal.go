package cluster

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// Proposal is a command with what belongs to its way into the log.
type Proposal struct {
	Command state.Command
	// RequestID marks one logical request of a client: a second proposal with the same id delivers the first one's
	// result and does nothing. Empty means that nobody will repeat it.
	RequestID string
	At        time.Time // when it was proposed, by the proposer's clock
	// Ticket lets the proposer recognise its own entry. It plays no part in the outcome.
	Ticket uint64
	// SealedFor is the id of the encrypted database that the command is about, for which its names and values are sealed. Propose sets it.
	SealedFor string
}

// Versions of the form below. A reader refuses higher ones. Commands that are not sealed keep the first, so that older readers take them.
const (
	plainVersion   = 1
	sealedVersion  = 2
	commandVersion = 6 // the switch to cluster version 3 or later has that as its version. An older build must stop there: it would refuse the command, and go on with another State
)

// envelope is a proposal as it stands in the log; docs/format/raft.md says the same.
type envelope[C any] struct {
	heading
	Command C
}

// heading is what all commands have.
type heading struct {
	Type      string
	Version   int
	RequestID string `json:",omitempty"`
	At        time.Time
	Ticket    uint64 `json:",omitempty"`
	SealedFor string `json:",omitempty"`
}

// AppendProposal appends p as the log keeps it: a JSON object.
func AppendProposal(dst []byte, p Proposal) ([]byte, error) {
	h := heading{Type: p.Command.Type(), Version: plainVersion, RequestID: p.RequestID, At: p.At.UTC(), Ticket: p.Ticket, SealedFor: p.SealedFor}
	if p.SealedFor != "" {
		h.Version = sealedVersion
	}
	if raise, ok := p.Command.(state.RaiseVersion); ok && raise.To >= state.SubscriptionsVersion {
		h.Version = min(raise.To, commandVersion)
	}
	text, err := state.Marshal(envelope[state.Command]{h, p.Command})
	if err != nil {
		return dst, &state.InvalidCommandError{Field: p.Command.Type(), Why: err.Error()}
	}
	return append(dst, text...), nil
}

// DecodeProposal reads what AppendProposal wrote. Errors: *DecodeError, *NewerVersionError.
func DecodeProposal(data []byte) (Proposal, error) {
	// The type stands first, so one pass is enough. Every node does this for every entry.
	name, _, _ := bytes.Cut(bytes.TrimPrefix(data, []byte(`{"Type":"`)), []byte(`"`))
	h, cmd, err := decodeAs(string(name), data)
	if err != nil || h.Type != string(name) {
		h = heading{}
		if err := json.Unmarshal(data, &h); err != nil {
			return Proposal{}, &state.DecodeError{What: "cluster command", Cause: err}
		}
		_, cmd, err = decodeAs(h.Type, data)
	}
	switch {
	case h.Version > commandVersion:
		return Proposal{}, &state.NewerVersionError{What: "cluster command " + h.Type, Version: h.Version, Known: commandVersion}
	case h.Type == "":
		return Proposal{}, &state.DecodeError{What: "cluster command", Cause: errors.New("it has no type")}
	case err != nil:
		return Proposal{}, err
	case !state.Writable(h.At):
		return Proposal{}, &state.DecodeError{What: "cluster command", Cause: fmt.Errorf("its time %v has no text in UTC", h.At)}
	}
	return Proposal{Command: cmd, RequestID: h.RequestID, At: h.At.UTC(), Ticket: h.Ticket, SealedFor: h.SealedFor}, nil
}

func decodeAs(name string, data []byte) (heading, state.Command, error) {
	decode, ok := decoders[name]
	if !ok {
		return heading{}, nil, &state.NewerVersionError{What: "cluster command " + name}
	}
	return decode(data)
}

// decoders has each command that can stand in the log, by its name there.
var decoders = map[string]func([]byte) (heading, state.Command, error){
	state.CreateDatabase{}.Type():         decodeBody[state.CreateDatabase],
	state.UpdateDatabase{}.Type():         decodeBody[state.UpdateDatabase],
	state.DeleteDatabases{}.Type():        decodeBody[state.DeleteDatabases],
	state.ConfirmDeletion{}.Type():        decodeBody[state.ConfirmDeletion],
	state.BeginRestore{}.Type():           decodeBody[state.BeginRestore],
	state.FinishRestore{}.Type():          decodeBody[state.FinishRestore],
	state.AbandonRestore{}.Type():         decodeBody[state.AbandonRestore],
	state.ResumeTasks{}.Type():            decodeBody[state.ResumeTasks],
	state.SetDisabled{}.Type():            decodeBody[state.SetDisabled],
	state.SetLockMode{}.Type():            decodeBody[state.SetLockMode],
	state.PutSettings{}.Type():            decodeBody[state.PutSettings],
	state.PutClientConfiguration{}.Type(): decodeBody[state.PutClientConfiguration],
	state.PutRecordFields{}.Type():        decodeBody[state.PutRecordFields],
	state.PutIndexes{}.Type():             decodeBody[state.PutIndexes],
	state.PutCode{}.Type():                decodeBody[state.PutCode],
	state.ChangeSecurity{}.Type():         decodeBody[state.ChangeSecurity],
	state.SetNodeURL{}.Type():             decodeBody[state.SetNodeURL],
	state.AddNode{}.Type():                decodeBody[state.AddNode],
	state.ChangeRole{}.Type():             decodeBody[state.ChangeRole],
	state.RemoveNode{}.Type():             decodeBody[state.RemoveNode],
	state.AddReplica{}.Type():             decodeBody[state.AddReplica],
	state.PromoteReplica{}.Type():         decodeBody[state.PromoteReplica],
	state.AddMentoredReplica{}.Type():     decodeBody[state.AddMentoredReplica],
	state.SetDynamicDistribution{}.Type(): decodeBody[state.SetDynamicDistribution],
	state.Regroup{}.Type():                decodeBody[state.Regroup],
	state.SuspendObserver{}.Type():        decodeBody[state.SuspendObserver],
	state.ClaimTasks{}.Type():             decodeBody[state.ClaimTasks],
	state.SaveTasks{}.Type():              decodeBody[state.SaveTasks],
	state.ChangeTask{}.Type():             decodeBody[state.ChangeTask],
	state.CreateSubscription{}.Type():     decodeBody[state.CreateSubscription],
	state.UpdateSubscription{}.Type():     decodeBody[state.UpdateSubscription],
	state.DeleteSubscription{}.Type():     decodeBody[state.DeleteSubscription],
	state.PutBackup{}.Type():              decodeBody[state.PutBackup],
	state.DeleteBackup{}.Type():           decodeBody[state.DeleteBackup],
	state.PutServerWideBackup{}.Type():    decodeBody[state.PutServerWideBackup],
	state.DeleteServerWideBackup{}.Type(): decodeBody[state.DeleteServerWideBackup],

	state.PutOngoingTask{}.Type():              decodeBody[state.PutOngoingTask],
	state.DeleteOngoingTask{}.Type():           decodeBody[state.DeleteOngoingTask],
	state.PutConnectionString{}.Type():         decodeBody[state.PutConnectionString],
	state.DeleteConnectionString{}.Type():      decodeBody[state.DeleteConnectionString],
	state.PutServerWideReplication{}.Type():    decodeBody[state.PutServerWideReplication],
	state.DeleteServerWideReplication{}.Type(): decodeBody[state.DeleteServerWideReplication],

	state.ReorderMembers{}.Type():         decodeBody[state.ReorderMembers],
	state.RaiseVersion{}.Type():           decodeBody[state.RaiseVersion],
	state.SetAway{}.Type():                decodeBody[state.SetAway],
	state.MoveReplica{}.Type():            decodeBody[state.MoveReplica],
	state.ReserveTag{}.Type():             decodeBody[state.ReserveTag],
	state.SetDraining{}.Type():            decodeBody[state.SetDraining],
	values.PutCompareExchange{}.Type():    decodeBody[values.PutCompareExchange],
	values.DeleteCompareExchange{}.Type(): decodeBody[values.DeleteCompareExchange],
	values.ExpireCompareExchange{}.Type(): decodeBody[values.ExpireCompareExchange],
	values.NextIdentities{}.Type():        decodeBody[values.NextIdentities],
	values.SeedIdentity{}.Type():          decodeBody[values.SeedIdentity],
	values.Transaction{}.Type():           decodeBody[values.Transaction],
	values.ConfirmTransactions{}.Type():   decodeBody[values.ConfirmTransactions],
}

// CommandTypes returns the types of all commands that can stand in the log, sorted.
func CommandTypes() []string { return slices.Sorted(maps.Keys(decoders)) }

func decodeBody[C state.Command](data []byte) (heading, state.Command, error) {
	var e envelope[*C]
	err := json.Unmarshal(data, &e)
	if err == nil && e.Command == nil {
		err = errors.New("it has no command")
	}
	if err != nil {
		return heading{}, nil, &state.DecodeError{What: "cluster command", Cause: err}
	}
	return e.heading, *e.Command, nil
}
