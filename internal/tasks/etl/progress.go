package etl

import (
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// Progress is the state that the owner saves as the task's position.
// docs/internals/format/position.md describes its stored form.
type Progress []TransformProgress

// TransformProgress is the progress of one transform. A transform that has no progress starts at
// the beginning of the feed.
type TransformProgress struct {
	Name string
	Mark
	// ConfirmedSequence is the Sequence of the last checkpoint that the destination confirmed. If
	// the destination later reports an earlier checkpoint, it has lost batches.
	ConfirmedSequence uint64 `json:"Loaded,omitempty"`

	Guarantee load.Guarantee `json:",omitempty"`
	Note      string         `json:",omitempty"` // the destination's note about its guarantee
	RanAt     time.Time      `json:",omitzero"`  // start of the last scheduled run that completed
	NextTry   time.Time      `json:",omitzero"`  // not zero while the transform is backing off after a failure
	Outage    bool           `json:",omitempty"` // an outage was reported to the event log
	Paused    bool           `json:",omitempty"` // this transform paused the task, because of LastError
	// MayHaveMissedDeletes is set if, since its last reset, the transform has lagged by more
	// deletes than the database retains tombstones for. It may then have missed deletes.
	MayHaveMissedDeletes bool    `json:"Overdue,omitempty"`
	LastError            Failure `json:",omitzero"`
}

// Failure is an error that stopped a transform.
type Failure struct {
	At      time.Time // the first occurrence, if the error repeats
	Message string
}

// Mark is the part of a TransformProgress that is also sent to the destination with each batch.
type Mark struct {
	// Epoch is a random ID for the period between two resets of the transform, so that a checkpoint
	// from before a reset is ignored. It is unrelated to the epochs of replicas. It is chosen at
	// the first start and at each reset, and saved before the first load.
	Epoch     string `json:",omitempty"`
	Sequence  uint64 `json:",omitempty"` // increases within an epoch each time items are settled
	Position  string `json:",omitempty"` // position in the change feed
	Processed int64  `json:",omitempty"` // documents processed in this epoch
}

// checkpoint is the progress of a transform that is sent to the destination with each batch. The
// destination sees its JSON as the opaque load.Checkpoint.Position, and may return it as
// load.Resume.Position.
type checkpoint struct {
	Mark
	// Retried holds the fingerprints of the dead letters that the batch retried. The session that
	// sent the batch removes those dead letters after the destination has committed it. If the node
	// crashes first, the session that resumes from this checkpoint removes them.
	Retried []string `json:",omitempty"`
}

// parseCheckpoint parses the checkpoint that a destination has stored. It returns a zero checkpoint
// if text is empty or invalid, or is from another epoch.
func parseCheckpoint(text, epoch string) (c checkpoint) {
	if json.Unmarshal([]byte(text), &c) != nil || c.Epoch != epoch {
		return checkpoint{}
	}
	return c
}

// supersedes reports whether m, the mark of the destination's checkpoint, is a better place to
// resume than the mark saved in the cluster. The higher Sequence wins. With equal Sequences the
// saved mark normally wins, because its position was taken later. The exception is a saved position
// that fills over half of positionBytesMax, the transform's limit: it may have been shortened to
// fit, and so may omit versions that were already sent, which would be sent again.
func (m Mark) supersedes(saved Mark, positionBytesMax int) bool {
	return m.Sequence > saved.Sequence || m.Sequence == saved.Sequence && m.Sequence > 0 && len(saved.Position) > positionBytesMax/2
}

func newEpoch() string { return rand.Text()[:16] }

// ParseProgress parses the position of a task. An unreadable position means the beginning.
func ParseProgress(position string) Progress {
	var p Progress
	if json.Unmarshal([]byte(position), &p) != nil {
		return nil
	}
	return p
}

func (p Progress) String() string { return marshalString(p) }

func marshalString(v any) string {
	text, _ := json.Marshal(v) // cannot fail for plain fields
	return string(text)
}

// Lookup returns the progress of a transform. The name is case-insensitive.
func (p Progress) Lookup(name string) TransformProgress {
	if i := p.index(name); i >= 0 {
		return p[i]
	}
	return TransformProgress{Name: name}
}

func (p Progress) index(name string) int {
	return slices.IndexFunc(p, func(s TransformProgress) bool { return strings.EqualFold(s.Name, name) })
}

// HasPaused reports whether a transform has paused the task, and has not resumed since.
func (p Progress) HasPaused() bool {
	return slices.ContainsFunc(p, func(s TransformProgress) bool { return s.Paused })
}

// Reset returns a copy of p in which the given transforms start a new epoch. from is the point in
// the feed at which they start, in any form that feed.Start accepts. It returns the same errors as
// feed.Start.
func (p Progress) Reset(db *database.DB, transforms []etldef.Transform, from string) (Progress, error) {
	p = slices.Clone(p)
	for _, t := range transforms {
		position, err := feed.Start(db, from)
		if err != nil {
			return nil, err
		}
		if p.index(t.Name) < 0 {
			p = append(p, TransformProgress{Name: t.Name})
		}
		s := &p[p.index(t.Name)]
		s.Mark, s.ConfirmedSequence, s.MayHaveMissedDeletes, s.RanAt, s.NextTry = Mark{Epoch: newEpoch(), Position: position}, 0, false, time.Time{}, time.Time{}
	}
	return p, nil
}

// truncateMessage truncates text so that it takes at most messageBytesMax in the progress, where it
// is escaped twice as JSON within JSON.
func truncateMessage(text string) string {
	text = strings.ToValidUTF8(text, "\uFFFD")
	size := 0
	for i, r := range text {
		switch {
		case r < ' ', strings.ContainsRune("<>&\u2028\u2029", r):
			size += len(`\\u0000`)
		case r == '"', r == '\\':
			size += len(`\\\"`)
		default:
			size += len(string(r))
		}
		if size > messageBytesMax {
			return text[:i] + "…"
		}
	}
	return text
}
