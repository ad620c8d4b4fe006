// Package silence tells that the host at the other end of a connection has vanished, minutes before the operating system gives up on it. Start at Is.
//
// It only knows of packets that are not answered, so whoever asks sends something every second.
package silence

import "time"

// Max is how long a host may leave packets unanswered.
const Max = 3500 * time.Millisecond
