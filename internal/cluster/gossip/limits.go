package gossip

const (
	// fanout is how many peers a node contacts in each round. With two, a change reaches 100 nodes
	// in about 7 rounds. A higher value costs traffic and saves little time.
	fanout = 2
	// PayloadBytesMax limits the size of a node's status. It is enough for a few hundred databases
	// with three replicas each.
	PayloadBytesMax = 32 << 10
	// messageBytesMax limits the total size of the payloads in one message. At least two payloads
	// fit.
	messageBytesMax = 64 << 10
	// RoundBytesMax limits the bytes that a node sends per round, including responses. There is one
	// round per second, so gossip takes at most 256 KiB per second.
	RoundBytesMax = 256 << 10
)
