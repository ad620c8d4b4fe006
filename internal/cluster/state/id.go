package state

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
)

// idBytes is the size of a database ID before it is encoded. 128 random bits do not collide in
// practice.
const idBytes = 16

// NewDatabaseID returns 128 random bits as 22 characters of base64, the form that change vectors
// use.
func NewDatabaseID(r *rand.Rand) string {
	b := randomBits(r)
	return base64.RawStdEncoding.EncodeToString(b[:])
}

// ReplicaID returns the ID that d's replica on node n uses in change vectors. Each replica numbers
// its writes independently, so each has its own ID: a hash of the database ID and the node's Raft
// ID. The exception is a replica that was created with the database on the first node of a cluster,
// whose Node.RaftID is 0. It uses the database ID itself.
func (d *Database) ReplicaID(n Node) string {
	added := d.Topology.Added[n.Tag]
	if n.RaftID == 0 && added == 0 {
		return d.ID
	}
	seed := binary.BigEndian.AppendUint64([]byte(d.ID), n.RaftID)
	// Include the log index at which the replica was added. The node may have had an earlier
	// replica, and the other replicas remember up to which document etag they have its writes. If
	// the new replica had the same ID, they would skip its writes up to that etag.
	if added > 0 {
		seed = binary.BigEndian.AppendUint64(seed, added)
	}
	sum := sha256.Sum256(seed)
	return base64.RawStdEncoding.EncodeToString(sum[:idBytes])
}

// validDatabaseID reports whether id has the form that NewDatabaseID returns.
func validDatabaseID(id string) bool {
	b, err := base64.RawStdEncoding.Strict().DecodeString(id)
	return err == nil && len(b) == idBytes
}

// NewGUID returns a random UUID of version 4 (RFC 9562 5.4).
func NewGUID(r *rand.Rand) string {
	b := randomBits(r)
	b[6] = b[6]&0x0f | 0x40
	b[8] = b[8]&0x3f | 0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

func randomBits(r *rand.Rand) [idBytes]byte {
	var b [idBytes]byte
	binary.BigEndian.PutUint64(b[:8], r.Uint64())
	binary.BigEndian.PutUint64(b[8:], r.Uint64())
	return b
}
