package web

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/playground"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// StartOperation starts an operation on the request's database, and responds with its ID.
func (env *Env) StartOperation(r *Request, kind, description string, work operation.Work) error {
	if env.Playground != nil {
		work = withPlaygroundLimits(env.Playground, work)
	}
	span := trace.FromContext(r.HTTP.Context())
	traced := func(ctx context.Context, report func(any)) (any, error) {
		return work(trace.NewContext(ctx, span), report)
	}
	id, err := env.Server.Operations().Start(r.OperationSpec(kind, description), WithLoadThrottling(r.DB, traced))
	if err != nil {
		return err
	}
	env.WriteOperationStarted(r, id)
	return nil
}

// withPlaygroundLimits returns work with the time limit of p.
func withPlaygroundLimits(p *playground.Playground, work operation.Work) operation.Work {
	return func(ctx context.Context, report func(any)) (result any, err error) {
		err = p.Run(ctx, playground.RunOptions{}, func(ctx context.Context) (err error) {
			result, err = work(ctx, report)
			return err
		})
		return result, err
	}
}

// OperationScope returns the database whose operations r refers to, or "" for the server's
// operations.
func (r *Request) OperationScope() string {
	if r.DB == nil {
		return ""
	}
	return r.DB.Name()
}

// OperationSpec describes an operation that r starts.
func (r *Request) OperationSpec(kind, description string) operation.Spec {
	return operation.Spec{Database: r.OperationScope(), Kind: kind, Description: description, Permission: r.Route.Permission}
}

// CanSeeOperation reports whether the caller has the permission that is needed to start the
// operation s, and so may see and cancel it. If s names no permission, access.Operate is needed. It
// does not check which client started the operation, because a program may change its credentials
// while it waits. An empty s.Kind means that the ID is reserved but its operation has not started;
// such an ID is visible to all callers.
func (r *Request) CanSeeOperation(s operation.Status) bool {
	return s.Kind == "" || r.Caller.May(cmp.Or(s.Permission, access.Operate), s.Database)
}

// OperationID reads the parameter "id".
func (r *Request) OperationID() (operation.ID, error) {
	text := r.Params.Get("id")
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, &InvalidError{What: "parameter id", Value: text, Want: "an operation ID"}
	}
	return operation.ID(n), nil
}

// WriteOperationStarted responds to a request that has started an operation.
func (env *Env) WriteOperationStarted(r *Request, id operation.ID) {
	r.Status = http.StatusAccepted
	r.IntField(`{"OperationId":`, int64(id))
	r.Str(`,"OperationNodeTag":`)
	r.Quote(env.Server.NodeTag())
	r.Str(`}`)
}

// WithLoadThrottling returns a function that runs work, an operation that writes to db, inside
// database.DB.RunBulkLoad. The writes of the operation then slow down while the majority of the
// replicas lags, and the operation completes only when the write concern is satisfied.
func WithLoadThrottling[Progress, Result any](
	db *database.DB, work func(context.Context, func(Progress)) (Result, error),
) func(context.Context, func(Progress)) (Result, error) {
	return func(ctx context.Context, report func(Progress)) (result Result, err error) {
		err = db.RunBulkLoad(ctx, func(ctx context.Context) (err error) {
			result, err = work(ctx, report)
			return err
		})
		return result, err
	}
}

// RefuseOperation ends the operation that the client has reserved for r, if r has failed with err
// before it could start it. A client may wait for the operation without reading the response.
func (env *Env) RefuseOperation(r *Request, err error) {
	if r.DB == nil { // The caller may not be authorized.
		return
	}
	name := "operationId"
	if strings.HasSuffix(r.Route.Path, "/bulk_insert") {
		name = "id"
	}
	if id, parseErr := strconv.ParseInt(r.Params.Get(name), 10, 64); parseErr == nil {
		env.Server.Operations().Refuse(operation.ID(id), r.OperationSpec("Refused", r.Route.Name), err)
	}
}
