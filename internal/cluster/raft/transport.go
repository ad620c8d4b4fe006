package raft

// Transport carries messages between the members of a cluster. It may lose, delay, duplicate and
// reorder them; the library resends the ones that matter.
type Transport interface {
	// Send queues a message for the member with the given Raft ID. It never blocks, and reports
	// false if it dropped the message. An urgent message is small and maintains or elects a leader,
	// so it should not wait behind other messages.
	Send(to uint64, message []byte, urgent bool) bool
	// Received returns the channel of incoming messages.
	Received() <-chan []byte
}

// noopTransport is the transport of a node without peers.
type noopTransport struct{}

func (noopTransport) Send(uint64, []byte, bool) bool { return false }
func (noopTransport) Received() <-chan []byte        { return nil }
