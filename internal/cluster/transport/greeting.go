package transport

import (
	"encoding/json"
	"fmt"
	"io"
	"time"
)

// preamble opens each direction of a connection, so that both sides notice at once when they speak with a program of another kind.
const preamble = "ROOKERY\n"

// Versions of the protocol that this node speaks.
const (
	versionMin = 1
	versionMax = 2 // the greeting tells the build
)

// kindGreeting is the kind of both messages of a greeting.
const kindGreeting = 1

// Identity says who a node is.
type Identity struct {
	ClusterID string // a GUID
	RaftID    uint64
	Tag       string // such as A
	Instance  string // a GUID of the node's data: whoever has another one is somebody else, whatever its name
	Address   string `json:",omitempty"` // where other nodes connect to it, as host and port; empty: nowhere
	URL       string `json:",omitempty"` // of its HTTP API
	// Recoveries name how often the cluster went on without its majority, as the node knows.
	Recoveries []string `json:",omitempty"`
	// Starts is how often the node has started, and Runs a random number for each of the last starts, the newest one last. Empty: it does not count them.
	Starts uint64   `json:",omitempty"`
	Runs   []uint32 `json:",omitempty"`
	// Build is the version of the product. NewestVersion is the highest cluster version that the build knows, and AllowedVersion the highest that its settings
	// agree to. Older builds tell none of them.
	Build          string `json:",omitempty"`
	NewestVersion  int    `json:",omitempty"`
	AllowedVersion int    `json:",omitempty"` // 0: any
}

// Book has the addresses of nodes by their Raft ids, the best ones first.
type Book map[uint64][]string

// greeting is what the side says that opens a connection, as JSON.
type greeting struct {
	VersionMin, VersionMax int
	Service                string
	From                   Identity
	To                     uint64        `json:",omitempty"` // Raft id of the node that is wanted; 0: whoever is there
	Silence                time.Duration // after which both sides give the connection up
	Now                    time.Time
	Settings               map[string]string // that should be equal on all nodes
	Book                   Book              `json:",omitempty"`
	Refused                string            `json:",omitempty"` // instead of all else: why the credentials of the other side are not accepted
}

// welcome is the answer to a greeting, as JSON.
type welcome struct {
	Version int // that both speak
	From    Identity
	Now     time.Time
	Book    Book     `json:",omitempty"`
	Refused *refusal `json:",omitempty"`
}

type refusal struct {
	Reason   string
	Remedy   string `json:",omitempty"`
	Removed  bool   `json:",omitempty"`
	Behind   bool   `json:",omitempty"`
	Copied   bool   `json:",omitempty"`
	Outdated bool   `json:",omitempty"`
}

// writeHello writes the preamble and a greeting or welcome.
func writeHello(w io.Writer, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		panic("BUG: a greeting is no JSON: " + err.Error())
	}
	if _, err := io.WriteString(w, preamble); err != nil {
		return err
	}
	return writeMessage(w, kindGreeting, text)
}

// readHello reads what writeHello wrote.
func readHello(r io.Reader, v any) error {
	var first [len(preamble)]byte
	if _, err := io.ReadFull(r, first[:]); err != nil {
		return err
	}
	if string(first[:]) != preamble {
		return &RefusedError{
			Reason: fmt.Sprintf("the other side does not speak the protocol between nodes: it began with %q", first[:]),
			Remedy: "give the address of ServerUrl.Tcp, not that of the HTTP API",
		}
	}
	kind, text, err := readMessage(r, nil, greetingBytesMax)
	if err != nil {
		return err
	}
	if kind != kindGreeting {
		return &FrameError{Why: "it is no greeting"}
	}
	if err := json.Unmarshal(text, v); err != nil {
		return &FrameError{Why: "its greeting cannot be read: " + err.Error()}
	}
	return nil
}

// judge says why a greeting is refused, or nil. open says that nodes of other clusters may use its service.
func (g *greeting) judge(self Identity, open bool) *RefusedError {
	switch {
	case g.From.Instance == self.Instance:
		return &RefusedError{Reason: "the address leads back to the node itself"}
	case g.VersionMin > versionMax || g.VersionMax < versionMin:
		return &RefusedError{
			Reason: fmt.Sprintf("the nodes have no version of the protocol in common: one speaks %d to %d, the other %d to %d", g.VersionMin, g.VersionMax, versionMin, versionMax),
			Remedy: "upgrade the older node",
		}
	case open:
	case g.From.ClusterID != self.ClusterID:
		return &RefusedError{
			Reason: fmt.Sprintf("the node belongs to cluster %s, this one to %s", g.From.ClusterID, self.ClusterID),
			Remedy: "a node of another cluster has to join first", foreign: true,
		}
	case g.To != 0 && g.To != self.RaftID:
		return &RefusedError{Reason: fmt.Sprintf("the node that is wanted is not here: this is node %s", self.Tag)}
	case g.From.RaftID == self.RaftID:
		return &RefusedError{
			Reason: fmt.Sprintf("the node claims to be node %s, which is this one", self.Tag),
			Remedy: "its data directory may be a copy: start it with an empty one, and let it join",
		}
	}
	return nil
}

// judge says why a welcome is not what was hoped for, or nil.
func (w *welcome) judge(self Identity, to uint64, address string) *RefusedError {
	switch {
	case w.Refused != nil:
		// A node that refuses credentials does not say who it is. Its own credentials were verified
		// before the greeting, so it belongs to this cluster.
		anonymous := w.From.Instance == ""
		r := w.Refused
		return &RefusedError{
			By: address, Reason: r.Reason, Remedy: r.Remedy,
			Removed: r.Removed, Behind: r.Behind, Copied: r.Copied, Outdated: r.Outdated,
			byMember: anonymous || w.From.ClusterID == self.ClusterID && w.From.RaftID == to,
		}
	case w.From.Instance == self.Instance:
		return &RefusedError{Reason: fmt.Sprintf("%s leads back to this node", address)}
	case w.Version < versionMin || w.Version > versionMax:
		return &RefusedError{Reason: fmt.Sprintf("%s speaks version %d of the protocol", address, w.Version)}
	case to != 0 && w.From.RaftID != to:
		return &RefusedError{Reason: fmt.Sprintf("at %s is node %s, not the one that was expected", address, w.From.Tag)}
	}
	return nil
}
