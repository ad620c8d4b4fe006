package clusterapi

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/operation"
)

// requestedOperation returns the operation that the id parameter selects. An operation that the
// caller may not see is reported as missing.
func (h *handler) requestedOperation(r *web.Request) (operation.Status, error) {
	id, err := r.OperationID()
	if err != nil {
		return operation.Status{}, err
	}
	s, err := h.server.Operations().Status(r.OperationScope(), id)
	if err == nil && !r.CanSeeOperation(s) {
		return operation.Status{}, &operation.MissingError{ID: id}
	}
	return s, err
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
	s, err := h.requestedOperation(r)
	if err != nil {
		s, err = h.backupOperation(r, err, false)
	}
	if err != nil {
		return err
	}
	return render.OperationState(h.env, r, s)
}

// getOperations lists running and recently finished operations, oldest first.
func (h *handler) getOperations(r *web.Request) error {
	r.Str(`{"Results":[`)
	list := h.server.Operations().List(r.OperationScope())
	for i, s := range slices.DeleteFunc(list, func(s operation.Status) bool { return !r.CanSeeOperation(s) }) {
		if i > 0 {
			r.Str(`,`)
		}
		if err := h.writeOperationEntry(r, s); err != nil {
			return err
		}
	}
	r.Str(`]}`)
	return nil
}

func (h *handler) writeOperationEntry(r *web.Request, s operation.Status) error {
	r.IntField(`{"Id":`, int64(s.ID))
	r.Str(`,"Kind":`)
	r.Quote(s.Kind)
	r.Str(`,"Description":`)
	r.Quote(s.Description)
	r.Str(`,"StartTime":`)
	r.Quote(s.StartedAt.UTC().Format(time.RFC3339Nano))
	r.Str(`,"EndTime":`)
	if s.EndedAt.IsZero() {
		r.Str(`null`)
	} else {
		r.Quote(s.EndedAt.UTC().Format(time.RFC3339Nano))
	}
	r.Str(`,"Killed":`)
	r.Bool(s.Cancelling || s.State == operation.Canceled)
	r.Str(`,"State":`)
	if err := render.OperationState(h.env, r, s); err != nil {
		return err
	}
	r.Str(`}`)
	return nil
}

// killOperation requests the cancellation of an operation. The operation's state shows whether it
// took effect.
func (h *handler) killOperation(r *web.Request) error {
	s, err := h.requestedOperation(r)
	if err == nil {
		err = h.server.Operations().Kill(r.OperationScope(), s.ID)
	} else {
		_, err = h.backupOperation(r, err, true)
	}
	if err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// remoteBackupOperation is the fallback for when requestedOperation fails with lookupErr. An
// operation that is missing on this node may be a backup on the node that owns the backup task. It
// therefore looks the operation up on that node, and cancels it if cancel is set. It returns
// lookupErr if lookupErr does not report a missing operation, or if the caller is not an
// administrator of the request's database.
func (h *handler) backupOperation(r *web.Request, lookupErr error, cancel bool) (operation.Status, error) {
	if r.DB == nil || !web.IsError[*operation.MissingError](lookupErr) || !r.Caller.May(access.AdminDatabase, r.DBName) {
		return operation.Status{}, lookupErr
	}
	id, _ := r.OperationID() // requestedOperation has already validated the ID
	return h.backups.Operation(r.HTTP.Context(), r.DBName, id, cancel)
}
