package webhook

import "time"

const (
	timeoutDefault = 30 * time.Second

	responseBytesMax = 1 << 20
	headerBytesMax   = 64 << 10
	// reasonBytesMax bounds what a receiver says about a refusal.
	reasonBytesMax = 500
	// retryAfterMax bounds the pause that a receiver can ask for: a wrong date must not stop deliveries for a year.
	retryAfterMax = time.Hour
	// documentRetryAfterMax bounds the pause for one document, as for any worker.
	documentRetryAfterMax = 30 * 24 * time.Hour

	// keyBytesMin is the least that Standard Webhooks allows.
	keyBytesMin = 24

	// serverErrorsMax is how often the same documents get status 500 before they are suspected.
	serverErrorsMax = 3
	// recheckEvery is the pause after trouble on this side, such as a missing secret. It does not grow, as looking again bothers nobody.
	recheckEvery = 2 * time.Second
	// jitter is the share by which a pause may be shorter, so that subscriptions with one receiver do not come back together.
	jitter = 0.2
)
