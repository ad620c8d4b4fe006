package transport

import "fmt"

// PeerInfo holds the information that a member sent in its last handshake. The member's build and
// settings change only with a restart, after which it performs a new handshake.
type PeerInfo struct {
	Identity
	Settings map[string]string // must not be modified
}

// PeerInfo returns what a member reported in its last handshake. It reports false if that member
// has not connected to this node yet.
func (e *Endpoint) PeerInfo(id uint64) (PeerInfo, bool) {
	clusterID := e.options.Self().ClusterID
	e.mu.Lock()
	defer e.mu.Unlock()
	info, ok := e.peerInfos[id]
	// The endpoint survives a move of this node to another cluster, so info may be about a member
	// of the former cluster.
	return info, ok && info.ClusterID == clusterID
}

// recordPeerInfo records the handshake of an admitted member.
func (e *Endpoint) recordPeerInfo(req *handshakeRequest) {
	// For a service with Service.Open set, Options.Admit has not checked that the node is a member.
	if e.options.Services[req.Service].Open {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.peerInfos[req.From.RaftID] = PeerInfo{Identity: req.From, Settings: req.Settings}
}

// compareSettings returns the reason why this node's settings prevent it from joining the cluster
// of the requesting node, or nil. The cluster dials the node that it wants to add, so the joining
// node is the one that receives the request.
func (e *Endpoint) compareSettings(req *handshakeRequest, self Identity) *RefusedError {
	if req.From.ClusterID == self.ClusterID {
		return nil
	}
	formatURL := func(url string) string {
		if url == "" {
			return ""
		}
		return fmt.Sprintf(" (%.100s)", url)
	}
	for _, name := range e.options.EqualAtJoin {
		if remoteValue, ok := req.Settings[name]; ok && remoteValue != e.options.Settings[name] {
			return &RefusedError{
				Reason: fmt.Sprintf("%s is %.40s on node %.4s%s and %s on the joining node%s", name, remoteValue,
					req.From.Tag, formatURL(req.From.URL), e.options.Settings[name], formatURL(self.URL)),
				Remedy: "restart the joining node with the cluster's value",
			}
		}
	}
	return nil
}

// IsEarlyBuild reports whether the peer runs one of the first builds that supported clusters. Those
// builds speak protocol version 1, and send neither Identity.Build nor Identity.Starts.
func (c *Conn) IsEarlyBuild() bool { return c.Version == 1 && c.Peer.Starts == 0 }
