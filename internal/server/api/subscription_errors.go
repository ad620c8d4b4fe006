package api

import (
	"net/http"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

const subscriptionExceptions = exceptions + "Documents.Subscriptions."

// answerOfSubscription is the part of answerTo for the errors of subscriptions.
func answerOfSubscription(err error) (a answer, ok bool) {
	a = statuses[fault.Of(err)]
	switch {
	case is[*state.SubscriptionMissingError](err), is[*subscription.MissingError](err): // not 404, of which clients make a null
		a = answer{http.StatusBadRequest, subscriptionExceptions + "SubscriptionDoesNotExistException"}
	case is[*state.SubscriptionExistsError](err), is[*server.InvalidSubscriptionError](err): // not 409, whose type clients do not read
		a = answer{http.StatusBadRequest, subscriptionExceptions + "SubscriptionException"}
	case is[*subscription.InvalidError](err):
		a.typ = subscriptionExceptions + "SubscriptionInvalidStateException"
	case is[*subscription.InUseError](err):
		a.typ = subscriptionExceptions + "SubscriptionInUseException"
	case is[*subscription.ClosedError](err):
		a.typ = subscriptionExceptions + "SubscriptionClosedException"
	case is[*otherOwnerError](err):
		a = answer{http.StatusTemporaryRedirect, subscriptionExceptions + "SubscriptionDoesNotBelongToNodeException"}
	case is[*subscription.ElsewhereError](err), is[*server.OwnerUnreachedError](err):
		a.typ = subscriptionExceptions + "SubscriptionDoesNotBelongToNodeException"
	case is[*subscription.BatchExpiredError](err):
		a.typ = subscriptionExceptions + "SubscriptionBatchExpiredException"
	default:
		return a, false
	}
	return a, true
}

// noTaskError reports a task that is asked for and is not there: to clients it is null then.
type noTaskError struct{ why string }

func (e *noTaskError) Kind() fault.Kind { return fault.NotFound }

func (e *noTaskError) Error() string { return e.why }
