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
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// RestoreRequest is the body of a request to create a database from a backup. It contains secrets
// and must not be logged.
type RestoreRequest struct {
	restore.Source
	DatabaseName      string
	ReplicationFactor int // 0 means 1
	SkipIndexes       bool
	EncryptionKey     string // key of the new database, in base64
	Encrypted         *bool  // nil means true if the original was encrypted or EncryptionKey is set

	DisableOngoingTasks bool   // accepted but ignored: tasks are always off after a restore
	DataDirectory       string // not supported; must be empty
}

// RestoreProgress is the progress of a restore.
type RestoreProgress struct {
	Stage, Message string
	restore.Progress
}

// RestoreResult describes a restored database. Files and Bytes count what was read from the backup.
// TasksOff names the tasks that the restore has paused, and Notes holds remarks for the user.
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
	Time             time.Time // commit time of Transaction, or the creation time of a logical backup
	LastFileName     string
	Documents        int64
	Files            int
	Bytes            int64
	TasksOff, Notes  []string
}

// Open opens source and lists the backups in it. It fails if this node's settings do not allow the
// target, but does not check the caller's permissions. The caller closes the result.
func (s *Service) Open(ctx context.Context, source restore.Source) (*restore.Location, error) {
	return s.openBackup(ctx, source, nil)
}

// openBackup implements Open. A caller that reads more than the listing passes s.pins, which
// protects the backups that it reads from retention.
func (s *Service) openBackup(ctx context.Context, source restore.Source, pins *restore.Pins) (*restore.Location, error) {
	task := func(ctx context.Context, from restore.TaskSource) (objstore.Destination, *archive.Key, string, error) {
		d, key, err := s.taskSource(ctx, from.Database, from.TaskID, from.Target)
		id, _ := s.cluster.State().DatabaseID(from.Database)
		return d, key, id, err
	}
	return restore.Open(ctx, restore.Options{Open: s.openTarget, ResolveTask: task, Pins: pins}, source)
}

// StartRestore starts an operation that restores a database on this node. It returns the errors
// that can be detected before any data is fetched. When it returns, the database exists and rejects
// all requests with *state.RestoringError. If the operation fails or is canceled, the database is
// deleted.
func (s *Service) StartRestore(ctx context.Context, request RestoreRequest) (operation.ID, error) {
	r := &restoration{service: s, request: request, name: request.DatabaseName}
	if err := r.prepare(ctx); err != nil {
		r.release()
		return 0, err
	}
	rng := s.node.NewRand()
	r.databaseID = state.NewDatabaseID(rng)
	r.registration = s.restores.begin(r.databaseID)
	begin := state.BeginRestore{
		Name: r.name, Tag: s.cluster.Tag(), Encrypted: r.encrypted, DatabaseID: r.databaseID,
		TopologyID: state.NewDatabaseID(rng), ClusterTransactionID: state.NewDatabaseID(rng),
	}
	if len(r.exports) == 0 {
		begin.Backup = string(r.restorePath.Last().ID)
	}
	_, err := s.node.Propose(ctx, "", begin)
	var id operation.ID
	if err == nil {
		id, err = s.operations.Start(operation.Spec{Kind: "DatabaseRestore", Description: r.name}, r.run)
	}
	if err != nil { // If the database was created despite the error, WatchRestore deletes it.
		r.release()
		close(r.registration.writesDone)
		s.restores.end(r.databaseID)
	}
	return id, err
}

// restoration holds the state of one restore, from its request to its end. Only one goroutine uses
// it at a time.
//
// A restore reads one of three things: a snapshot backup, whose pages and journal records are
// copied; a logical backup, whose dump files are imported; or exports, which are dump files without
// a backup's manifest.
type restoration struct {
	service          *Service
	request          RestoreRequest
	name, databaseID string
	registration     *runningRestore
	// reportProgress publishes the progress of the operation.
	reportProgress func(any)

	backup      *restore.Location
	restorePath plan.RestorePath // the backups to restore; empty if there are exports
	exports     []restore.Export // dump files without a manifest

	encrypted bool
	// key is the key of the new database; it is nil if the database gets a random key or is not
	// encrypted. sourceKey is the key of a snapshot's pages, or nil if they are not encrypted.
	key, sourceKey *[archive.KeyBytes]byte

	// origin is the point in the original database's history that is restored.
	origin state.Origin
	// copyProgress counts the files and bytes that have been read from the backup.
	copyProgress restore.Progress
	result       RestoreResult
}

// release clears the keys and closes the backup. It does not touch the database.
func (r *restoration) release() {
	for _, key := range []*[archive.KeyBytes]byte{r.key, r.sourceKey} {
		if key != nil {
			clear(key[:])
		}
	}
	if r.backup != nil {
		_ = r.backup.Close() // the backup was only read
	}
}

// run performs the restore. It is the work function of the operation.
func (r *restoration) run(ctx context.Context, report func(any)) (any, error) {
	defer r.service.restores.end(r.databaseID)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.registration.stopCtx, cancel)()
	r.reportProgress = report
	err := r.writeDatabase(ctx)
	if err == nil {
		err = r.finish(ctx)
	}
	// Report a cancellation as such. This must be checked before abandon is called, because
	// deleting the database also cancels ctx. If abandon finds that the restore has finished after
	// all, the error is dropped.
	if err != nil && ctx.Err() != nil {
		err = ctx.Err()
	}
	if err != nil && !r.abandon() {
		return nil, fmt.Errorf("restore database %q: %w", r.name, err)
	}
	if _, err := r.service.node.Database(r.service.node.Context(), r.name); err != nil {
		return nil, fmt.Errorf("database %q was restored, but is not available on this node yet: %w", r.name, err)
	}
	r.service.log.Info("database restored", "db", r.name, "source", r.origin.Database, "timeline", r.origin.Timeline,
		"tx", r.origin.Transaction, "as_of", r.origin.Time)
	for _, warning := range r.service.settings.StartWarnings(ctx, r.name) {
		r.addNotes("The " + warning + ".")
	}
	return r.finalResult(), nil
}

// finish commits FinishRestore, which pauses the restored tasks and makes the database available.
// The files must already be durable.
func (r *restoration) finish(ctx context.Context) error {
	st := r.service.cluster.State()
	record, err := st.Find(r.name)
	if err != nil {
		return err
	}
	cmd := state.FinishRestore{Name: r.name, DatabaseID: r.databaseID, From: r.origin, ReplicationFactor: r.request.ReplicationFactor}
	for _, t := range r.service.node.Tasks(st, record) {
		// A server-wide task belongs to this cluster and not to the original database, so it keeps
		// running.
		if b, ok := record.Backup(t.Task.Name); ok && b.ServerWide && b.Task() == t.Task.TaskName {
			continue
		}
		if o, _ := record.OngoingTaskByName(t.Task.Name); o.ServerWide && o.Task() == t.Task.TaskName {
			continue
		}
		if !t.Task.Paused {
			cmd.Pause, r.result.TasksOff = append(cmd.Pause, t.Task.TaskName), append(r.result.TasksOff, t.Task.Name)
		}
	}
	_, err = r.service.node.Propose(ctx, "", cmd)
	return err
}

// abandon deletes the database, and waits until its name is free. If the cluster cannot commit the
// deletion now, WatchRestore keeps trying.
//
// abandon returns true if the restore has finished after all, which happens if FinishRestore was
// committed but its response was lost.
func (r *restoration) abandon() (finished bool) {
	ctx, cancel := context.WithTimeout(r.service.node.Context(), r.service.config.Cluster.OperationTimeout)
	defer cancel()
	if _, err := r.service.node.Propose(ctx, "", state.AbandonRestore{Name: r.name, DatabaseID: r.databaseID}); err != nil {
		return false
	}
	if d, ok := r.service.cluster.State().Database(r.name); ok && d.ID == r.databaseID {
		return true
	}
	if err := r.service.node.AwaitRemoval(ctx, r.name); err != nil && !errors.Is(err, context.Canceled) {
		r.service.log.Warn("files of failed restore have not been deleted yet", "db", r.name, "err", err)
	}
	return false
}

func (r *restoration) finalResult() RestoreResult {
	result, origin := r.result, r.origin
	result.DatabaseName, result.DatabaseID, result.Encrypted, result.Files, result.Bytes = r.name, r.databaseID, r.encrypted, r.copyProgress.Files, r.copyProgress.Bytes
	result.SourceDatabase = origin.Database
	result.SourceDatabaseID = origin.DatabaseID
	result.Timeline = origin.Timeline
	result.Transaction = origin.Transaction
	result.Time = origin.Time
	result.TasksOff, result.Notes = append([]string{}, result.TasksOff...), append([]string{}, result.Notes...)
	point := plan.Point{Timeline: origin.Timeline, Tx: r.restorePath.Point.Tx, Time: origin.Time, FileName: result.LastFileName}
	result.Message = fmt.Sprintf("Restored %q from %s of database %q. Its tasks are off until you resume them.", r.name,
		point, cmp.Or(origin.Database, "unknown"))
	return result
}

func (r *restoration) reportStage(name string) {
	r.reportProgress(RestoreProgress{Stage: name, Message: name, Progress: r.copyProgress})
}

func (r *restoration) addNotes(notes ...string) { r.result.Notes = append(r.result.Notes, notes...) }
