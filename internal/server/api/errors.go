package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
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
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/dbrecord"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/throttle"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/executor"
	"github.com/rookerydb/rookery/internal/tasks/expiry"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// Official clients choose their exception by the last segment of a type name with this prefix.
const exceptions = "Raven.Client.Exceptions."

// answer is how an error looks from outside.
type answer struct {
	status int
	typ    string
}

// statuses turns the kind of an error into its answer. No other place chooses a status for an error.
//
// 408, 502 and 504 are not used and 503 only for what another node could serve: a client takes them as a sign that the
// node is down and sends the request to the next one. 404 means to a client "no such thing", never "failed".
var statuses = map[fault.Kind]answer{
	fault.Internal:        {http.StatusInternalServerError, exceptions + "RavenException"},
	fault.Invalid:         {http.StatusBadRequest, exceptions + "BadRequestException"},
	fault.Unauthenticated: {http.StatusForbidden, exceptions + "Security.AuthenticationException"},
	fault.Forbidden:       {http.StatusForbidden, exceptions + "Security.AuthorizationException"},
	fault.NotFound:        {http.StatusNotFound, exceptions + "RavenException"},
	fault.Conflict:        {http.StatusConflict, exceptions + "ConcurrencyException"},
	fault.TooLarge:        {http.StatusRequestEntityTooLarge, exceptions + "BadRequestException"},
	fault.Timeout:         {http.StatusInternalServerError, exceptions + "RavenTimeoutException"},
	fault.Unavailable:     {http.StatusServiceUnavailable, exceptions + "Database.DatabaseLoadFailureException"},
	fault.Corrupt:         {http.StatusInternalServerError, exceptions + "VoronUnrecoverableErrorException"},
}

// answerTo finds the answer to err: by its type where clients have a class for it, else by its kind.
func answerTo(err error) answer {
	a, ofSubscription := answerOfSubscription(err)
	switch {
	case ofSubscription:
	case is[*state.DatabaseMissingError](err):
		a = answer{http.StatusServiceUnavailable, exceptions + "Database.DatabaseDoesNotExistException"}
	case is[*server.DatabaseElsewhereError](err): // clients look for the nodes that have it
		a = answer{http.StatusGone, exceptions + "Database.DatabaseNotRelevantException"}
	case is[*raft.NoLeaderError](err):
		a.typ = exceptions + "Cluster.NoLeaderException"
	case cluster.IsUnsafeChange(err):
		a.typ = exceptions + "Cluster.UnsafeMembershipChangeException"
	case is[*cluster.ExcludedError](err):
		a.typ = exceptions + "Cluster.NodeIsPassiveException"
	case is[*server.DatabaseDisabledError](err):
		a = answer{http.StatusServiceUnavailable, exceptions + "Database.DatabaseDisabledException"}
	case storage.IsDiskFull(err):
		a = answer{http.StatusInternalServerError, exceptions + "DiskFullException"}
	case is[*storage.FailedError](err):
		a = answer{http.StatusInternalServerError, exceptions + "VoronUnrecoverableErrorException"}
	case is[*docstore.InConflictError](err):
		a.typ = exceptions + "Documents.DocumentConflictException"
	case is[*docstore.MissingDocumentError](err):
		a = answer{http.StatusInternalServerError, exceptions + "Documents.DocumentDoesNotExistException"}
	case is[*attachment.MissingError](err):
		a = answer{http.StatusInternalServerError, exceptions + "Documents.Attachments.AttachmentDoesNotExistException"}
	case is[*counter.OverflowError](err):
		a.typ = exceptions + "Documents.Counters.CounterOverflowException"
	case is[*docstore.PolicyError](err), is[*timeseries.InvalidError](err), is[*expiry.InvalidError](err):
		a.typ = "System.InvalidOperationException"
	case is[*docstore.CollectionMismatchError](err):
		a.typ = exceptions + "Documents.DocumentCollectionMismatchException"
	case is[*jsondoc.SyntaxError](err):
		a.typ = exceptions + "Documents.DocumentParseException"
	case is[*query.SorterCodeError](err):
		a = answer{http.StatusInternalServerError, exceptions + "Documents.Compilation.SorterCompilationException"}
	case is[*index.AnalyzerError](err):
		a = answer{http.StatusInternalServerError, exceptions + "Documents.Compilation.AnalyzerCompilationException"}
	case isOfScript(err):
		a = answer{http.StatusInternalServerError, exceptions + "Documents.Patching.JavaScriptException"}
	case is[*rql.SyntaxError](err), is[*query.ParameterError](err), is[*query.InvalidError](err), is[*query.MissingFieldError](err), is[*inverted.QueryError](err):
		a.typ = exceptions + "InvalidQueryException"
	case is[*query.SorterError](err):
		a = answer{http.StatusInternalServerError, exceptions + "Documents.Sorters.SorterDoesNotExistException"}
	case is[*definitionError](err), is[*index.DefinitionError](err):
		a.typ = exceptions + "Documents.Compilation.IndexCompilationException"
	case is[*index.MissingError](err), is[*noIndexError](err):
		a.typ = exceptions + "Documents.Indexes.IndexDoesNotExistException"
	case is[*index.FailingError](err), is[*index.FaultyError](err), is[*index.RemovedError](err): // not 503, after which a client takes the node for down
		a = answer{http.StatusInternalServerError, exceptions + "Documents.Indexes.IndexInvalidException"}
	case is[*unsupportedError](err), is[*missingFeatureError](err), is[*dbrecord.UnsupportedError](err):
		a = answer{http.StatusNotImplemented, exceptions + "NotSupportedException"}
	case is[*values.CompareExchangeKeyTooLongError](err):
		a.typ = exceptions + "CompareExchangeKeyTooBigException"
	case is[*database.LeaseOverError](err), is[*index.PastError](err): // not 404, which means "no such document"
		a = answer{http.StatusPreconditionFailed, exceptions + "SnapshotOverException"}
	case is[*running.KilledError](err):
		a.typ = exceptions + "RavenException" // not a time-out, after which clients may ask again
	case is[*database.LeasesError](err), is[*bodiesError](err), is[*operation.BusyError](err), is[*executor.OthersFoundError](err): // not 503, after which a client takes the node for down
		a = answer{http.StatusTooManyRequests, exceptions + "RavenException"}
	case is[*throttle.BusyError](err):
		a.status = http.StatusTooManyRequests
	case is[*values.TransactionConflictError](err), is[*server.StaleDocumentError](err):
		a.typ = exceptions + "ClusterTransactionConcurrencyException"
	case is[*incompleteIDError](err), is[*values.GuardWriteError](err), is[*docstore.UnsavedError](err):
		a.typ = exceptions + "RavenException"
	case errors.Is(err, context.Canceled) && is[*insertError](err):
		a = answer{http.StatusInternalServerError, exceptions + "Documents.BulkInsert.BulkInsertAbortedException"}
	case is[*routeError](err):
		a.typ = exceptions + "Routing.RouteNotFoundException"
	case is[*database.BehindError](err), is[*database.UnsafeRetryError](err): // the node is healthy, and another one may know more
		a = answer{http.StatusTooEarly, exceptions + "ReplicaBehindException"}
	case is[*rangeError](err):
		a.status = http.StatusRequestedRangeNotSatisfiable
	}
	return a
}

func is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

// isOfScript tells whether a script is at fault: it cannot be read, it threw, or it wanted too much. What the database refused it is answered as
// if it had been asked without a script.
func isOfScript(err error) bool {
	if thrown, ok := errors.AsType[*script.ScriptError](err); ok {
		return thrown.Cause == nil || is[*script.NotOfferedError](thrown.Cause) || is[*patch.ArgumentError](thrown.Cause)
	}
	return is[*script.ParseError](err) || is[*script.LimitError](err) || is[*script.ResultError](err)
}

// fail replaces the reply by the answer to err. What is inside an internal or corrupt error goes to the log.
func (h *handler) fail(r *request, err error) {
	a := answerTo(err)
	header := r.reply.header
	r.reset()
	r.reply.header = header[:0]
	r.status = a.status
	if r.dbName != "" {
		h.addRefreshHeaders(r)
	}
	message := err.Error()
	if kind := fault.Of(err); kind == fault.Internal || kind == fault.Corrupt {
		log := h.log
		if stack := stackOf(err); stack != "" {
			log = log.With("stack", stack)
		}
		log.Error("request failed", "method", r.method, "url", r.path, "err", err)
	}
	if missing, ok := errors.AsType[*state.DatabaseMissingError](err); ok {
		r.set("Database-Missing", strings.Map(headerRune, missing.Name))
	}
	if is[*server.DatabaseCompactingError](err) || is[*state.RestoringError](err) {
		r.set("Retry-After", retryAfterSeconds)
	}
	if moved, ok := errors.AsType[*otherOwnerError](err); ok {
		r.set("Location", moved.location)
	}
	if wrong, ok := errors.AsType[*routeError](err); ok && wrong.allowed != "" {
		r.status = http.StatusMethodNotAllowed
		r.set("Allow", wrong.allowed)
	}
	r.appendError(a.typ, message, err)
}

// headerRune replaces what no header may hold.
func headerRune(c rune) rune {
	if c < ' ' || c == 0x7f {
		return '?'
	}
	return c
}

// stackOf is where a panic happened; empty for other errors.
func stackOf(err error) string {
	if p, ok := errors.AsType[*panicError](err); ok {
		return string(p.stack)
	}
	if p, ok := errors.AsType[*database.PanicError](err); ok {
		return string(p.Stack)
	}
	return ""
}

// appendError writes the error body: the four members that clients read, and those of RFC 9457.
func (r *request) appendError(typ, message string, err error) {
	url := r.path
	if r.query != "" {
		url += "?" + r.query
	}
	if moved, ok := errors.AsType[*otherOwnerError](err); ok {
		url = moved.location
	}
	r.str(`{"Url":`)
	r.quote(url)
	r.str(`,"Type":`)
	r.quote(typ)
	r.str(`,"Message":`)
	r.quote(message)
	r.str(`,"Error":`)
	r.quote(typ + ": " + message)
	if c, ok := errors.AsType[*docstore.ConflictError](err); ok {
		r.str(`,"Id":`)
		r.quote(c.ID)
		r.str(`,"ExpectedChangeVector":`)
		r.quote(c.Expected)
		r.str(`,"ActualChangeVector":`)
		r.quote(c.Actual)
	}
	if c, ok := errors.AsType[*docstore.InConflictError](err); ok {
		r.str(`,"DocId":`)
		r.quote(c.ID)
		r.member(`,"LargestEtag":`, c.LargestEtag)
	}
	if m, ok := errors.AsType[*database.MovedError](err); ok {
		r.moved(m)
	}
	if s, ok := errors.AsType[*transfer.StoppedError](err); ok {
		r.str(`,"Import":`)
		if r.json(s.Report) != nil {
			r.str(`null`)
		}
	}
	r.str(`,"type":"about:blank","title":`)
	r.quote(http.StatusText(r.status))
	r.str(`,"status":`)
	r.int(int64(r.status))
	r.str(`,"detail":`)
	r.quote(message)
	r.str(`}`)
}

// invalidError reports a part of the request that makes no sense.
type invalidError struct {
	what, want string
	value      string // as it was sent; empty when it was not
	json       string // the same of a part of a body: JSON text
}

func (e *invalidError) Kind() fault.Kind { return fault.Invalid }

func (e *invalidError) Error() string {
	if e.json != "" {
		return fmt.Sprintf("%s is %s: expected %s", e.what, e.json, e.want)
	}
	if e.value == "" {
		return fmt.Sprintf("%s is missing: expected %s", e.what, e.want)
	}
	return fmt.Sprintf("%s is %q: expected %s", e.what, e.value, e.want)
}

// unsupportedError reports something that clients can ask for and this version does not do.
type unsupportedError struct {
	what string
	hint string // what to do instead; may be empty
}

func (e *unsupportedError) Kind() fault.Kind { return fault.Invalid }

func (e *unsupportedError) Error() string {
	text := e.what + " is not supported in this version"
	if e.hint != "" {
		text += ": " + e.hint
	}
	return text
}

// routeError reports a method and path that no route matches.
type routeError struct {
	method, path string
	allowed      string // the methods that the path has, with commas between them; empty when there is no such path
}

// Kind is not NotFound: a client reads 404 as "there is no such thing", not as a failure.
func (e *routeError) Kind() fault.Kind { return fault.Invalid }

func (e *routeError) Error() string {
	if e.allowed != "" {
		return fmt.Sprintf("RouteNotFoundException: %s is not supported on %s: use %s", e.method, e.path, e.allowed)
	}
	return fmt.Sprintf("RouteNotFoundException: no route for %s %s; GET /debug/routes lists all routes", e.method, e.path)
}

// bodyTooLargeError reports a request body past the bound.
type bodyTooLargeError struct{ bytes, most int64 }

func (e *bodyTooLargeError) Kind() fault.Kind { return fault.TooLarge }

func (e *bodyTooLargeError) Error() string {
	text := fmt.Sprintf("the request body has %d bytes or more, the limit is %d", e.bytes, e.most)
	if e.most < bodyBytesMax {
		text += ", an eighth of the server's memory (Memory.LimitInMb)"
	}
	return text
}

// formError reports a multipart body that makes no sense.
type formError struct{ why string }

func (e *formError) Kind() fault.Kind { return fault.Invalid }

func (e *formError) Error() string { return "invalid multipart/form-data body: " + e.why }

// bodyReadError reports a body that broke off.
type bodyReadError struct{ cause error }

func (e *bodyReadError) Kind() fault.Kind { return fault.Invalid }

func (e *bodyReadError) Error() string { return "read request body: " + e.cause.Error() }

func (e *bodyReadError) Unwrap() error { return e.cause }

// incompleteIDError reports an id that asks for a number in a cluster-wide transaction. Clients know its text.
type incompleteIDError struct {
	id        string
	separator byte
}

func (e *incompleteIDError) Kind() fault.Kind { return fault.Invalid }

func (e *incompleteIDError) Error() string {
	return fmt.Sprintf("Document id %s cannot end with '|' or '%c' as part of cluster transaction", e.id, e.separator)
}

// panicError reports a handler that panicked: a defect of ours.
type panicError struct {
	value any
	stack []byte
}

func (e *panicError) Kind() fault.Kind { return fault.Internal }

func (e *panicError) Error() string {
	return fmt.Sprintf("internal server error: %v", e.value)
}

// replicasError reports a write that has to reach more nodes than hold the database.
type replicasError struct{ wanted, others int }

func (e *replicasError) Kind() fault.Kind { return fault.Timeout }

func (e *replicasError) Error() string {
	if e.others == 0 {
		return fmt.Sprintf("the batch must be replicated to %s, but this database has no replicas: nothing was written", otherNodes(e.wanted))
	}
	return fmt.Sprintf("the batch must be replicated to %s, but this database is on only %s: nothing was written", otherNodes(e.wanted), otherNodes(e.others))
}

// replicasLateError reports a batch that is committed here, and that too few other nodes have confirmed in time.
type replicasLateError struct {
	wanted, have int
	most         time.Duration
}

func (e *replicasLateError) Kind() fault.Kind { return fault.Timeout }

func (e *replicasLateError) Error() string {
	return fmt.Sprintf("the batch was written, but could not verify that it was replicated to %s within %v: %d confirmed it; the others receive it when they can be reached", otherNodes(e.wanted), e.most, e.have)
}

func otherNodes(n int) string {
	if n == 1 {
		return "1 other node"
	}
	return fmt.Sprintf("%d other nodes", n)
}

// noAttachmentError reports an attachment that is asked for and is not there: to clients it is null then.
type noAttachmentError struct{ id, name string }

func (e *noAttachmentError) Kind() fault.Kind { return fault.NotFound }

func (e *noAttachmentError) Error() string {
	return fmt.Sprintf("attachment %q does not exist on document %q", e.name, e.id)
}

// rangeError reports a range of bytes that an attachment does not have, or that is none.
type rangeError struct {
	wanted string
	length int64
}

func (e *rangeError) Kind() fault.Kind { return fault.Invalid }

func (e *rangeError) Error() string {
	return fmt.Sprintf("header Range is %q, which is outside the attachment's %d bytes: expected a range such as bytes=0-99", e.wanted, e.length)
}

// slowReaderError reports a client that took its time with a long answer while the snapshot behind it was in the way of writes.
type slowReaderError struct{ waited time.Duration }

func (e *slowReaderError) Kind() fault.Kind { return fault.Unavailable }

func (e *slowReaderError) Error() string {
	return fmt.Sprintf("the client took %v to read part of the response, and others needed the memory that it kept", e.waited.Round(time.Second))
}

// noRecordError reports a database that is asked for by name and is not there: to clients the record is null then.
type noRecordError struct{ name string }

func (e *noRecordError) Kind() fault.Kind { return fault.NotFound }

func (e *noRecordError) Error() string { return fmt.Sprintf("database %q does not exist", e.name) }
