package render

import (
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/operation"
)

// OperationState appends the status, result and progress of an operation.
func OperationState(env *web.Env, r *web.Request, s operation.Status) error {
	form := operationFormOf(s.Kind)
	r.Str(`{"Status":`)
	r.Quote(stateName(r, s.State))
	r.Str(`,"Result":`)
	if s.State == operation.Faulted {
		writeOperationError(env, r, s.Err)
	} else if err := form.write(r, form.resultClass, s.Result, s.State); err != nil {
		return err
	}
	r.Str(`,"Progress":`)
	if err := form.write(r, form.progressClass, s.Progress, s.State); err != nil {
		return err
	}
	r.Str(`}`)
	return nil
}

// stateName returns the name of s as the requesting client spells it. RavenDB's clients of version
// 4.x expect "Canceled" to be spelled with a double l, and otherwise wait forever for the operation
// to end.
func stateName(r *web.Request, s operation.State) string {
	if s == operation.Canceled && r.Client().IsVersion4() {
		return "Cancelled"
	}
	return s.String()
}

// writeOperationError appends err as the result of a failed operation, with the exception type and
// the HTTP status that a request with this error would get. "$type" is the name of the class that
// RavenDB uses for such a result.
func writeOperationError(env *web.Env, r *web.Request, err error) {
	status := env.Dispatcher.StatusFor(err)
	message := err.Error()
	r.Str(`{"$type":"Raven.Client.Documents.Operations.OperationExceptionResult, Raven.Client","Type":`)
	r.Quote(status.Type)
	r.Str(`,"Message":`)
	r.Quote(message)
	r.Str(`,"Error":`)
	r.Quote(status.Type + ": " + message)
	r.IntField(`,"StatusCode":`, int64(status.Code))
	r.Str(`}`)
}
