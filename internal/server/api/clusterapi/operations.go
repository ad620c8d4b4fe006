package clusterapi

import (
	"slices"

	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// requestedOperation returns the operation that the id parameter selects. An operation that the
// caller may not see is reported as missing.
func (h *handler) requestedOperation(r *web.Request) (operation.Status, error) {
	id, err := r.OperationID()
	if err != nil {
		return operation.Status{}, err
	}
	status, err := h.server.Operations().Status(r.OperationScope(), id)
	if err == nil && !r.CanSeeOperation(status) {
		return operation.Status{}, &operation.MissingError{ID: id}
	}
	return status, err
}

// getNextOperationID reserves an operation ID, which the client sends with the request that starts
// the operation.
func (h *handler) getNextOperationID(r *web.Request) error {
	r.IntField(`{"Id":`, int64(h.server.Operations().Reserve(r.OperationScope())))
	r.Str(`,"NodeTag":`)
	r.Quote(h.server.NodeTag())
	r.Str(`}`)
	return nil
}

// getOperationState returns the progress or the outcome of an operation.
func (h *handler) getOperationState(r *web.Request) error {
	status, err := h.requestedOperation(r)
	if err != nil {
		status, err = h.remoteBackupOperation(r, err, false)
	}
	if err != nil {
		return err
	}
	return render.OperationState(h.env, r, status)
}

// getOperations lists running and recently finished operations, oldest first.
func (h *handler) getOperations(r *web.Request) error {
	r.Str(`{"Results":[`)
	list := h.server.Operations().List(r.OperationScope())
	for i, status := range slices.DeleteFunc(list, func(status operation.Status) bool { return !r.CanSeeOperation(status) }) {
		if i > 0 {
			r.Str(`,`)
		}
		if err := h.writeOperationEntry(r, status); err != nil {
			return err
		}
	}
	r.Str(`]}`)
	return nil
}

// writeOperationEntry appends one element of the list of operations. Its property Killed is true as
// soon as a cancellation has been requested, even if the operation is still running.
func (h *handler) writeOperationEntry(r *web.Request, status operation.Status) error {
	r.IntField(`{"Id":`, int64(status.ID))
	r.Str(`,"Kind":`)
	r.Quote(status.Kind)
	r.Str(`,"Description":`)
	r.Quote(status.Description)
	r.TimeField(`,"StartTime":`, status.StartedAt)
	r.TimeField(`,"EndTime":`, status.EndedAt)
	r.Str(`,"Killed":`)
	r.Bool(status.Cancelling || status.State == operation.Canceled)
	r.Str(`,"State":`)
	if err := render.OperationState(h.env, r, status); err != nil {
		return err
	}
	r.Str(`}`)
	return nil
}

// killOperation requests the cancellation of an operation. The operation's state shows whether it
// took effect.
func (h *handler) killOperation(r *web.Request) error {
	status, err := h.requestedOperation(r)
	if err == nil {
		err = h.server.Operations().Kill(r.OperationScope(), status.ID)
	} else {
		_, err = h.remoteBackupOperation(r, err, true)
	}
	if err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// remoteBackupOperation is the fallback for when requestedOperation fails with lookupErr. An
// operation missing here may be a backup running on its task's owner node. remoteBackupOperation
// therefore looks the operation up on the owner, and cancels it if cancel is set. It returns
// lookupErr if lookupErr does not report a missing operation, or if the caller is not an
// administrator of the request's database.
func (h *handler) remoteBackupOperation(r *web.Request, lookupErr error, cancel bool) (operation.Status, error) {
	if r.DB == nil || !web.IsError[*operation.MissingError](lookupErr) || !r.Caller.May(access.AdminDatabase, r.DBName) {
		return operation.Status{}, lookupErr
	}
	id, _ := r.OperationID() // requestedOperation has already validated the ID
	return h.backups.Operation(r.HTTP.Context(), r.DBName, id, cancel)
}
