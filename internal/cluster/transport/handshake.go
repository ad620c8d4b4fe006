package transport

import (
	"encoding/json"
	"fmt"
	"io"
	"time"
)

// preamble starts each direction of a connection, so that both sides notice at once if the peer
// speaks another protocol.
const preamble = "ROOKERY\n"

// The range of protocol versions that this node supports.
const (
	versionMin = 1
	versionMax = 2 // version 2 adds Identity.Build
)

// kindHandshake is the message kind of both the handshake request and its response.
const kindHandshake = 1

// Identity is how a node identifies itself in a handshake.
type Identity struct {
	ClusterID string // a GUID
	RaftID    uint64
	Tag       string // such as A
	// Instance is a GUID of the node's data directory. Nodes with different instances are different
	// nodes, even if their tags are equal.
	Instance string
	Address  string `json:",omitempty"` // host and port at which other nodes connect to it; empty if there is none
	URL      string `json:",omitempty"` // URL of its HTTP API
	// Recoveries lists the cluster's recoveries from the loss of its majority, as far as the node
	// knows them.
	Recoveries []string `json:",omitempty"`
	// Starts counts the node's incarnations, that is, how often it has been started. Runs has a
	// random number for each of the latest ones, oldest first, so the last number identifies the
	// running process. Both are empty if the node does not track incarnations.
	Starts uint64   `json:",omitempty"`
	Runs   []uint32 `json:",omitempty"`
	// Build is the product version. NewestVersion is the highest cluster version that the build
	// supports, and AllowedVersion the highest that the node's settings allow. The cluster version
	// determines which commands may appear in the Raft log (see package state), and is unrelated to
	// the protocol version. Older builds send none of these three fields.
	Build          string `json:",omitempty"`
	NewestVersion  int    `json:",omitempty"`
	AllowedVersion int    `json:",omitempty"` // 0 means no limit
}

// AddressBook maps the Raft IDs of nodes to their addresses, best first.
type AddressBook map[uint64][]string

// handshakeRequest is the JSON message with which the dialing side starts a handshake.
type handshakeRequest struct {
	VersionMin, VersionMax int
	Service                string
	From                   Identity
	To                     uint64        `json:",omitempty"` // Raft ID of the intended node; 0 means any node
	Silence                time.Duration // idle timeout for both sides of the connection
	Now                    time.Time
	Settings               map[string]string // the settings that should be equal on all nodes
	Book                   AddressBook       `json:",omitempty"`
	// Refused is the reason why the sender does not accept the other side's credentials. If it is
	// set, all other fields are empty.
	Refused string `json:",omitempty"`
}

// handshakeResponse is the JSON response to a handshakeRequest.
type handshakeResponse struct {
	Version int // the negotiated protocol version
	From    Identity
	// Now is the responder's clock, which the dialing side compares with its own.
	Now     time.Time
	Book    AddressBook       `json:",omitempty"`
	Refused *handshakeRefusal `json:",omitempty"`
}

// handshakeRefusal is the wire form of a RefusedError.
type handshakeRefusal struct {
	Reason   string
	Remedy   string `json:",omitempty"`
	Removed  bool   `json:",omitempty"`
	Behind   bool   `json:",omitempty"`
	Copied   bool   `json:",omitempty"`
	Outdated bool   `json:",omitempty"`
}

// writeHandshake writes the preamble, followed by a handshakeRequest or a handshakeResponse.
func writeHandshake(w io.Writer, v any) error {
	encoded, err := json.Marshal(v)
	if err != nil {
		panic("BUG: failed to marshal a handshake message: " + err.Error())
	}
	if _, err := io.WriteString(w, preamble); err != nil {
		return err
	}
	return writeMessage(w, kindHandshake, encoded)
}

// readHandshake reads the preamble and the message that writeHandshake has written, and decodes the
// message into v.
func readHandshake(r io.Reader, v any) error {
	var received [len(preamble)]byte
	if _, err := io.ReadFull(r, received[:]); err != nil {
		return err
	}
	if string(received[:]) != preamble {
		return &RefusedError{
			Reason: fmt.Sprintf("the other side does not speak the protocol between nodes: it began with %q", received[:]),
			Remedy: "give the address of ServerUrl.Tcp, not the HTTP address",
		}
	}
	kind, encoded, err := readMessage(r, nil, handshakeBytesMax)
	if err != nil {
		return err
	}
	if kind != kindHandshake {
		return invalidFrame("it is not a handshake message")
	}
	if err := json.Unmarshal(encoded, v); err != nil {
		return invalidFrame("its handshake message is invalid: %v", err)
	}
	return nil
}

// check returns the reason to refuse the request, or nil. isOpenService reports whether nodes of
// other clusters may use the requested service.
func (req *handshakeRequest) check(self Identity, isOpenService bool) *RefusedError {
	switch {
	case req.From.Instance == self.Instance:
		return &RefusedError{Reason: "the address leads back to the node itself"}
	case req.VersionMin > versionMax || req.VersionMax < versionMin:
		return &RefusedError{
			Reason: fmt.Sprintf("the nodes have no version of the protocol in common: one speaks %d to %d, the other %d to %d",
				req.VersionMin, req.VersionMax, versionMin, versionMax),
			Remedy: "upgrade the older node",
		}
	case isOpenService:
	case req.From.ClusterID != self.ClusterID:
		return &RefusedError{
			Reason: fmt.Sprintf("the node belongs to cluster %s, this one to %s", req.From.ClusterID, self.ClusterID),
			Remedy: "a node of another cluster has to join first", fromOtherCluster: true,
		}
	case req.To != 0 && req.To != self.RaftID:
		return &RefusedError{Reason: fmt.Sprintf("the requested node is not at this address: this is node %s", self.Tag)}
	case req.From.RaftID == self.RaftID:
		return &RefusedError{
			Reason: fmt.Sprintf("the node claims to be node %s, which is this one", self.Tag),
			Remedy: "its data directory may be a copy: start it with an empty one, and let it join",
		}
	}
	return nil
}

// check returns an error if the response is a refusal, or is not from the expected node in a
// supported version. Otherwise it returns nil.
func (resp *handshakeResponse) check(self Identity, to uint64, address string) *RefusedError {
	switch {
	case resp.Refused != nil:
		// A node that refuses this node's credentials does not identify itself. Its own credentials
		// were verified before the handshake, so its refusal counts as a member's.
		anonymous := resp.From.Instance == ""
		r := resp.Refused
		return &RefusedError{
			By: address, Reason: r.Reason, Remedy: r.Remedy,
			Removed: r.Removed, MissedRecovery: r.Behind, IsDataCopy: r.Copied, OutdatedBuild: r.Outdated,
			byMember: anonymous || resp.From.ClusterID == self.ClusterID && resp.From.RaftID == to,
		}
	case resp.From.Instance == self.Instance:
		return &RefusedError{Reason: fmt.Sprintf("%s leads back to this node", address)}
	case resp.Version < versionMin || resp.Version > versionMax:
		return &RefusedError{Reason: fmt.Sprintf("%s speaks version %d of the protocol", address, resp.Version)}
	case to != 0 && resp.From.RaftID != to:
		return &RefusedError{Reason: fmt.Sprintf("the node at %s is %s, not the expected one", address, resp.From.Tag)}
	}
	return nil
}
