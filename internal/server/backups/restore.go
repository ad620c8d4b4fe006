package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// RestoreRequest is the body of a request to create a database from a backup. It contains secrets
// and must not be logged.
type RestoreRequest struct {
	restore.Source
	DatabaseName      string
	ReplicationFactor int // 0 means 1
	SkipIndexes       bool
	EncryptionKey     string // of the new database, in base64
	Encrypted         *bool  // nil: if the original was, or EncryptionKey is given

	DisableOngoingTasks bool   // accepted: tasks are off in any case
	DataDirectory       string // refused
}

// RestoreProgress is the progress of a restore.
type RestoreProgress struct {
	Stage, Message string
	restore.Progress
}

// RestoreResult describes a restored database.
type RestoreResult struct {
	Message          string
	DatabaseName     string
	DatabaseID       string `json:"DatabaseId"`
	Encrypted        bool
	Kind             archive.Kind
	SourceDatabase   string
	SourceDatabaseID string `json:"SourceDatabaseId"`
	Timeline         string
	Transaction      uint64
	Time             time.Time // of that transaction's commit; of a logical backup, when it was made
	LastFileName     string
	Documents        int64
	Files            int
	Bytes            int64
	TasksOff, Notes  []string
}

// Open lists the backups in source, within the limits of this node's settings. It does not check
// the caller's permissions. The caller closes the result.
func (s *Service) Open(ctx context.Context, source restore.Source) (*restore.Backup, error) {
	return s.openBackup(ctx, source, nil)
}

// openBackup is Open. A caller that reads more than the listing passes s.pins.
func (s *Service) openBackup(ctx context.Context, source restore.Source, pins *restore.Pins) (*restore.Backup, error) {
	task := func(ctx context.Context, from restore.TaskSource) (target.Destination, *archive.Key, string, error) {
		d, key, err := s.taskSource(ctx, from.Database, from.TaskID, from.Target)
		id, _ := s.cluster.State().DatabaseID(from.Database)
		return d, key, id, err
	}
	return restore.Open(ctx, restore.Options{Open: s.openTarget, Task: task, Pins: pins}, source)
}

// StartRestore starts an operation that restores a database on this node. It returns the errors
// that can be detected before any data is fetched. When it returns, the database exists and refuses
// all requests with *state.RestoringError. If the operation fails or is canceled, the database is
// deleted.
func (s *Service) StartRestore(ctx context.Context, request RestoreRequest) (operation.ID, error) {
	r := &restoration{s: s, request: request, name: request.DatabaseName}
	if err := r.prepare(ctx); err != nil {
		r.release()
		return 0, err
	}
	ids := s.node.NewRand()
	r.id = state.NewDatabaseID(ids)
	r.running = s.restores.begin(r.id)
	begin := state.BeginRestore{
		Name: r.name, Tag: s.cluster.Tag(), Encrypted: r.encrypted, DatabaseID: r.id, TopologyID: state.NewDatabaseID(ids), ClusterTransactionID: state.NewDatabaseID(ids),
	}
	if len(r.exports) == 0 {
		begin.Backup = string(r.path.Last().ID)
	}
	_, err := s.node.Propose(ctx, "", begin)
	var id operation.ID
	if err == nil {
		id, err = s.operations.Start(operation.Spec{Kind: "DatabaseRestore", Description: r.name}, r.run)
	}
	if err != nil { // if the database was made all the same, WatchRestore deletes it
		r.release()
		close(r.running.idle)
		s.restores.end(r.id)
	}
	return id, err
}

// restoration is one restore, from its request to its end. It belongs to one goroutine at a time.
type restoration struct {
	s        *Service
	request  RestoreRequest
	name, id string
	running  *runningRestore
	report   func(any)

	backup  *restore.Backup
	path    plan.Path        // without backups if there are exports
	exports []restore.Export // files without a manifest

	encrypted      bool
	key, sourceKey *[archive.KeyBytes]byte // of the new database, unless it gets a random one; of a snapshot's pages, if they are encrypted

	from   state.Origin
	copied restore.Progress
	result RestoreResult
}

// release ends what the restore holds outside the database.
func (r *restoration) release() {
	for _, key := range []*[archive.KeyBytes]byte{r.key, r.sourceKey} {
		if key != nil {
			clear(key[:])
		}
	}
	if r.backup != nil {
		_ = r.backup.Close() // it was only read
	}
}

// run is the operation.
func (r *restoration) run(ctx context.Context, report func(any)) (any, error) {
	defer r.s.restores.end(r.id)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.running.stopped, cancel)()
	r.report = report
	err := r.write(ctx)
	if err == nil {
		err = r.finish(ctx)
	}
	if err != nil && ctx.Err() != nil { // asked here, as abandon ends ctx too
		err = ctx.Err()
	}
	if err != nil && !r.abandon() {
		return nil, fmt.Errorf("restore database %q: %w", r.name, err)
	}
	if _, err := r.s.node.Database(r.s.node.Context(), r.name); err != nil {
		return nil, fmt.Errorf("database %q was restored, but is not available on this node yet: %w", r.name, err)
	}
	r.s.log.Info("database restored", "db", r.name, "source", r.from.Database, "timeline", r.from.Timeline, "tx", r.from.Transaction, "as_of", r.from.Time)
	return r.told(), nil
}

// finish opens the database for use. Its files are durable by now.
func (r *restoration) finish(ctx context.Context) error {
	now := r.s.cluster.State()
	record, err := now.Find(r.name)
	if err != nil {
		return err
	}
	cmd := state.FinishRestore{Name: r.name, DatabaseID: r.id, From: r.from, ReplicationFactor: r.request.ReplicationFactor}
	for _, t := range r.s.node.Tasks(now, record) {
		if b, ok := record.Backup(t.Task.Name); ok && b.ServerWide && b.Task() == t.Task.TaskName { // this cluster's rule for all its databases, not a task of the original
			continue
		}
		if o, _ := record.OngoingByName(t.Task.Name); o.ServerWide && o.Task() == t.Task.TaskName {
			continue
		}
		if !t.Task.Paused {
			cmd.Pause, r.result.TasksOff = append(cmd.Pause, t.Task.TaskName), append(r.result.TasksOff, t.Task.Name)
		}
	}
	_, err = r.s.node.Propose(ctx, "", cmd)
	return err
}

// abandon deletes the database, and waits until its name is free. Where the cluster cannot decide that now, WatchRestore goes on trying.
// finished says that it is whole after all: the answer to finish was lost.
func (r *restoration) abandon() (finished bool) {
	ctx, cancel := context.WithTimeout(r.s.node.Context(), r.s.config.Cluster.OperationTimeout)
	defer cancel()
	if _, err := r.s.node.Propose(ctx, "", state.AbandonRestore{Name: r.name, DatabaseID: r.id}); err != nil {
		return false
	}
	if d, ok := r.s.cluster.State().Database(r.name); ok && d.ID == r.id {
		return true
	}
	if err := r.s.node.AwaitRemoval(ctx, r.name); err != nil && !errors.Is(err, context.Canceled) {
		r.s.log.Warn("the files of a failed restore are not deleted yet", "db", r.name, "err", err)
	}
	return false
}

func (r *restoration) told() RestoreResult {
	t, from := r.result, r.from
	t.DatabaseName, t.DatabaseID, t.Encrypted, t.Files, t.Bytes = r.name, r.id, r.encrypted, r.copied.Files, r.copied.Bytes
	t.SourceDatabase, t.SourceDatabaseID, t.Timeline, t.Transaction, t.Time = from.Database, from.DatabaseID, from.Timeline, from.Transaction, from.Time
	t.TasksOff, t.Notes = append([]string{}, t.TasksOff...), append([]string{}, t.Notes...)
	point := plan.Point{Timeline: from.Timeline, Tx: r.path.Point.Tx, Time: from.Time, FileName: t.LastFileName}
	t.Message = fmt.Sprintf("Restored %q from %s of database %q. Its tasks are off until you resume them.", r.name, point, cmp.Or(from.Database, "unknown"))
	return t
}

func (r *restoration) stage(name string) {
	r.report(RestoreProgress{Stage: name, Message: name, Progress: r.copied})
}

func (r *restoration) note(notes ...string) { r.result.Notes = append(r.result.Notes, notes...) }
