package webhook

import "time"

const (
	// timeoutDefault limits one request, including its response, if the webhook sets no timeout.
	timeoutDefault = 30 * time.Second

	// responseBytesMax limits how much of a response's body is read, and headerBytesMax limits its
	// headers.
	responseBytesMax = 1 << 20
	headerBytesMax   = 64 << 10
	// reasonBytesMax limits the error message that is taken from a receiver's response.
	reasonBytesMax = 500
	// retryAfterMax limits the pause that a receiver can request with the header Retry-After, so
	// that a wrong date cannot stop deliveries for a year.
	retryAfterMax = time.Hour
	// documentRetryAfterMax limits the retry delay that a receiver can request for one failed
	// document. It equals the limit that package subscription imposes on every worker.
	documentRetryAfterMax = 30 * 24 * time.Hour

	// keyBytesMin is the minimum key size that Standard Webhooks allows.
	keyBytesMin = 24

	// serverErrorsMax is how often one message may get status 500 before the failure is blamed on
	// its documents; see sender.blamesDocuments.
	serverErrorsMax = 3
	// recheckInterval is the pause after a local problem, such as a missing secret. It does not
	// back off, because checking again does not burden the receiver.
	recheckInterval = 2 * time.Second
	// jitterFractionMax is the largest fraction by which a pause is randomly shortened, so that
	// subscriptions with the same receiver do not retry in lockstep.
	jitterFractionMax = 0.2
)
