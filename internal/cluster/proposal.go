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

// Proposal is a command with the metadata that goes into its log entry.
type Proposal struct {
	Command state.Command
	// RequestID identifies one logical request of a client. A second proposal with the same ID has
	// no effect, and returns the result of the first. It is empty if the request will not be
	// retried.
	RequestID string
	At        time.Time // when it was proposed, by the proposer's clock
	// Ticket lets the proposer recognize its own entry. It does not affect the result.
	Ticket uint64
	// SealedFor is the ID of the encrypted database with whose key the names and values in the
	// command are sealed, that is, encrypted. It is empty for a plaintext command. Propose sets it.
	SealedFor string
}

// Format versions of an envelope. A reader rejects a version above commandVersion. Unsealed
// commands keep plainVersion, so that older builds can read them.
const (
	plainVersion  = 1
	sealedVersion = 2
	// commandVersion is the highest format version that this build reads. The entry of a
	// RaiseVersion to cluster version 3 or later has the new cluster version as its format version,
	// so that an older build stops at the entry. Otherwise that build would reject the command, and
	// continue with a diverged State.
	commandVersion = 10
)

// envelope is the form of a proposal in the log. It is documented in docs/internals/format/raft.md.
type envelope[C any] struct {
	commandHeader
	Command C
}

// commandHeader holds the fields common to all commands.
type commandHeader struct {
	Type      string
	Version   int
	RequestID string `json:",omitempty"`
	At        time.Time
	Ticket    uint64 `json:",omitempty"`
	SealedFor string `json:",omitempty"`
}

// payloadSeparator precedes the changes of a values.AppendWriteSet, which follow the envelope
// because they are binary and large. JSON never contains this byte.
const payloadSeparator = 0

// AppendProposal appends the log encoding of p to dst: a JSON object, and for a write set its changes.
func AppendProposal(dst []byte, p Proposal) ([]byte, error) {
	header := commandHeader{
		Type: p.Command.Type(), Version: plainVersion, RequestID: p.RequestID, At: p.At.UTC(), Ticket: p.Ticket, SealedFor: p.SealedFor,
	}
	if p.SealedFor != "" {
		header.Version = sealedVersion
	}
	// SubscriptionsVersion is cluster version 3; see commandVersion.
	if raise, ok := p.Command.(state.RaiseVersion); ok && raise.To >= state.SubscriptionsVersion {
		header.Version = min(raise.To, commandVersion)
	}
	encoded, err := state.Marshal(envelope[state.Command]{header, p.Command})
	if err != nil {
		return dst, &state.InvalidCommandError{Field: p.Command.Type(), Reason: err.Error()}
	}
	dst = append(dst, encoded...)
	if set, ok := p.Command.(values.AppendWriteSet); ok && len(set.Changes) > 0 {
		dst = append(append(dst, payloadSeparator), set.Changes...)
	}
	return dst, nil
}

// DecodeProposal decodes the output of AppendProposal. Errors: *state.DecodeError,
// *state.NewerVersionError. The changes of a write set point into data.
func DecodeProposal(data []byte) (Proposal, error) {
	text, payload, hasPayload := bytes.Cut(data, []byte{payloadSeparator})
	p, err := decodeProposalEnvelope(text)
	if err != nil || !hasPayload {
		return p, err
	}
	set, ok := p.Command.(values.AppendWriteSet)
	if !ok || len(payload) == 0 {
		return Proposal{}, &state.DecodeError{What: "cluster command", Cause: errors.New("it has bytes after its end")}
	}
	set.Changes = payload
	p.Command = set
	return p, nil
}

func decodeProposalEnvelope(data []byte) (Proposal, error) {
	// Every node decodes every entry, so avoid parsing it twice. AppendProposal writes the type
	// first, so the type name can be cut from the start of data. If that guess turns out wrong, the
	// header is decoded separately below.
	name, _, _ := bytes.Cut(bytes.TrimPrefix(data, []byte(`{"Type":"`)), []byte(`"`))
	header, cmd, err := decodeAs(string(name), data)
	if err != nil || header.Type != string(name) {
		header = commandHeader{}
		if err := json.Unmarshal(data, &header); err != nil {
			return Proposal{}, &state.DecodeError{What: "cluster command", Cause: err}
		}
		_, cmd, err = decodeAs(header.Type, data)
	}
	switch {
	case header.Version > commandVersion:
		return Proposal{}, &state.NewerVersionError{What: "cluster command " + header.Type, Version: header.Version, Known: commandVersion}
	case header.Type == "":
		return Proposal{}, &state.DecodeError{What: "cluster command", Cause: errors.New("it has no type")}
	case err != nil:
		return Proposal{}, err
	case !state.IsEncodableTime(header.At):
		return Proposal{}, &state.DecodeError{What: "cluster command", Cause: fmt.Errorf("its time %v cannot be formatted in UTC", header.At)}
	}
	return Proposal{Command: cmd, RequestID: header.RequestID, At: header.At.UTC(), Ticket: header.Ticket, SealedFor: header.SealedFor}, nil
}

// decodeAs decodes data as an envelope that holds a command of the named type.
func decodeAs(typeName string, data []byte) (commandHeader, state.Command, error) {
	decode, ok := decoders[typeName]
	if !ok {
		return commandHeader{}, nil, &state.NewerVersionError{What: "cluster command " + typeName}
	}
	return decode(data)
}

// decoders has a decoder for each command that can appear in the log, by type name.
var decoders = map[string]func([]byte) (commandHeader, state.Command, error){
	state.CreateDatabase{}.Type():         decodeEnvelope[state.CreateDatabase],
	state.UpdateDatabase{}.Type():         decodeEnvelope[state.UpdateDatabase],
	state.DeleteDatabases{}.Type():        decodeEnvelope[state.DeleteDatabases],
	state.ConfirmDeletion{}.Type():        decodeEnvelope[state.ConfirmDeletion],
	state.BeginRestore{}.Type():           decodeEnvelope[state.BeginRestore],
	state.FinishRestore{}.Type():          decodeEnvelope[state.FinishRestore],
	state.AbandonRestore{}.Type():         decodeEnvelope[state.AbandonRestore],
	state.ResumeTasks{}.Type():            decodeEnvelope[state.ResumeTasks],
	state.SetDisabled{}.Type():            decodeEnvelope[state.SetDisabled],
	state.SetLockMode{}.Type():            decodeEnvelope[state.SetLockMode],
	state.PutSettings{}.Type():            decodeEnvelope[state.PutSettings],
	state.PutClientConfiguration{}.Type(): decodeEnvelope[state.PutClientConfiguration],
	state.PutRecordFields{}.Type():        decodeEnvelope[state.PutRecordFields],
	state.PutIndexes{}.Type():             decodeEnvelope[state.PutIndexes],
	state.FinishIndexDeployment{}.Type():  decodeEnvelope[state.FinishIndexDeployment],
	state.PutCode{}.Type():                decodeEnvelope[state.PutCode],
	state.ChangeSecurity{}.Type():         decodeEnvelope[state.ChangeSecurity],
	state.SetNodeURL{}.Type():             decodeEnvelope[state.SetNodeURL],
	state.AddNode{}.Type():                decodeEnvelope[state.AddNode],
	state.ChangeRole{}.Type():             decodeEnvelope[state.ChangeRole],
	state.RemoveNode{}.Type():             decodeEnvelope[state.RemoveNode],
	state.AddReplica{}.Type():             decodeEnvelope[state.AddReplica],
	state.PromoteReplica{}.Type():         decodeEnvelope[state.PromoteReplica],
	state.AddMentoredReplica{}.Type():     decodeEnvelope[state.AddMentoredReplica],
	state.SetDynamicDistribution{}.Type(): decodeEnvelope[state.SetDynamicDistribution],
	state.Regroup{}.Type():                decodeEnvelope[state.Regroup],
	state.SilenceAlert{}.Type():           decodeEnvelope[state.SilenceAlert],
	state.SuspendObserver{}.Type():        decodeEnvelope[state.SuspendObserver],
	state.ClaimTasks{}.Type():             decodeEnvelope[state.ClaimTasks],
	state.SaveTasks{}.Type():              decodeEnvelope[state.SaveTasks],
	state.ChangeTask{}.Type():             decodeEnvelope[state.ChangeTask],
	state.CreateSubscription{}.Type():     decodeEnvelope[state.CreateSubscription],
	state.UpdateSubscription{}.Type():     decodeEnvelope[state.UpdateSubscription],
	state.DeleteSubscription{}.Type():     decodeEnvelope[state.DeleteSubscription],
	state.PutBackup{}.Type():              decodeEnvelope[state.PutBackup],
	state.DeleteBackup{}.Type():           decodeEnvelope[state.DeleteBackup],
	state.PutServerWideBackup{}.Type():    decodeEnvelope[state.PutServerWideBackup],
	state.DeleteServerWideBackup{}.Type(): decodeEnvelope[state.DeleteServerWideBackup],

	state.PutOngoingTask{}.Type():              decodeEnvelope[state.PutOngoingTask],
	state.DeleteOngoingTask{}.Type():           decodeEnvelope[state.DeleteOngoingTask],
	state.PutConnectionString{}.Type():         decodeEnvelope[state.PutConnectionString],
	state.DeleteConnectionString{}.Type():      decodeEnvelope[state.DeleteConnectionString],
	state.PutServerWideReplication{}.Type():    decodeEnvelope[state.PutServerWideReplication],
	state.DeleteServerWideReplication{}.Type(): decodeEnvelope[state.DeleteServerWideReplication],

	state.ReorderMembers{}.Type():         decodeEnvelope[state.ReorderMembers],
	state.RaiseVersion{}.Type():           decodeEnvelope[state.RaiseVersion],
	state.SetAway{}.Type():                decodeEnvelope[state.SetAway],
	state.MoveReplica{}.Type():            decodeEnvelope[state.MoveReplica],
	state.ReserveTag{}.Type():             decodeEnvelope[state.ReserveTag],
	state.SetDraining{}.Type():            decodeEnvelope[state.SetDraining],
	values.PutCompareExchange{}.Type():    decodeEnvelope[values.PutCompareExchange],
	values.DeleteCompareExchange{}.Type(): decodeEnvelope[values.DeleteCompareExchange],
	values.ExpireCompareExchange{}.Type(): decodeEnvelope[values.ExpireCompareExchange],
	values.NextIdentities{}.Type():        decodeEnvelope[values.NextIdentities],
	values.SeedIdentity{}.Type():          decodeEnvelope[values.SeedIdentity],
	values.Transaction{}.Type():           decodeEnvelope[values.Transaction],

	state.AddUniqueConstraint{}.Type():     decodeEnvelope[state.AddUniqueConstraint],
	state.AdvanceUniqueConstraint{}.Type(): decodeEnvelope[state.AdvanceUniqueConstraint],
	state.DeleteUniqueConstraint{}.Type():  decodeEnvelope[state.DeleteUniqueConstraint],

	values.ConfirmTransactions{}.Type(): decodeEnvelope[values.ConfirmTransactions],
	values.EnterStrictMode{}.Type():     decodeEnvelope[values.EnterStrictMode],
	values.RequestTurn{}.Type():         decodeEnvelope[values.RequestTurn],
	values.AppendWriteSet{}.Type():      decodeEnvelope[values.AppendWriteSet],
}

// CommandTypes returns the sorted type names of all commands that can appear in the log.
func CommandTypes() []string { return slices.Sorted(maps.Keys(decoders)) }

// decodeEnvelope decodes data as an envelope that holds a command of type C.
func decodeEnvelope[C state.Command](data []byte) (commandHeader, state.Command, error) {
	var e envelope[*C]
	err := json.Unmarshal(data, &e)
	if err == nil && e.Command == nil {
		err = errors.New("it has no command")
	}
	if err != nil {
		return commandHeader{}, nil, &state.DecodeError{What: "cluster command", Cause: err}
	}
	return e.commandHeader, *e.Command, nil
}
