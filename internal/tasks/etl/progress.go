package etl

import (
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/etl/definition"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// Progress is what the owner saves as the position of the task. docs/format/position.md has its stored form.
type Progress []Standing

// Standing is how one transform stands. One that has none is at the beginning.
type Standing struct {
	Name string
	Mark
	Loaded uint64 `json:",omitempty"` // the Sequence of the last checkpoint that the destination has confirmed

	Guarantee load.Guarantee `json:",omitempty"`
	Note      string         `json:",omitempty"` // of the destination
	RanAt     time.Time      `json:",omitzero"`  // when the last scheduled run began that came to its end
	NextTry   time.Time      `json:",omitzero"`  // not zero while the transform waits after a failure
	Outage    bool           `json:",omitempty"` // the event log has been told that it keeps failing
	Paused    bool           `json:",omitempty"` // it has paused the task, for LastError
	Overdue   bool           `json:",omitempty"` // it may have missed deletes since its last restart
	LastError Failure        `json:",omitzero"`
}

// Failure is an error that has stopped a transform.
type Failure struct {
	At      time.Time // when it came first, if it repeats
	Message string
}

// Mark is the part of a standing that also travels with each batch to the destination.
type Mark struct {
	Epoch     string `json:",omitempty"` // drawn at each start and restart, and saved before the first load
	Sequence  uint64 `json:",omitempty"` // grows with each step in an epoch
	Position  string `json:",omitempty"` // in the feed
	Processed int64  `json:",omitempty"` // documents, in this epoch
}

// checkpoint is the text that a destination keeps.
type checkpoint struct {
	Mark
	// Retried has the fingerprints of the dead letters that the batch has sent again. They are removed after the commit, or else by whoever resumes from it.
	Retried []string `json:",omitempty"`
}

// readCheckpoint returns what a destination has kept, unless that is from before a restart.
func readCheckpoint(text, epoch string) (c checkpoint) {
	if json.Unmarshal([]byte(text), &c) != nil || c.Epoch != epoch {
		return checkpoint{}
	}
	return c
}

// saysMore tells whether the mark of a checkpoint is better than a saved one. After the same step the saved position is, as it was taken later; but one that fills half of
// its room may have left versions out.
func (m Mark) saysMore(saved Mark, roomBytes int) bool {
	return m.Sequence > saved.Sequence || m.Sequence == saved.Sequence && m.Sequence > 0 && len(saved.Position) > roomBytes/2
}

func newEpoch() string { return rand.Text()[:16] }

// ReadProgress reads the position of a task. What cannot be read is the beginning.
func ReadProgress(position string) Progress {
	var p Progress
	if json.Unmarshal([]byte(position), &p) != nil {
		return nil
	}
	return p
}

func (p Progress) String() string { return jsonOf(p) }

func jsonOf(v any) string {
	text, _ := json.Marshal(v) // of plain members
	return string(text)
}

// Of returns the standing of a transform, by its name in any case.
func (p Progress) Of(name string) Standing {
	if i := p.index(name); i >= 0 {
		return p[i]
	}
	return Standing{Name: name}
}

func (p Progress) index(name string) int {
	return slices.IndexFunc(p, func(s Standing) bool { return strings.EqualFold(s.Name, name) })
}

// HasPaused tells whether a transform has paused the task, and has not gone on since.
func (p Progress) HasPaused() bool {
	return slices.ContainsFunc(p, func(s Standing) bool { return s.Paused })
}

// Restarted returns p with some transforms at a point of feed.Start, whose errors it has.
func (p Progress) Restarted(db *database.DB, transforms []definition.Transform, from string) (Progress, error) {
	p = slices.Clone(p)
	for _, t := range transforms {
		position, err := feed.Start(db, from)
		if err != nil {
			return nil, err
		}
		if p.index(t.Name) < 0 {
			p = append(p, Standing{Name: t.Name})
		}
		s := &p[p.index(t.Name)]
		s.Mark, s.Loaded, s.Overdue, s.RanAt, s.NextTry = Mark{Epoch: newEpoch(), Position: position}, 0, false, time.Time{}, time.Time{}
	}
	return p, nil
}

// message cuts a text so that it takes messageBytesMax in the progress, where it is JSON within JSON.
func message(text string) string {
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
