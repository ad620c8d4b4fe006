package client

// A SubscriptionMissingError reports that the subscription does not exist or has been deleted.
type SubscriptionMissingError struct{ *ServerError }

func (e *SubscriptionMissingError) Unwrap() error { return e.ServerError }

// A SubscriptionInUseError reports that another worker holds the subscription or has taken it over.
type SubscriptionInUseError struct{ *ServerError }

func (e *SubscriptionInUseError) Unwrap() error { return e.ServerError }

// A SubscriptionClosedError reports that the worker was disconnected by [Subscriptions.Drop], or
// that the subscription is disabled.
type SubscriptionClosedError struct{ *ServerError }

func (e *SubscriptionClosedError) Unwrap() error { return e.ServerError }

// A SubscriptionInvalidError reports that the definition of a subscription was rejected or cannot
// be run.
type SubscriptionInvalidError struct{ *ServerError }

func (e *SubscriptionInvalidError) Unwrap() error { return e.ServerError }

// A BatchExpiredError reports that a batch is no longer assigned to this worker, usually because
// its visibility timeout has expired. Its documents will be delivered again.
type BatchExpiredError struct{ *ServerError }

func (e *BatchExpiredError) Unwrap() error { return e.ServerError }

// redirectError asks a worker to reconnect, to the node at location if that is not empty.
type redirectError struct {
	*ServerError

	location string // untrusted; used only to choose among the nodes of the topology
}

func (e *redirectError) Unwrap() error { return e.ServerError }

// subscriptionErrorForClass is like errorForClass, for the error classes of subscriptions.
func subscriptionErrorForClass(e *ServerError) error {
	switch e.Class() {
	case "SubscriptionDoesNotExistException":
		return &SubscriptionMissingError{e}
	case "SubscriptionInUseException":
		return &SubscriptionInUseError{e}
	case "SubscriptionClosedException":
		return &SubscriptionClosedError{e}
	case "SubscriptionInvalidStateException", "SubscriptionException", "SubscriptionCreationException":
		return &SubscriptionInvalidError{e}
	}
	return nil
}
