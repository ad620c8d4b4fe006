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
	"github.com/rookerydb/rookery/internal/server/noderpc"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/schedule"
)

// PeerService is the name of the node-to-node service through which the owner of a backup task
// reports its live status, and starts, delays or cancels backups. It takes a backupRequest and
// returns a backupResponse.
const PeerService = "backup task"

// Request types, which are the values of backupRequest.Ask.
const (
	requestStatus    = "Status"
	requestStart     = "Start"
	requestDelay     = "Delay"
	requestOperation = "Operation"
	requestCancel    = "Cancel"
	requestPins      = "Pins" // sent to every node; names no database
)

// backupRequest is a request to PeerService. The field names are sent between nodes. Ask is the
// request type, which determines the other fields that are used:
//   - requestStatus: TaskID.
//   - requestStart: TaskID, Kind, and Etag, the version of the task's definition that the sender
//     has seen.
//   - requestDelay: TaskID and Delay.
//   - requestOperation (get the status of an operation) and requestCancel: OperationID.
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

// remoteError is an error that occurred on another node. remoteError.Of is its fault.Kind.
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

// Start makes the owner of a task run a backup, a restore drill or a verification of the stored
// backup files now, according to kind. It returns the owner's tag and the ID of the operation
// there.
func (s *Service) Start(
	ctx context.Context, database string, ref taskconfig.Ref, kind schedule.Kind,
) (owner string, id operation.ID, err error) {
	d, b, err := s.findBackup(ctx, database, ref)
	if err != nil {
		return "", 0, err
	}
	if owner, err = s.taskOwner(d, b); err != nil {
		return "", 0, err
	}
	resp, err := s.sendRequest(ctx, owner, d, backupRequest{Ask: requestStart, TaskID: b.ID, Etag: b.Etag, Kind: kind})
	return owner, resp.OperationID, err
}

// taskOwner returns the tag of the node that runs a backup task. It returns a
// *state.BackupConflictError if the task is disabled or has no owner.
func (s *Service) taskOwner(d *state.Database, b state.Backup) (string, error) {
	t := d.Task(b.Task())
	switch owner := s.cluster.State().TaskOwner(d, t); {
	case t.Paused:
		return "", &state.BackupConflictError{Name: b.Name, Reason: "is disabled: enable it first"}
	case owner.Tag == "":
		return "", &state.BackupConflictError{Name: b.Name, Reason: "has no owner: " + owner.Why}
	default:
		return owner.Tag, nil
	}
}

// Delay cancels the running backup of a task and schedules it again after the delay. id is the ID
// of the task or of the backup's operation.
func (s *Service) Delay(ctx context.Context, database string, id uint64, delay time.Duration) error {
	status, err := s.Status(ctx, database)
	if err != nil {
		return err
	}
	for _, t := range status.Tasks {
		if r := t.Status.Running; t.ID == id || r != nil && uint64(r.OperationID) == id {
			owner, err := s.taskOwner(status.Record, t.Backup)
			if err == nil {
				_, err = s.sendRequest(ctx, owner, status.Record, backupRequest{Ask: requestDelay, TaskID: t.ID, Delay: delay})
			}
			return err
		}
	}
	return &state.BackupMissingError{ID: id}
}

// Operation looks for an operation of a database's backup tasks on the other nodes of its group,
// because clients may send their request to any node. If shouldCancel is true, it also cancels the
// operation. The error is an *operation.MissingError, or reports an unresponsive node that may have
// the operation.
func (s *Service) Operation(ctx context.Context, database string, id operation.ID, shouldCancel bool) (operation.Status, error) {
	var notFoundErr error = &operation.MissingError{ID: id}
	st := s.cluster.State()
	d, ok := st.Database(database)
	if !ok || st.ClusterVersion() < state.BackupsVersion {
		return operation.Status{}, notFoundErr
	}
	req := backupRequest{Ask: requestOperation, OperationID: id}
	if shouldCancel {
		req.Ask = requestCancel
	}
	owners := map[string]bool{}
	for _, b := range d.Backups {
		owners[st.TaskOwner(d, d.Task(b.Task())).Tag] = true
	}
	tags := append(
		slices.Sorted(maps.Keys(owners)),
		slices.DeleteFunc(slices.Clone(d.Topology.Members), func(tag string) bool { return owners[tag] })...,
	) // Try the other members after the owners, because a task may have moved.
	for _, tag := range tags {
		if node, ok := st.Node(tag); !ok || tag == s.cluster.Tag() || node.IsAway() {
			continue
		}
		callCtx, cancel := context.WithTimeout(ctx, noderpc.StatusTimeout)
		resp, err := s.sendRequest(callCtx, tag, d, req)
		cancel()
		if remote := resp.Operation; remote != nil {
			status := operation.Status{
				ID: id, Database: d.Name, Kind: remote.Kind, Permission: access.AdminDatabase,
				State: remote.State, Progress: remote.Progress, Result: remote.Result,
			}
			if remote.Error != nil {
				status.Err = remote.Error
			}
			return status, nil
		}
		if err != nil && owners[tag] {
			notFoundErr = err
		}
	}
	return operation.Status{}, notFoundErr
}

// sendRequest sends a request about the database d to the node with the given tag, which may be
// this node.
func (s *Service) sendRequest(ctx context.Context, tag string, d *state.Database, req backupRequest) (resp backupResponse, err error) {
	req.Database, req.DatabaseID = d.Name, d.ID
	if tag == s.cluster.Tag() {
		return s.handleRequest(ctx, req)
	}
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout+noderpc.StatusTimeout)
	defer cancel()
	err = noderpc.Call(ctx, s.cluster, noderpc.Endpoint{Tag: tag, Service: PeerService}, req, &resp)
	if err != nil {
		return backupResponse{}, &remoteError{
			Of: fault.Unavailable, Text: fmt.Sprintf("node %s owns the backup task and does not respond: %v", tag, err),
		}
	}
	if resp.Error != nil {
		return resp, resp.Error
	}
	return resp, nil
}

// ServePeer handles a connection to PeerService.
func (s *Service) ServePeer(ctx context.Context, conn *transport.Conn) {
	noderpc.Serve(conn, func(req backupRequest) (backupResponse, bool) {
		response, err := s.handleRequest(ctx, req)
		response.Error = newRemoteError(err)
		return response, true
	})
}

func (s *Service) handleRequest(ctx context.Context, req backupRequest) (resp backupResponse, err error) {
	if req.Ask == requestPins {
		ctx, cancel := context.WithTimeout(ctx, pinWaitMax)
		defer cancel()
		pins, err := s.pins.List(ctx)
		return backupResponse{Pins: pins, PinsPending: err != nil}, nil
	}
	if req.Ask == requestOperation || req.Ask == requestCancel {
		resp.Operation = s.handleOperationRequest(req)
		return resp, nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	// The database may have been created just before the task, so wait until this node has opened
	// it and has applied the Raft log up to req.Etag, the log index of the task's last change.
	if req.Ask == requestStart {
		if _, err := s.node.DatabaseAt(ctx, req.Database, req.Etag); err != nil {
			return resp, err
		}
	}
	switch local := s.replicas.Find(req.Database, req.DatabaseID); {
	case local == nil:
		return resp, schedule.NotStartedError(s.cluster.Tag())
	case req.Ask == requestStatus:
		if status, ok := local.backups.Status(req.TaskID); ok {
			resp.Status = &status
		}
	case req.Ask == requestStart && backupOperationKinds[req.Kind] != "":
		id, err := local.backups.Start(ctx, req.TaskID, req.Etag, req.Kind)
		return backupResponse{OperationID: operation.ID(id)}, err
	case req.Ask != requestDelay:
		return resp, errors.New("the request is unknown: upgrade all nodes")
	case !local.backups.Delay(req.TaskID, req.Delay):
		return resp, &remoteError{Of: fault.Conflict, Text: "the backup task has no running backup to delay"}
	}
	return resp, nil
}

// handleOperationRequest returns the status of the requested operation, and cancels the operation
// if the request type is requestCancel. It returns nil if the operation does not exist or does not
// belong to a backup.
func (s *Service) handleOperationRequest(req backupRequest) *remoteOperation {
	status, err := s.operations.Status(req.Database, req.OperationID)
	if err != nil {
		return nil
	}
	// An operation without a kind has only had its ID reserved. It counts as a backup if it is
	// queued here, or was canceled while it was queued.
	if status.Kind == "" {
		status.Kind = backupOperationKinds[schedule.Full]
		if local := s.replicas.Find(req.Database, req.DatabaseID); status.State == operation.InProgress &&
			(local == nil || !local.backups.IsPending(int64(req.OperationID))) {
			return nil
		}
	}
	if !slices.Contains(slices.Collect(maps.Values(backupOperationKinds)), status.Kind) {
		return nil
	}
	if req.Ask == requestCancel {
		backupOperations{s, req.Database}.Cancel(int64(req.OperationID))
	}
	return &remoteOperation{
		Kind: status.Kind, State: status.State, Progress: status.Progress, Result: status.Result, Error: newRemoteError(status.Err),
	}
}
