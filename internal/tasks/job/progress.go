package job

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/storage/crypt"
)

// Progress is the state that a task's owner saves for the next owner and for operators.
// docs/internals/format/raft.md describes its encoding.
type Progress struct {
	Position  string    `json:",omitempty"` // format depends on the kind of task; empty means the beginning
	Processed int64     `json:",omitempty"` // total over all owners
	At        time.Time `json:",omitzero"`  // when a pass last processed something
	Failing   bool      `json:",omitempty"` // the last pass failed
	LastError Failure   `json:",omitzero"`

	ConnectedAt time.Time `json:",omitzero"`  // when a subscription last accepted a worker
	Details     string    `json:",omitempty"` // ongoing tasks only; format depends on the kind
}

// Failure describes an error returned by a pass.
type Failure struct {
	At      time.Time // time of the first occurrence, if the error repeats
	Node    string
	Message string
}

// cause returns the message without the time of the next attempt, which webhooks append.
func (f Failure) cause() string {
	cause, _, _ := strings.Cut(f.Message, "; next try at ")
	return cause
}

// withRun returns p updated with the result of a pass on the given node. If the pass processed
// nothing, and ended as the previous one did, without an error or with the same error, p is
// unchanged and so costs no Raft entry.
func (p Progress) withRun(run Run, nodeTag string) Progress {
	if run.ItemsProcessed > 0 {
		p.Processed, p.At = p.Processed+run.ItemsProcessed, run.Start.UTC()
	}
	if run.Err != nil {
		text := run.Err.Error()
		text = strings.ToValidUTF8(text[:min(len(text), errorBytesMax)], "")
		if !p.Failing || p.LastError.Message != text || p.LastError.Node != nodeTag {
			p.LastError = Failure{At: run.Start.UTC(), Node: nodeTag, Message: text}
		}
	}
	p.Failing = run.Err != nil
	return p
}

// encodeProgress returns p in the form that the cluster state stores. For an encrypted database the
// result is encrypted, because positions and errors may contain document IDs.
func (o *Options) encodeProgress(name state.TaskName, p Progress) ([]byte, error) {
	text, err := json.Marshal(p)
	if err != nil || o.Keys == nil {
		return text, err
	}
	var nonce [crypt.ExternalNonceBytes]byte
	if _, err := io.ReadFull(o.Random, nonce[:]); err != nil {
		return nil, fmt.Errorf("seal the progress of task %s: %w", name.Name, err)
	}
	keys := o.Keys()
	defer keys.Wipe()
	return keys.AppendValue(nil, text, &nonce, name.AssociatedData()), nil
}

var errKeyMismatch = errors.New("the replicas of this encrypted database have different keys: store the same key on all nodes")

// decodeProgress returns the saved progress of t.
func (o *Options) decodeProgress(t state.Task) (p Progress, err error) {
	text := t.Progress
	if len(text) == 0 {
		return p, nil
	}
	if o.Keys != nil {
		keys := o.Keys()
		defer keys.Wipe()
		var ok bool
		if text, ok = keys.OpenValue(nil, text, t.AssociatedData()); !ok {
			return p, errKeyMismatch
		}
	}
	if err := json.Unmarshal(text, &p); err != nil {
		return Progress{}, fmt.Errorf("read the progress of task %s: %w", t.Name, err)
	}
	return p, nil
}
