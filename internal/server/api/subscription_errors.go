package api

import (
	"net/http"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/taskapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

const subscriptionExceptionPrefix = exceptionPrefix + "Documents.Subscriptions."

// subscriptionStatusFor is the part of statusFor that handles subscription errors. For any other
// error, it returns the default status for the error's kind and false.
//
// Two packages have an InvalidError. subscriptions.InvalidError reports an invalid query, ordering
// key or starting point. subscription.InvalidError reports a subscription that cannot be served, or
// an invalid request from a worker.
func subscriptionStatusFor(err error) (status web.ErrorStatus, ok bool) {
	status = statusByKind[fault.Of(err)]
	switch {
	case web.IsError[*state.SubscriptionMissingError](err), web.IsError[*subscription.NotFoundError](err):
		// Not 404, which clients turn into null.
		status = web.ErrorStatus{Code: http.StatusBadRequest, Type: subscriptionExceptionPrefix + "SubscriptionDoesNotExistException"}
	case web.IsError[*state.SubscriptionExistsError](err), web.IsError[*subscriptions.InvalidError](err):
		// Not 409, for which clients ignore the exception type.
		status = web.ErrorStatus{Code: http.StatusBadRequest, Type: subscriptionExceptionPrefix + "SubscriptionException"}
	case web.IsError[*subscription.InvalidError](err):
		status.Type = subscriptionExceptionPrefix + "SubscriptionInvalidStateException"
	case web.IsError[*subscription.InUseError](err):
		status.Type = subscriptionExceptionPrefix + "SubscriptionInUseException"
	case web.IsError[*subscription.ClosedError](err):
		status.Type = subscriptionExceptionPrefix + "SubscriptionClosedException"
	case web.IsError[*taskapi.RedirectError](err):
		status = web.ErrorStatus{
			Code: http.StatusTemporaryRedirect, Type: subscriptionExceptionPrefix + "SubscriptionDoesNotBelongToNodeException",
		}
	case web.IsError[*subscription.NotOwnerError](err), web.IsError[*subscriptions.OwnerUnreachableError](err):
		status.Type = subscriptionExceptionPrefix + "SubscriptionDoesNotBelongToNodeException"
	case web.IsError[*subscription.BatchExpiredError](err):
		status.Type = subscriptionExceptionPrefix + "SubscriptionBatchExpiredException"
	default:
		return status, false
	}
	return status, true
}
