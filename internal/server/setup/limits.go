package setup

import "time"

const (
	// requestBytesMax limits a Request. It leaves space for 100 certificate names.
	requestBytesMax = 32 << 10

	// JoinTimeout is how long an attempt waits for a cluster to add the node.
	JoinTimeout = 20 * time.Second
	// ResumeTimeout is how long an interrupted attempt waits for the cluster at the next start.
	ResumeTimeout = 3 * time.Second
	// OrderTimeout is how long an attempt waits for a public certificate. DNS records can take
	// minutes to appear.
	OrderTimeout = 5 * time.Minute
	// KeyLifetime limits the API key for the first sign-in, because it passes through a clipboard.
	KeyLifetime = 24 * time.Hour
)
