// Package deadpeer detects that the host at the other end of a TCP connection has vanished, minutes
// before the operating system gives up on it. Start at Detect.
//
// Detection relies on unacknowledged packets, so the caller must send something every second.
package deadpeer

import "time"

// Timeout is how long a host may leave packets unacknowledged before it is considered dead.
const Timeout = 3500 * time.Millisecond
