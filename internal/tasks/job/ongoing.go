package job

import (
	"context"
	"encoding/json"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// ongoingMember, with a kind after it, stands for the ongoing tasks of that kind, which are no part of what a record only keeps.
const ongoingMember = "(ongoing tasks) "

// ongoingTasks returns a row for each kind: ETL, queue sinks and external replication. Each task that this node holds has one long pass.
func ongoingTasks() (rows []Job) {
	for _, kind := range state.OngoingKinds {
		rows = append(rows, Job{
			Name: kind.Name, Place: OneNode, Member: ongoingMember + kind.Name, Split: splitOngoing, Plan: planOngoing, Etag: etagOf, Key: keyOfOngoing,
			Refused: "failed to read an ongoing task", Failed: "task stopped, and starts again",
		})
	}
	return rows
}

// ongoingText is the configuration of an ongoing task. Its Etag also grows with that of the connection string.
type ongoingText struct {
	Etag, Key uint64
	Task      state.OngoingTask
}

func ongoingOf(d *state.Database, kind string) []byte {
	named := map[string]ongoingText{}
	for _, t := range d.Ongoing {
		if t.History = nil; t.Kind == kind {
			named[t.Name] = ongoingText{Etag: d.OngoingEtag(t), Key: t.Key, Task: t}
		}
	}
	if len(named) == 0 {
		return nil
	}
	return state.MustMarshal(named)
}

func splitOngoing(text []byte) map[string][]byte {
	if len(text) == 0 {
		return nil
	}
	var all map[string]json.RawMessage
	_ = json.Unmarshal(text, &all) // ongoingOf wrote it
	named := make(map[string][]byte, len(all))
	for name, one := range all {
		named[name] = one
	}
	return named
}

func keyOfOngoing(text []byte) uint64 {
	var def struct{ Key uint64 }
	_ = json.Unmarshal(text, &def) // planOngoing refuses what cannot be read
	return def.Key
}

func planOngoing(o Options, text []byte) (Plan, error) {
	var read ongoingText
	if err := json.Unmarshal(text, &read); err != nil {
		return Plan{}, err
	}
	def := read.Task
	plan := longPass(func(ctx context.Context) error { return o.Ongoing(ctx, def, o.Task) })
	if o.OngoingLag != nil {
		plan.Lag = func(position string) (Lag, error) { return o.OngoingLag(def, position) }
	}
	if o.OngoingSeek != nil {
		plan.Seek = func(position, from string) (string, error) { return o.OngoingSeek(def, position, from) }
	}
	return plan, nil
}

// Ongoing returns how an ongoing task stands, without its lag. s is nil on a node without an open replica, which cannot read the progress of an encrypted database.
func (s *Set) Ongoing(now *state.State, d *state.Database, def state.OngoingTask) TaskStatus {
	row := &Job{Name: def.Kind}
	if s == nil {
		progress, _ := (&Options{}).decode(d.Task(def.Task()))
		return row.status(now, d, def.Task(), progress)
	}
	return s.status(row, now, d, def.Task())
}

// SavedPosition returns the position that the cluster has of an ongoing task: all before it is done, whichever node goes on. One that cannot be read is the beginning.
func (s *Set) SavedPosition(d *state.Database, def state.OngoingTask) string {
	progress, _ := s.o.decode(d.Task(def.Task()))
	return progress.Position
}

// WithPosition returns the progress of t at another position, for the Restart of a state.ChangeTask.
func (s *Set) WithPosition(t TaskStatus, position string) (progress []byte, err error) {
	t.Progress.Position, t.Progress.Failing = position, false
	return s.o.encode(t.Task.TaskName, t.Progress)
}
