package backups

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/noderpc"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/schedule"
)

// PeerService is the name of the service between nodes with which the owner of a backup task
// reports its live status, and starts, delays or cancels backups. It takes a backupRequest and
// returns a backupResponse.
const PeerService = "backup task"

// Request types, which are the values of backupRequest.Ask.
const (
	askStatus    = "Status"
	askStart     = "Start"
	askDelay     = "Delay"
	askOperation = "Operation"
	askCancel    = "Cancel"
	askPins      = "Pins" // sent to every node; names no database
)

// backupRequest is a request to PeerService. Ask is the request type, which determines the other
// fields that are used.
type backupRequest struct {
	Database, DatabaseID, Ask string
	TaskID, Etag              uint64        `json:",omitempty"`
	Kind                      schedule.Kind `json:",omitempty"`
	Delay                     time.Duration `json:",omitempty"`
	OperationID               operation.ID  `json:",omitempty"`
}

type backupResponse struct {
	Status      *schedule.Status `json:",omitempty"`
	OperationID operation.ID     `json:",omitempty"`
	Operation   *remoteOperation `json:",omitempty"`
	Error       *remoteError     `json:",omitempty"`

	Pins        []archive.ID `json:",omitempty"` // backups that restores on the node are reading
	PinsPending bool         `json:",omitempty"` // a restore has not chosen its backup yet, so Pins is unknown
}

// remoteOperation is the status of an operation on another node.
type remoteOperation struct {
	Kind             string
	State            operation.State
	Progress, Result any
	Error            *remoteError
}

// remoteError is an error that occurred on another node. Of is its kind.
type remoteError struct {
	Of   fault.Kind
	Text string
}

func (e *remoteError) Kind() fault.Kind { return e.Of }

func (e *remoteError) Error() string { return e.Text }

func newRemoteError(err error) *remoteError {
	if err == nil {
		return nil
	}
	return &remoteError{Of: fault.Of(err), Text: err.Error()}
}

// Start makes the owner of a task run a backup, a drill or a verification now. It returns the
// owner's tag and the ID of the operation there.
func (s *Service) Start(ctx context.Context, database string, ref taskconfig.Ref, kind schedule.Kind) (owner string, id operation.ID, err error) {
	d, b, err := s.findBackup(ctx, database, ref)
	if err != nil {
		return "", 0, err
	}
	if owner, err = s.ownerOfBackup(d, b); err != nil {
		return "", 0, err
	}
	answer, err := s.askOfBackups(ctx, owner, d, backupRequest{Ask: askStart, TaskID: b.ID, Etag: b.Etag, Kind: kind})
	return owner, answer.OperationID, err
}

// taskOwner returns the tag of the node that runs a backup task. It returns a
// *state.BackupConflictError if the task is disabled or has no owner.
func (s *Service) ownerOfBackup(d *state.Database, b state.Backup) (string, error) {
	t := d.Task(b.Task())
	switch owner := s.cluster.State().TaskOwner(d, t); {
	case t.Paused:
		return "", &state.BackupConflictError{Name: b.Name, Why: "is disabled: enable it first"}
	case owner.Tag == "":
		return "", &state.BackupConflictError{Name: b.Name, Why: "runs nowhere: " + owner.Why}
	default:
		return owner.Tag, nil
	}
}

// Delay cancels the running backup of a task and schedules it again after the delay. id is the ID
// of the task or of the backup's operation.
func (s *Service) Delay(ctx context.Context, database string, id uint64, by time.Duration) error {
	all, err := s.Status(ctx, database)
	if err != nil {
		return err
	}
	for _, t := range all.Tasks {
		if r := t.Status.Running; t.ID == id || r != nil && uint64(r.OperationID) == id {
			owner, err := s.ownerOfBackup(all.Record, t.Backup)
			if err == nil {
				_, err = s.askOfBackups(ctx, owner, all.Record, backupRequest{Ask: askDelay, TaskID: t.ID, Delay: by})
			}
			return err
		}
	}
	return &state.BackupMissingError{ID: id}
}

// Operation looks for an operation of a database's backup tasks on the other nodes of its group,
// because clients may send their request to any node. If shouldCancel is true, it also cancels the
// operation. The error is an *operation.MissingError, or reports that a node that may have the
// operation does not respond.
func (s *Service) Operation(ctx context.Context, database string, id operation.ID, cancels bool) (operation.Status, error) {
	var failed error = &operation.MissingError{ID: id}
	now := s.cluster.State()
	d, ok := now.Database(database)
	if !ok || now.ClusterVersion() < state.BackupsVersion {
		return operation.Status{}, failed
	}
	q := backupRequest{Ask: askOperation, OperationID: id}
	if cancels {
		q.Ask = askCancel
	}
	owners := map[string]bool{}
	for _, b := range d.Backups {
		owners[now.TaskOwner(d, d.Task(b.Task())).Tag] = true
	}
	tags := append(
		slices.Sorted(maps.Keys(owners)),
		slices.DeleteFunc(slices.Clone(d.Topology.Members), func(tag string) bool { return owners[tag] })...,
	) // Try the other members after the owners, because a task may have moved.
	for _, tag := range tags {
		if node, ok := now.Node(tag); !ok || tag == s.cluster.Tag() || node.IsAway() {
			continue
		}
		bounded, cancel := context.WithTimeout(ctx, noderpc.StatusTimeout)
		answer, err := s.askOfBackups(bounded, tag, d, q)
		cancel()
		if told := answer.Operation; told != nil {
			status := operation.Status{
				ID: id, Spec: operation.Spec{Database: d.Name, Kind: told.Kind, Needs: access.AdminDatabase},
				State: told.State, Progress: told.Progress, Result: told.Result,
			}
			if told.Error != nil {
				status.Err = told.Error
			}
			return status, nil
		}
		if err != nil && owners[tag] {
			failed = err
		}
	}
	return operation.Status{}, failed
}

// sendRequest sends a request about the database d to the node with the given tag, which may be
// this node.
func (s *Service) askOfBackups(ctx context.Context, tag string, d *state.Database, q backupRequest) (answer backupResponse, err error) {
	q.Database, q.DatabaseID = d.Name, d.ID
	if tag == s.cluster.Tag() {
		return s.answerBackupQuestion(ctx, q)
	}
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout+noderpc.StatusTimeout)
	defer cancel()
	err = noderpc.Call(ctx, s.cluster, noderpc.Endpoint{Tag: tag, Service: PeerService}, q, &answer)
	if err != nil {
		return backupResponse{}, &remoteError{Of: fault.Unavailable, Text: fmt.Sprintf("node %s owns the backup task and does not respond: %v", tag, err)}
	}
	if answer.Error != nil {
		return answer, answer.Error
	}
	return answer, nil
}

// ServePeer handles a connection to PeerService.
func (s *Service) ServePeer(ctx context.Context, conn *transport.Conn) {
	noderpc.Serve(conn, func(q backupRequest) (backupResponse, bool) {
		response, err := s.answerBackupQuestion(ctx, q)
		response.Error = newRemoteError(err)
		return response, true
	})
}

func (s *Service) answerBackupQuestion(ctx context.Context, q backupRequest) (answer backupResponse, err error) {
	if q.Ask == askPins {
		ctx, cancel := context.WithTimeout(ctx, pinWait)
		defer cancel()
		pins, err := s.pins.List(ctx)
		return backupResponse{Pins: pins, PinsPending: err != nil}, nil
	}
	if q.Ask == askOperation || q.Ask == askCancel {
		answer.Operation = s.tellOperation(q)
		return answer, nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	if q.Ask == askStart { // The database may be as new as the task, so wait until this node has opened it.
		if _, err := s.node.DatabaseAt(ctx, q.Database, q.Etag); err != nil {
			return answer, err
		}
	}
	switch rep := s.replicas.Find(q.Database, q.DatabaseID); {
	case rep == nil:
		return answer, &schedule.NotHeldError{Node: s.cluster.Tag()}
	case q.Ask == askStatus:
		if status, ok := rep.backups.Status(q.TaskID); ok {
			answer.Status = &status
		}
	case q.Ask == askStart && backupOperationKinds[q.Kind] != "":
		id, err := rep.backups.Start(ctx, q.TaskID, q.Etag, q.Kind)
		return backupResponse{OperationID: operation.ID(id)}, err
	case q.Ask != askDelay:
		return answer, errors.New("the question is unknown: upgrade all nodes")
	case !rep.backups.Delay(q.TaskID, q.Delay):
		return answer, &remoteError{Of: fault.Conflict, Text: "the backup task is not making a backup that could be delayed"}
	}
	return answer, nil
}

// handleOperationRequest returns the status of the requested operation, and cancels the operation
// if the request says so. It returns nil if the operation does not exist or does not belong to a
// backup.
func (s *Service) tellOperation(q backupRequest) *remoteOperation {
	status, err := s.operations.Status(q.Database, q.OperationID)
	if err != nil {
		return nil
	}
	if status.Kind == "" { // the operation is queued, or was canceled while it was queued
		status.Kind = backupOperationKinds[schedule.Full]
		if rep := s.replicas.Find(q.Database, q.DatabaseID); status.State == operation.InProgress && (rep == nil || !rep.backups.IsInLine(int64(q.OperationID))) {
			return nil
		}
	}
	if !slices.Contains(slices.Collect(maps.Values(backupOperationKinds)), status.Kind) {
		return nil
	}
	if q.Ask == askCancel {
		backupOperations{s, q.Database}.Cancel(int64(q.OperationID))
	}
	return &remoteOperation{Kind: status.Kind, State: status.State, Progress: status.Progress, Result: status.Result, Error: newRemoteError(status.Err)}
}
