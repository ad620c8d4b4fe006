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

const subscriptionExceptions = exceptions + "Documents.Subscriptions."

// subscriptionStatusFor is the part of statusFor that handles subscription errors. For any other
// error, it returns the default status for the error's kind and false.
func subscriptionStatusFor(err error) (a web.ErrorStatus, ok bool) {
	a = statuses[fault.Of(err)]
	switch {
	case web.IsError[*state.SubscriptionMissingError](err), web.IsError[*subscription.MissingError](err):
		// Not 404, which clients turn into null.
		a = web.ErrorStatus{Code: http.StatusBadRequest, Type: subscriptionExceptions + "SubscriptionDoesNotExistException"}
	case web.IsError[*state.SubscriptionExistsError](err), web.IsError[*subscriptions.InvalidError](err):
		// Not 409, for which clients ignore the exception type.
		a = web.ErrorStatus{Code: http.StatusBadRequest, Type: subscriptionExceptions + "SubscriptionException"}
	case web.IsError[*subscription.InvalidError](err):
		a.Type = subscriptionExceptions + "SubscriptionInvalidStateException"
	case web.IsError[*subscription.InUseError](err):
		a.Type = subscriptionExceptions + "SubscriptionInUseException"
	case web.IsError[*subscription.ClosedError](err):
		a.Type = subscriptionExceptions + "SubscriptionClosedException"
	case web.IsError[*taskapi.RedirectError](err):
		a = web.ErrorStatus{Code: http.StatusTemporaryRedirect, Type: subscriptionExceptions + "SubscriptionDoesNotBelongToNodeException"}
	case web.IsError[*subscription.ElsewhereError](err), web.IsError[*subscriptions.OwnerUnreachableError](err):
		a.Type = subscriptionExceptions + "SubscriptionDoesNotBelongToNodeException"
	case web.IsError[*subscription.BatchExpiredError](err):
		a.Type = subscriptionExceptions + "SubscriptionBatchExpiredException"
	default:
		return a, false
	}
	return a, true
}
