package gossip

// CatchUp reports the progress of a promotable or rehab replica on the node that publishes the
// Record.
type CatchUp struct {
	ID string // database ID
	// Stamp identifies the database's topology when the report was made: it is
	// Topology.Stamp.Index, the Raft index of the last change to that topology. The observer
	// ignores a report for another topology.
	Stamp   uint64
	Data    bool `json:",omitempty"` // the replica has all the data that its mentor had a moment ago
	Indexes bool `json:",omitempty"` // the replica's query indexes have processed that data too
}

// catchUpsMax limits how many entries of Record.CatchingUp are sent. That many take about 4 KB. The
// remaining replicas are reported once the first ones have become members.
const catchUpsMax = 50

// DigestMessage returns a message that starts an exchange with one node outside a round. A node
// whose replicas are catching up sends it to the leader, so that the leader gets the CatchUp
// reports without delay. DigestMessage returns nil if the round's budget (RoundBytesMax) is used
// up.
func (t *Table) DigestMessage() []byte {
	return t.chargeBudget((&message{fullDigest: true, versions: t.digest()}).encode())
}
