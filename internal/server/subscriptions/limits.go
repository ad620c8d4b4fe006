package subscriptions

const (
	// editAttemptsMax bounds the attempts to change a subscription that other requests change
	// concurrently.
	editAttemptsMax = 8
)
