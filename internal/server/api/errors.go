package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/hidden"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/running"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/server/api/docapi"
	"github.com/rookerydb/rookery/internal/server/api/taskapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/dbrecord"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/throttle"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/executor"
	"github.com/rookerydb/rookery/internal/tasks/expiry"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// exceptionPrefix starts the exception type names in error responses. Official clients choose their
// exception class by the last segment of a name with this prefix.
const exceptions = "Raven.Client.Exceptions."

// statusByKind maps the kind of an error to its default HTTP status and exception type. statusFor
// refines the default; handlers never choose the status of an error.
//
// Clients treat 408, 502, 503 and 504 as a sign that the node is down, and fail over to the next
// node. Therefore 503 is used only for requests that another node could serve, and the other three
// are never used. Clients treat 404 as "does not exist", never as a failure.
var statuses = map[fault.Kind]web.ErrorStatus{
	fault.Internal:        {Code: http.StatusInternalServerError, Type: exceptions + "RavenException"},
	fault.Invalid:         {Code: http.StatusBadRequest, Type: exceptions + "BadRequestException"},
	fault.Unauthenticated: {Code: http.StatusForbidden, Type: exceptions + "Security.AuthenticationException"},
	fault.Forbidden:       {Code: http.StatusForbidden, Type: exceptions + "Security.AuthorizationException"},
	fault.NotFound:        {Code: http.StatusNotFound, Type: exceptions + "RavenException"},
	fault.Conflict:        {Code: http.StatusConflict, Type: exceptions + "ConcurrencyException"},
	fault.TooLarge:        {Code: http.StatusRequestEntityTooLarge, Type: exceptions + "BadRequestException"},
	fault.Timeout:         {Code: http.StatusInternalServerError, Type: exceptions + "RavenTimeoutException"},
	fault.Unavailable:     {Code: http.StatusServiceUnavailable, Type: exceptions + "Database.DatabaseLoadFailureException"},
	fault.Corrupt:         {Code: http.StatusInternalServerError, Type: exceptions + "VoronUnrecoverableErrorException"},
}

// statusFor returns the HTTP status and exception type for err. It goes by the error's type if
// clients have an exception class for it, and otherwise by its kind.
func statusFor(err error) web.ErrorStatus {
	a, ofSubscription := subscriptionStatusFor(err)
	switch {
	case ofSubscription:
	case web.IsError[*state.DatabaseMissingError](err):
		a = web.ErrorStatus{Code: http.StatusServiceUnavailable, Type: exceptions + "Database.DatabaseDoesNotExistException"}
	case web.IsError[*replica.ElsewhereError](err): // 410 makes clients look for the nodes that host the database.
		a = web.ErrorStatus{Code: http.StatusGone, Type: exceptions + "Database.DatabaseNotRelevantException"}
	case web.IsError[*raft.NoLeaderError](err):
		a.Type = exceptions + "Cluster.NoLeaderException"
	case cluster.IsUnsafeChange(err):
		a.Type = exceptions + "Cluster.UnsafeMembershipChangeException"
	case web.IsError[*cluster.ExcludedError](err):
		a.Type = exceptions + "Cluster.NodeIsPassiveException"
	case web.IsError[*replica.DisabledError](err):
		a = web.ErrorStatus{Code: http.StatusServiceUnavailable, Type: exceptions + "Database.DatabaseDisabledException"}
	case storage.IsDiskFull(err):
		a = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptions + "DiskFullException"}
	case web.IsError[*storage.FailedError](err):
		a = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptions + "VoronUnrecoverableErrorException"}
	case web.IsError[*docstore.InConflictError](err):
		a.Type = exceptions + "Documents.DocumentConflictException"
	case web.IsError[*docstore.MissingDocumentError](err):
		a = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptions + "Documents.DocumentDoesNotExistException"}
	case web.IsError[*attachment.MissingError](err):
		a = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptions + "Documents.Attachments.AttachmentDoesNotExistException"}
	case web.IsError[*counter.OverflowError](err):
		a.Type = exceptions + "Documents.Counters.CounterOverflowException"
	case web.IsError[*docstore.PolicyError](err), web.IsError[*timeseries.InvalidError](err), web.IsError[*expiry.InvalidError](err):
		a.Type = "System.InvalidOperationException"
	case web.IsError[*docstore.CollectionMismatchError](err):
		a.Type = exceptions + "Documents.DocumentCollectionMismatchException"
	case web.IsError[*jsondoc.SyntaxError](err):
		a.Type = exceptions + "Documents.DocumentParseException"
	case web.IsError[*query.SorterCodeError](err):
		a = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptions + "Documents.Compilation.SorterCompilationException"}
	case web.IsError[*index.AnalyzerError](err):
		a = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptions + "Documents.Compilation.AnalyzerCompilationException"}
	case isOfScript(err):
		a = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptions + "Documents.Patching.JavaScriptException"}
	case web.IsError[*rql.SyntaxError](err), web.IsError[*query.ParameterError](err), web.IsError[*query.InvalidError](err), web.IsError[*query.MissingFieldError](err), web.IsError[*inverted.QueryError](err):
		a.Type = exceptions + "InvalidQueryException"
	case web.IsError[*query.SorterError](err):
		a = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptions + "Documents.Sorters.SorterDoesNotExistException"}
	case web.IsError[*dbdef.CompileError](err), web.IsError[*index.DefinitionError](err):
		a.Type = exceptions + "Documents.Compilation.IndexCompilationException"
	case web.IsError[*index.MissingError](err), web.IsError[*dbdef.MissingIndexError](err):
		a.Type = exceptions + "Documents.Indexes.IndexDoesNotExistException"
	case web.IsError[*index.FailingError](err), web.IsError[*index.FaultyError](err), web.IsError[*index.RemovedError](err):
		// Not 503, which would make clients treat the node as down.
		a = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptions + "Documents.Indexes.IndexInvalidException"}
	case web.IsError[*web.UnsupportedError](err), web.IsError[*web.MissingFeatureError](err), web.IsError[*dbrecord.UnsupportedError](err):
		a = web.ErrorStatus{Code: http.StatusNotImplemented, Type: exceptions + "NotSupportedException"}
	case web.IsError[*values.CompareExchangeKeyTooLongError](err):
		a.Type = exceptions + "CompareExchangeKeyTooBigException"
	case web.IsError[*database.LeaseOverError](err), web.IsError[*index.PastError](err):
		// Not 404, which means that the document does not exist.
		a = web.ErrorStatus{Code: http.StatusPreconditionFailed, Type: exceptions + "SnapshotOverException"}
	case web.IsError[*running.KilledError](err):
		a.Type = exceptions + "RavenException" // not a timeout, which clients may retry
	case web.IsError[*database.LeasesError](err), web.IsError[*web.BodyMemoryError](err), web.IsError[*operation.BusyError](err), web.IsError[*executor.OthersFoundError](err):
		// Not 503, which would make clients treat the node as down.
		a = web.ErrorStatus{Code: http.StatusTooManyRequests, Type: exceptions + "RavenException"}
	case web.IsError[*throttle.BusyError](err):
		a.Code = http.StatusTooManyRequests
	case web.IsError[*values.TransactionConflictError](err), web.IsError[*clustertx.StaleDocumentError](err):
		a.Type = exceptions + "ClusterTransactionConcurrencyException"
	case web.IsError[*docapi.IncompleteIDError](err), web.IsError[*values.GuardWriteError](err), web.IsError[*docstore.UnsavedError](err):
		a.Type = exceptions + "RavenException"
	case errors.Is(err, context.Canceled) && web.IsError[*docapi.BulkInsertError](err):
		a = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptions + "Documents.BulkInsert.BulkInsertAbortedException"}
	case web.IsError[*routeError](err):
		a.Type = exceptions + "Routing.RouteNotFoundException"
	case web.IsError[*database.BehindError](err), web.IsError[*database.UnsafeRetryError](err):
		// The node is healthy, but another replica may be more up to date.
		a = web.ErrorStatus{Code: http.StatusTooEarly, Type: exceptions + "ReplicaBehindException"}
	case web.IsError[*docapi.RangeError](err):
		a.Code = http.StatusRequestedRangeNotSatisfiable
	}
	return a
}

// isScriptError reports whether a script itself caused err: it failed to parse, threw an exception,
// exceeded a limit or returned an invalid result. If the database rejected an operation of the
// script, the result is false, so that the error is reported as it would be without a script.
func isOfScript(err error) bool {
	if thrown, ok := errors.AsType[*script.ScriptError](err); ok {
		return thrown.Cause == nil || web.IsError[*script.NotOfferedError](thrown.Cause) || web.IsError[*patch.ArgumentError](thrown.Cause)
	}
	return web.IsError[*script.ParseError](err) || web.IsError[*script.LimitError](err) || web.IsError[*script.ResultError](err)
}

// fail replaces the buffered response with the error response for err. It also logs internal errors
// and corruption, with the stack trace if err came from a panic.
func (h *Handler) fail(r *web.Request, err error) {
	a := statusFor(err)
	header := r.Response.ExtraHeaders
	r.Reset()
	r.Response.ExtraHeaders = header[:0]
	r.Status = a.Code
	if r.DBName != "" {
		h.addRefreshHeaders(r)
	}
	message := err.Error()
	if kind := fault.Of(err); kind == fault.Internal || kind == fault.Corrupt {
		log := h.log
		if stack := stackOf(err); stack != "" {
			log = log.With("stack", stack)
		}
		log.Error("request failed", "method", r.Method, "url", r.Path, "err", err)
	}
	if missing, ok := errors.AsType[*state.DatabaseMissingError](err); ok {
		r.SetHeader("Database-Missing", strings.Map(web.SanitizeHeaderRune, missing.Name))
	}
	if web.IsError[*replica.CompactingError](err) || web.IsError[*state.RestoringError](err) {
		r.SetHeader("Retry-After", retryAfterSeconds)
	}
	if moved, ok := errors.AsType[*taskapi.RedirectError](err); ok {
		r.SetHeader("Location", moved.Location)
	}
	if wrong, ok := errors.AsType[*routeError](err); ok && wrong.allowed != "" {
		r.Status = http.StatusMethodNotAllowed
		r.SetHeader("Allow", wrong.allowed)
	}
	appendError(r, a.Type, message, err)
}

// panicStack returns the stack trace of a recovered panic, or "" for any other error.
func stackOf(err error) string {
	if p, ok := errors.AsType[*web.PanicError](err); ok {
		return string(p.Stack)
	}
	if p, ok := errors.AsType[*database.PanicError](err); ok {
		return string(p.Stack)
	}
	return ""
}

// appendError writes the error body: the four properties that clients read (Url, Type, Message and
// Error), details for some error types, and the properties of RFC 9457.
func appendError(r *web.Request, typ, message string, err error) {
	url := r.Path
	if r.RawQuery != "" {
		url += "?" + r.RawQuery
	}
	if moved, ok := errors.AsType[*taskapi.RedirectError](err); ok {
		url = moved.Location
	}
	r.Str(`{"Url":`)
	r.Quote(url)
	r.Str(`,"Type":`)
	r.Quote(typ)
	r.Str(`,"Message":`)
	r.Quote(message)
	r.Str(`,"Error":`)
	r.Quote(typ + ": " + message)
	if c, ok := errors.AsType[*docstore.ConflictError](err); ok {
		r.Str(`,"Id":`)
		r.Quote(c.ID)
		r.Str(`,"ExpectedChangeVector":`)
		r.Quote(c.Expected)
		r.Str(`,"ActualChangeVector":`)
		r.Quote(c.Actual)
	}
	if c, ok := errors.AsType[*docstore.InConflictError](err); ok {
		r.Str(`,"DocId":`)
		r.Quote(c.ID)
		r.IntField(`,"LargestEtag":`, c.LargestEtag)
	}
	if m, ok := errors.AsType[*database.MovedError](err); ok {
		docapi.WriteMoved(r, m)
	}
	if s, ok := errors.AsType[*transfer.StoppedError](err); ok {
		r.Str(`,"Import":`)
		if r.JSON(s.Report) != nil {
			r.Str(`null`)
		}
	}
	r.Str(`,"type":"about:blank","title":`)
	r.Quote(http.StatusText(r.Status))
	r.Str(`,"status":`)
	r.Int(int64(r.Status))
	r.Str(`,"detail":`)
	r.Quote(message)
	r.Str(`}`)
}

// routeError reports a method and path that no route matches.
type routeError struct {
	method, path string
	allowed      string // comma-separated methods that the path supports; empty if the path is unknown
}

// Kind returns Invalid rather than NotFound, because clients treat 404 as an empty result and not
// as a failure.
func (e *routeError) Kind() fault.Kind { return fault.Invalid }

func (e *routeError) Error() string {
	if e.allowed != "" {
		return fmt.Sprintf("RouteNotFoundException: %s is not supported on %s: use %s", e.method, e.path, e.allowed)
	}
	return fmt.Sprintf("RouteNotFoundException: no route for %s %s; GET /debug/routes lists all routes", e.method, e.path)
}

// maskSecrets redacts the part of the request body that err quotes if it may contain a secret,
// because clients log their errors. That is always the case on public routes, such as login, and on
// administrative routes if the text mentions a secret.
func maskSecrets(r *web.Request, err error) {
	invalid, ok := errors.AsType[*web.InvalidError](err)
	if !ok || invalid.JSON == "" || r.Route == nil {
		return
	}
	if r.Route.Permission == access.Anyone || r.Route.Permission >= access.AdminDatabase && config.Shown(invalid.JSON, invalid.JSON) != invalid.JSON {
		invalid.JSON = hidden.Mask
	}
}
