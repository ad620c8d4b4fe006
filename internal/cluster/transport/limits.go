package transport

import "time"

const (
	// frameBodyMax is the longest body of a frame. Longer messages go on in the next one: so a sign of life is never far behind.
	frameBodyMax = 1 << 20
	// MessageBytesMax is the longest message: the largest command that the settings allow, with room for what goes around it.
	MessageBytesMax = 257 << 20
	// greetingBytesMax bounds what a stranger may send.
	greetingBytesMax = 64 << 10
	// reasonRunesMax bounds what a stranger gets into the log.
	reasonRunesMax = 500
	// greetingTimeout is how long the other side may take to greet.
	greetingTimeout = 5 * time.Second
	// pulseGreetingTimeout is the same for heartbeats: who takes longer than that takes no part in elections.
	pulseGreetingTimeout = 2 * time.Second
	// dialPatience is how long an attempt to connect is left alone when the node shows itself meanwhile.
	dialPatience = time.Second
	// greetingsMax is how many connections may greet at a time. More wait in the queue of the system.
	greetingsMax = 64
	// silenceDefault is the default of Options.Silence.
	silenceDefault = 15 * time.Second
	// shortestSilence and longestSilence bound what another node may ask for.
	shortestSilence = 50 * time.Millisecond
	longestSilence  = time.Hour
	// pingsPerSilence is how many signs of life there are in the time after which a silent connection ends.
	pingsPerSilence = 3
	// redialFirst and redialLast bound the pause before a node is tried again; it doubles in between.
	redialFirst = 50 * time.Millisecond
	redialLast  = time.Second
	// clockDifferenceMax is how far the clocks of two nodes may differ without a warning.
	clockDifferenceMax = time.Second
	// bufferBytes is the buffer of each direction of a connection.
	bufferBytes = 32 << 10
	// addressesMax is how many addresses are remembered of a node.
	addressesMax = 8
	// pulseMessagesMax and logBytesMax bound what waits for another node.
	pulseMessagesMax = 256
	logBytesMax      = 64 << 20
	logMessagesMax   = 4096
	// gossipMessagesMax is small: the next round brings newer ones.
	gossipMessagesMax = 8
)
