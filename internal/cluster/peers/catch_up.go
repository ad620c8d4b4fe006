package peers

// CatchUp says how far a promotable or a rehab on the node is.
type CatchUp struct {
	ID      string // of the database
	Stamp   uint64 // index of the topology in which the node has looked
	Data    bool   `json:",omitempty"` // it has what its mentor had a moment ago
	Indexes bool   `json:",omitempty"` // and its indexes have taken that in
}

// catchUpsMax bounds the first entries of Record.CatchingUp, which are told: 4 KB. The others follow when these are members.
const catchUpsMax = 50

// Ask returns a message that begins an exchange with one node outside a round; nil when there is no room for it.
func (t *Table) Ask() []byte {
	return t.within((&message{whole: true, versions: t.digest()}).encode())
}
