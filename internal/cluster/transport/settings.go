package transport

import "fmt"

// Met is what a member has said in its last greeting. Builds and settings change only with a start, after which a node greets anew.
type Met struct {
	Identity
	Settings map[string]string // must not be changed
}

// Met returns the last greeting of a member. It is false if that has not connected to this node yet.
func (e *Endpoint) Met(id uint64) (Met, bool) {
	cluster := e.o.Self().ClusterID
	e.mu.Lock()
	defer e.mu.Unlock()
	m, ok := e.met[id]
	return m, ok && m.ClusterID == cluster // a node keeps its endpoint when it joins another cluster
}

// meet remembers the greeting of a member that was admitted.
func (e *Endpoint) meet(g *greeting) {
	if e.o.Services[g.Service].Open { // Admit was not asked
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.met[g.From.RaftID] = Met{Identity: g.From, Settings: g.Settings}
}

// compareSettings says why this node does not join the cluster of the node that greets, or nil.
func (e *Endpoint) compareSettings(g *greeting, self Identity) *RefusedError {
	if g.From.ClusterID == self.ClusterID {
		return nil
	}
	at := func(url string) string {
		if url == "" {
			return ""
		}
		return fmt.Sprintf(" (%.100s)", url)
	}
	for _, name := range e.o.EqualAtJoin {
		if theirs, ok := g.Settings[name]; ok && theirs != e.o.Settings[name] {
			return &RefusedError{
				Reason: fmt.Sprintf("%s is %.40s on node %.4s%s and %s on the joining node%s", name, theirs, g.From.Tag, at(g.From.URL), e.o.Settings[name], at(self.URL)),
				Remedy: "restart the joining node with the value of the cluster",
			}
		}
	}
	return nil
}

// IsEarlyBuild reports whether the other node runs one of the first builds that had clusters. They tell no version, and are known by not counting their starts.
func (c *Conn) IsEarlyBuild() bool { return c.Version == 1 && c.Peer.Starts == 0 }
