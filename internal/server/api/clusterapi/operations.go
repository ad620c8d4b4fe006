package clusterapi

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/operation"
)

// namedOperation returns the operation of the parameter id. One that the caller may not see is missing.
func (h *handler) namedOperation(r *web.Request) (operation.Status, error) {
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

// getNextOperationID gives out an id for work that the client will send with it.
func (h *handler) getNextOperationID(r *web.Request) error {
	r.IntField(`{"Id":`, int64(h.server.Operations().Reserve(r.OperationScope())))
	r.Str(`,"NodeTag":`)
	r.Quote(h.server.NodeTag())
	r.Str(`}`)
	return nil
}

// getOperationState tells how far an operation is, or how it ended.
func (h *handler) getOperationState(r *web.Request) error {
	s, err := h.namedOperation(r)
	if err != nil {
		s, err = h.backupOperation(r, err, false)
	}
	if err != nil {
		return err
	}
	return render.OperationState(h.env, r, s)
}

// getOperations lists the operations that run or ended lately, the oldest first.
func (h *handler) getOperations(r *web.Request) error {
	r.Str(`{"Results":[`)
	list := h.server.Operations().List(r.OperationScope())
	for i, s := range slices.DeleteFunc(list, func(s operation.Status) bool { return !r.CanSeeOperation(s) }) {
		if i > 0 {
			r.Str(`,`)
		}
		if err := h.operationEntry(r, s); err != nil {
			return err
		}
	}
	r.Str(`]}`)
	return nil
}

func (h *handler) operationEntry(r *web.Request, s operation.Status) error {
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

// killOperation asks an operation to end. Whether it did is told by its state.
func (h *handler) killOperation(r *web.Request) error {
	s, err := h.namedOperation(r)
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

// backupOperation is namedOperation for one that is missing on this node: the owner of a backup task may have it.
func (h *handler) backupOperation(r *web.Request, missing error, cancels bool) (operation.Status, error) {
	if r.DB == nil || !web.IsError[*operation.MissingError](missing) || !r.Caller.May(access.AdminDatabase, r.DBName) {
		return operation.Status{}, missing
	}
	id, _ := r.OperationID() // it was looked for
	return h.backups.Operation(r.HTTP.Context(), r.DBName, id, cancels)
}
