package api

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/running"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/server/admission"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/server/api/docapi"
	"github.com/rookerydb/rookery/internal/server/api/taskapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/console"
	"github.com/rookerydb/rookery/internal/server/dbrecord"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/playground"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/throttle"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/etl/embeddings"
	"github.com/rookerydb/rookery/internal/tasks/executor"
	"github.com/rookerydb/rookery/internal/tasks/expiry"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// exceptionPrefix starts the exception type names in error responses. The official RavenDB clients
// choose their exception class by the last segment of a name with this prefix. The names therefore
// follow RavenDB's, in which Voron is the storage engine.
const exceptionPrefix = "Raven.Client.Exceptions."

// statusByKind maps the kind of an error to its default HTTP status and exception type. statusFor
// refines the default; handlers never choose the status of an error.
//
// Clients treat 408, 502, 503 and 504 as a sign that the node is down, and fail over to the next
// node. Therefore 503 is used only for requests that another node could serve, and the other three
// are never used. Clients treat 404 as "does not exist", never as a failure.
var statusByKind = map[fault.Kind]web.ErrorStatus{
	fault.Internal:        {Code: http.StatusInternalServerError, Type: exceptionPrefix + "RavenException"},
	fault.Invalid:         {Code: http.StatusBadRequest, Type: exceptionPrefix + "BadRequestException"},
	fault.Unauthenticated: {Code: http.StatusForbidden, Type: exceptionPrefix + "Security.AuthenticationException"},
	fault.Forbidden:       {Code: http.StatusForbidden, Type: exceptionPrefix + "Security.AuthorizationException"},
	fault.NotFound:        {Code: http.StatusNotFound, Type: exceptionPrefix + "RavenException"},
	fault.Conflict:        {Code: http.StatusConflict, Type: exceptionPrefix + "ConcurrencyException"},
	fault.TooLarge:        {Code: http.StatusRequestEntityTooLarge, Type: exceptionPrefix + "BadRequestException"},
	fault.Timeout:         {Code: http.StatusInternalServerError, Type: exceptionPrefix + "RavenTimeoutException"},
	fault.Unavailable:     {Code: http.StatusServiceUnavailable, Type: exceptionPrefix + "Database.DatabaseLoadFailureException"},
	fault.Corrupt:         {Code: http.StatusInternalServerError, Type: exceptionPrefix + "VoronUnrecoverableErrorException"},
}

// statusFor returns the HTTP status and exception type for err. It uses the error's Go type if
// clients have an exception class for that type, and otherwise the error's kind.
//
// For an error that does not concern subscriptions, subscriptionStatusFor returns the default from
// statusByKind. A case that sets only Type or only Code keeps the other half of that default.
func statusFor(err error) web.ErrorStatus {
	status, isSubscriptionError := subscriptionStatusFor(err)
	switch {
	case isSubscriptionError:
	case web.IsError[*state.DatabaseMissingError](err):
		status = web.ErrorStatus{Code: http.StatusServiceUnavailable, Type: exceptionPrefix + "Database.DatabaseDoesNotExistException"}
	case web.IsError[*replica.NotHostedError](err): // 410 makes clients look for the nodes that host the database.
		status = web.ErrorStatus{Code: http.StatusGone, Type: exceptionPrefix + "Database.DatabaseNotRelevantException"}
	case web.IsError[*raft.NoLeaderError](err):
		status.Type = exceptionPrefix + "Cluster.NoLeaderException"
	case cluster.IsUnsafeChange(err):
		status.Type = exceptionPrefix + "Cluster.UnsafeMembershipChangeException"
	case web.IsError[*state.UnsafeSwitchError](err):
		status.Type = exceptionPrefix + "Cluster.UnsafeConsistencyChangeException"
	case web.IsError[*cluster.ExcludedError](err):
		status.Type = exceptionPrefix + "Cluster.NodeIsPassiveException"
	case web.IsError[*replica.DisabledError](err):
		status = web.ErrorStatus{Code: http.StatusServiceUnavailable, Type: exceptionPrefix + "Database.DatabaseDisabledException"}
	case storage.IsDiskFull(err):
		status = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptionPrefix + "DiskFullException"}
	case web.IsError[*storage.FailedError](err):
		status = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptionPrefix + "VoronUnrecoverableErrorException"}
	case docapi.IsUniqueViolation(err):
		status.Type = exceptionPrefix + "Documents.UniqueConstraintViolationException"
	case web.IsError[*docstore.InConflictError](err):
		status.Type = exceptionPrefix + "Documents.DocumentConflictException"
	case web.IsError[*docstore.MissingDocumentError](err):
		status = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptionPrefix + "Documents.DocumentDoesNotExistException"}
	case web.IsError[*attachment.MissingError](err):
		status = web.ErrorStatus{
			Code: http.StatusInternalServerError, Type: exceptionPrefix + "Documents.Attachments.AttachmentDoesNotExistException",
		}
	case web.IsError[*counter.OverflowError](err):
		status.Type = exceptionPrefix + "Documents.Counters.CounterOverflowException"
	case web.IsError[*docpolicy.Error](err), web.IsError[*timeseries.InvalidError](err), web.IsError[*expiry.InvalidError](err):
		status.Type = "System.InvalidOperationException"
	case web.IsError[*validation.Error](err):
		status.Type = exceptionPrefix + "SchemaValidation.SchemaValidationException"
	case web.IsError[*docstore.CollectionMismatchError](err):
		status.Type = exceptionPrefix + "Documents.DocumentCollectionMismatchException"
	case web.IsError[*jsondoc.SyntaxError](err):
		status.Type = exceptionPrefix + "Documents.DocumentParseException"
	case web.IsError[*query.SorterCodeError](err):
		status = web.ErrorStatus{
			Code: http.StatusInternalServerError, Type: exceptionPrefix + "Documents.Compilation.SorterCompilationException",
		}
	case web.IsError[*index.AnalyzerError](err):
		status = web.ErrorStatus{
			Code: http.StatusInternalServerError, Type: exceptionPrefix + "Documents.Compilation.AnalyzerCompilationException",
		}
	case isScriptError(err):
		status = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptionPrefix + "Documents.Patching.JavaScriptException"}
	case web.IsError[*rql.SyntaxError](err),
		web.IsError[*query.ParameterError](err),
		web.IsError[*query.InvalidError](err),
		web.IsError[*query.MissingFieldError](err),
		web.IsError[*executor.HintError](err),
		web.IsError[*inverted.QueryError](err):
		status.Type = exceptionPrefix + "InvalidQueryException"
	case web.IsError[*query.UnknownSorterError](err):
		status = web.ErrorStatus{
			Code: http.StatusInternalServerError, Type: exceptionPrefix + "Documents.Sorters.SorterDoesNotExistException",
		}
	case web.IsError[*dbdef.CompileError](err), web.IsError[*index.DefinitionError](err):
		status.Type = exceptionPrefix + "Documents.Compilation.IndexCompilationException"
	case web.IsError[*index.MissingError](err), web.IsError[*dbdef.MissingIndexError](err):
		status.Type = exceptionPrefix + "Documents.Indexes.IndexDoesNotExistException"
	case web.IsError[*index.TooManyFailuresError](err), web.IsError[*index.FaultyError](err), web.IsError[*index.RemovedError](err):
		// Not 503, which would make clients treat the node as down.
		status = web.ErrorStatus{Code: http.StatusInternalServerError, Type: exceptionPrefix + "Documents.Indexes.IndexInvalidException"}
	case web.IsError[*web.UnsupportedError](err), web.IsError[*web.MissingFeatureError](err), web.IsError[*dbrecord.UnsupportedError](err):
		status = web.ErrorStatus{Code: http.StatusNotImplemented, Type: exceptionPrefix + "NotSupportedException"}
	case web.IsError[*values.CompareExchangeKeyTooLongError](err):
		status.Type = exceptionPrefix + "CompareExchangeKeyTooBigException"
	case web.IsError[*database.LeaseEndedError](err), web.IsError[*index.PointInTimeError](err):
		// Not 404, which means that the document does not exist.
		status = web.ErrorStatus{Code: http.StatusPreconditionFailed, Type: exceptionPrefix + "SnapshotOverException"}
	case web.IsError[*running.KilledError](err):
		status.Type = exceptionPrefix + "RavenException" // not a timeout, which clients may retry
	case web.IsError[*database.TooManyLeasesError](err),
		web.IsError[*admission.OverloadError](err),
		web.IsError[*operation.BusyError](err),
		web.IsError[*embeddings.RateLimitError](err),
		memory.IsBusy(err),
		web.IsError[*playground.BusyError](err):
		// Not 503, which would make clients treat the node as down.
		status = web.ErrorStatus{Code: http.StatusTooManyRequests, Type: exceptionPrefix + "RavenException"}
	case web.IsError[*throttle.BusyError](err):
		status.Code = http.StatusTooManyRequests
	case web.IsError[*values.TransactionConflictError](err), web.IsError[*clustertx.StaleDocumentError](err):
		status.Type = exceptionPrefix + "ClusterTransactionConcurrencyException"
	case web.IsError[*docapi.IncompleteIDError](err), web.IsError[*values.GuardWriteError](err), web.IsError[*docstore.MissingRevisionSourceError](err):
		status.Type = exceptionPrefix + "RavenException"
	case errors.Is(err, context.Canceled) && web.IsError[*docapi.BulkInsertError](err):
		status = web.ErrorStatus{
			Code: http.StatusInternalServerError, Type: exceptionPrefix + "Documents.BulkInsert.BulkInsertAbortedException",
		}
	case web.IsError[*routeError](err):
		status.Type = exceptionPrefix + "Routing.RouteNotFoundException"
	case web.IsError[*database.BehindError](err), web.IsError[*database.UnsafeRetryError](err):
		// The node is healthy, but another replica may be more up to date.
		status = web.ErrorStatus{Code: http.StatusTooEarly, Type: exceptionPrefix + "ReplicaBehindException"}
	case web.IsError[*docapi.RangeError](err):
		status.Code = http.StatusRequestedRangeNotSatisfiable
	}
	return status
}

// officialClientStatus returns the status with which the official clients raise err as the
// exception that its body describes. code is the status for all other callers.
//
// These clients never read the body of a 404: a command with a result fails with "Response is
// invalid", and a command without one appears to succeed. They take a 503 for a failed node, which
// is wrong if the cluster has rejected a command because it names an unknown database.
func officialClientStatus(rt *web.Route, code int, err error) int {
	switch {
	case code == http.StatusNotFound && !notFoundIsResult(rt),
		web.IsError[*state.DatabaseMissingError](err) && strings.HasPrefix(rt.Path, "/admin/databases/"):
		return http.StatusBadRequest
	}
	return code
}

// notFoundIsResult reports whether the official clients handle a 404 from rt correctly: as the
// result of a lookup, or as the deletion of something that is already gone.
func notFoundIsResult(rt *web.Route) bool {
	switch rt.Method + " " + strings.TrimPrefix(rt.Path, "/databases/{db}") {
	case "POST /docs", "PATCH /docs", "POST /attachments", "POST /queries", "POST /streams/queries":
		return true
	case "DELETE /queries", "DELETE /admin/databases", "DELETE /admin/cluster/node", "DELETE /admin/tasks",
		"DELETE /admin/connection-strings", "DELETE /admin/timeseries/policy", "DELETE /admin/revisions":
		return false
	}
	return rt.Method == http.MethodGet || rt.Method == http.MethodHead || rt.Method == http.MethodDelete
}

// isScriptError reports whether a script itself caused err: it failed to parse, threw an exception,
// exceeded a limit or returned an invalid result. If the database rejected an operation of the
// script, the result is false, so that the error is reported as it would be without a script.
func isScriptError(err error) bool {
	if thrown, ok := errors.AsType[*script.ScriptError](err); ok {
		return thrown.Cause == nil || web.IsError[*script.UnavailableFunctionError](thrown.Cause) ||
			web.IsError[*patch.ArgumentError](thrown.Cause)
	}
	return web.IsError[*script.ParseError](err) || web.IsError[*script.LimitError](err) || web.IsError[*script.ResultError](err)
}

// writeError replaces the buffered response with the error response for err. It also logs internal
// errors and corruption, with the stack trace if err came from a panic.
func (h *Handler) writeError(r *web.Request, err error) {
	status := statusFor(err)
	status.Code = h.failoverStatus(r, status.Code, err)
	if r.Route != nil && r.FromOfficialClient() {
		status.Code = officialClientStatus(r.Route, status.Code, err)
	}
	header := r.ExtraHeaders
	r.Reset()
	r.ExtraHeaders = header[:0]
	r.Status = status.Code
	if r.DBName != "" {
		h.addRefreshHeaders(r)
	}
	message := err.Error()
	if len(message) > messageBytesMax {
		message = strings.ToValidUTF8(message[:messageBytesMax], "") + "…"
	}
	if kind := fault.Of(err); kind == fault.Internal || kind == fault.Corrupt {
		log := h.errorLogger(r)
		if stack := panicStack(err); stack != "" {
			log = log.With("stack", stack)
		}
		log.ErrorContext(r.HTTP.Context(), "request failed", "method", r.Method, "url", r.Path, "err", err)
	}
	if missing, ok := errors.AsType[*state.DatabaseMissingError](err); ok && r.Status == http.StatusServiceUnavailable {
		r.SetHeader("Database-Missing", strings.Map(web.SanitizeHeaderRune, missing.Name))
	}
	if web.IsError[*replica.CompactingError](err) || web.IsError[*state.RestoringError](err) {
		r.SetHeader("Retry-After", retryAfterSeconds)
	}
	if r.Status == http.StatusTooManyRequests {
		r.SetHeader("Retry-After", "1")
	}
	if redirect, ok := errors.AsType[*taskapi.RedirectError](err); ok {
		r.SetHeader("Location", redirect.Location)
	}
	if routeErr, ok := errors.AsType[*routeError](err); ok && routeErr.allowed != "" {
		r.Status = http.StatusMethodNotAllowed
		r.SetHeader("Allow", routeErr.allowed)
	}
	appendError(r, status.Type, message, err)
}

// panicStack returns the stack trace of a recovered panic, or "" for any other error.
func panicStack(err error) string {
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
	if redirect, ok := errors.AsType[*taskapi.RedirectError](err); ok {
		url = redirect.Location
	}
	// "type" must precede "Type". Go's encoding/json ignores case and keeps the last match.
	r.Str(`{"type":"about:blank","Url":`)
	r.Quote(url)
	r.Str(`,"Type":`)
	r.Quote(typ)
	r.Str(`,"Message":`)
	r.Quote(message)
	r.Str(`,"Error":`)
	r.Quote(typ + ": " + message)
	if failed, ok := errors.AsType[*console.RunError](err); ok && len(failed.Output) > 0 {
		r.Str(`,"Output":`)
		r.Raw(state.MustMarshal(failed.Output))
	}
	if conflict, ok := errors.AsType[*docstore.ConflictError](err); ok {
		r.Str(`,"Id":`)
		r.Quote(conflict.ID)
		r.Str(`,"ExpectedChangeVector":`)
		r.Quote(conflict.Expected)
		r.Str(`,"ActualChangeVector":`)
		r.Quote(conflict.Actual)
	}
	if conflict, ok := errors.AsType[*docstore.InConflictError](err); ok {
		r.Str(`,"DocId":`)
		r.Quote(conflict.ID)
		r.IntField(`,"LargestEtag":`, conflict.LargestEtag)
	}
	if changed, ok := errors.AsType[*database.ReadSetChangedError](err); ok {
		docapi.WriteReadSetConflict(r, changed)
	}
	if refused, ok := errors.AsType[*executor.HintError](err); ok {
		r.Str(`,"Hints":`)
		r.Raw(state.MustMarshal(refused.Hints))
	}
	docapi.WriteConcurrencyViolations(r, err)
	docapi.WriteUniqueViolation(r, err)
	docapi.WriteSchemaViolations(r, err)
	if stopped, ok := errors.AsType[*transfer.StoppedError](err); ok {
		r.Str(`,"Import":`)
		if r.JSON(stopped.Report) != nil {
			r.Str(`null`)
		}
	}
	if id := trace.IDFromContext(r.HTTP.Context()); id != "" {
		r.Str(`,"TraceId":`)
		r.Quote(id)
	}
	r.Str(`,"title":`)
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
// because clients log their errors. On public routes, such as login, any quoted text is redacted.
// On administrative routes, the text is redacted if it contains a word such as "password". To
// detect that, the text is passed to config.Redact as if it were the name of a setting.
func maskSecrets(r *web.Request, err error) {
	invalid, ok := errors.AsType[*web.InvalidError](err)
	if !ok || invalid.JSON == "" || r.Route == nil {
		return
	}
	if r.Route.Permission == access.Anyone ||
		r.Route.Permission >= access.AdminDatabase && config.Redact(invalid.JSON, invalid.JSON) != invalid.JSON {
		invalid.JSON = redact.Mask
	}
}

// errorLogger returns the logger for the errors of r, which may quote documents.
func (h *Handler) errorLogger(r *web.Request) *slog.Logger {
	if r.DBName == "" {
		return h.log
	}
	return withhold.ForName(h.env.Server.Cluster().State(), r.DBName).Logger(h.log)
}
