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

// Progress is what the owner of a task saves for the next one, and for operators. docs/format/raft.md has its stored form.
type Progress struct {
	Position  string    `json:",omitempty"` // up to the kind of the task; empty: the beginning
	Processed int64     `json:",omitempty"` // by all owners together
	At        time.Time `json:",omitzero"`  // when a pass last did something
	Failing   bool      `json:",omitempty"` // the last pass has failed
	LastError Failure   `json:",omitzero"`

	ConnectedAt time.Time `json:",omitzero"`  // when a worker of a subscription was last accepted
	Details     string    `json:",omitempty"` // of an ongoing task; up to its kind
}

// Failure is an error of a pass.
type Failure struct {
	At      time.Time // when it came first, if it repeats
	Node    string
	Message string
}

// after returns p with what came of a pass on a node. A pass that had nothing to do, or fails as the last one did, changes nothing, and so costs no entry in the log.
func (p Progress) after(run Run, tag string) Progress {
	if run.Done > 0 {
		p.Processed, p.At = p.Processed+run.Done, run.Start.UTC()
	}
	if run.Err != nil {
		text := run.Err.Error()
		text = strings.ToValidUTF8(text[:min(len(text), errorBytesMax)], "")
		if !p.Failing || p.LastError.Message != text || p.LastError.Node != tag {
			p.LastError = Failure{At: run.Start.UTC(), Node: tag, Message: text}
		}
	}
	p.Failing = run.Err != nil
	return p
}

// encode returns p as the cluster keeps it. That of an encrypted database is sealed: positions and errors may name documents.
func (o *Options) encode(name state.TaskName, p Progress) ([]byte, error) {
	text, err := json.Marshal(p)
	if err != nil || o.Keys == nil {
		return text, err
	}
	var nonce [crypt.OutsideNonceBytes]byte
	if _, err := io.ReadFull(o.Random, nonce[:]); err != nil {
		return nil, fmt.Errorf("seal the progress of task %s: %w", name.Name, err)
	}
	keys := o.Keys()
	defer keys.Wipe()
	return keys.AppendValue(nil, text, &nonce, name.SealedFor()), nil
}

var errOtherKey = errors.New("the replicas of this encrypted database have different keys: store the same key on all nodes")

// decode reads the progress of t.
func (o *Options) decode(t state.Task) (p Progress, err error) {
	text := t.Progress
	if len(text) == 0 {
		return p, nil
	}
	if o.Keys != nil {
		keys := o.Keys()
		defer keys.Wipe()
		var ok bool
		if text, ok = keys.OpenValue(nil, text, t.SealedFor()); !ok {
			return p, errOtherKey
		}
	}
	if err := json.Unmarshal(text, &p); err != nil {
		return Progress{}, fmt.Errorf("read the progress of task %s: %w", t.Name, err)
	}
	return p, nil
}
