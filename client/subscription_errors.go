package client

// SubscriptionMissingError tells that there is no such subscription, or that it was deleted.
type SubscriptionMissingError struct{ *ServerError }

func (e *SubscriptionMissingError) Unwrap() error { return e.ServerError }

// SubscriptionInUseError tells that another worker has the subscription, or has taken it over.
type SubscriptionInUseError struct{ *ServerError }

func (e *SubscriptionInUseError) Unwrap() error { return e.ServerError }

// SubscriptionClosedError tells that the worker was dropped, or that the subscription is disabled.
type SubscriptionClosedError struct{ *ServerError }

func (e *SubscriptionClosedError) Unwrap() error { return e.ServerError }

// SubscriptionInvalidError tells that a definition was refused, or cannot run.
type SubscriptionInvalidError struct{ *ServerError }

func (e *SubscriptionInvalidError) Unwrap() error { return e.ServerError }

// BatchExpiredError tells that a batch is no longer this worker's, usually because its visibility timeout has passed. Its documents are delivered again.
type BatchExpiredError struct{ *ServerError }

func (e *BatchExpiredError) Unwrap() error { return e.ServerError }

// movedError is a response that sends a worker to another node.
type movedError struct {
	*ServerError

	to string // not trusted: it only chooses among the nodes of the topology
}

func (e *movedError) Unwrap() error { return e.ServerError }

// bySubscriptionClass is byClass for subscriptions.
func bySubscriptionClass(e *ServerError) error {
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
