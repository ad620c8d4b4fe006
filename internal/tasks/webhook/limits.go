package webhook

import "time"

const (
	timeoutDefault = 30 * time.Second

	responseBytesMax = 1 << 20
	headerBytesMax   = 64 << 10
	// reasonBytesMax limits the error message that is taken from a receiver's response.
	reasonBytesMax = 500
	// retryAfterMax limits the delay that a receiver can request, so that a wrong date cannot stop
	// deliveries for a year.
	retryAfterMax = time.Hour
	// documentRetryAfterMax limits the retry delay of one document, as for any worker.
	documentRetryAfterMax = 30 * 24 * time.Hour

	// keyBytesMin is the minimum key size that Standard Webhooks allows.
	keyBytesMin = 24

	// serverErrorsMax is the number of responses with status 500 to one message after which its
	// documents count as failed; see sender.blamesDocuments.
	serverErrorsMax = 3
	// recheckInterval is the pause after a local problem, such as a missing secret. It does not
	// back off, because checking again does not burden the receiver.
	recheckInterval = 2 * time.Second
	// jitter is the fraction by which a pause may be shortened, so that subscriptions with the same
	// receiver do not retry in lockstep.
	jitter = 0.2
)
