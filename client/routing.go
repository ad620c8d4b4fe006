package client

import (
	"context"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/client/internal/speedtest"
)

// do sends a request on behalf of the session. It tries the session's preferred node first, and
// accepts only nodes that have the session's writes.
func (s *Session) do(ctx context.Context, c *call) (*response, error) {
	c.minPosition = s.position
	c.route = route{key: s.options.RoutingKey, preferredURL: s.pinnedNode}
	if c.effect == readOnly && s.pinnedNode == "" && c.route.key == "" {
		c.route = s.readRoute
	}
	return s.store.do(ctx, c)
}

// write sends a write that must be applied at most once. On return, c.write is non-nil only if the
// write failed and may have been applied.
func (s *Session) write(ctx context.Context, c *call) (*response, error) {
	if err := s.store.ensureTopology(ctx); err != nil {
		return nil, err
	}
	s.hasWritten = true
	if c.effect == nonIdempotent {
		s.store.assignWriteID(c)
	}
	resp, err := s.do(ctx, c)
	if w := c.write; w != nil {
		// Retry once: the receipt may have replicated by now, or the node may have recovered.
		if w.uncertainErr != nil && is[*NodesDownError](err) {
			resp, err = s.do(ctx, c)
		}
		if err != nil && w.uncertainErr != nil {
			return nil, w.asUncertain(err)
		}
		c.write = nil
		s.store.writers.put(w)
	}
	if err == nil {
		s.pinnedNode, s.position = resp.node, advancePosition(s.position, resp.header.Get(positionHeader))
	}
	return resp, err
}

// Position returns an opaque token that covers all writes saved by the session, as well as the
// writes covered by its [SessionOptions.After]. A later session, even in another process, is
// guaranteed to see these writes if it is given the token as its After option.
//
// The position does not cover cluster-wide saves, and is empty if the database has only one node.
// In these cases, a query of the later session needs [WaitForNonStale] to see the writes.
func (s *Session) Position() string { return s.position }

// advancePosition adds an entry to a position, replacing an older entry for the same replica. A
// position has the form of a change vector: its entries are "<node tag>:<etag>-<database ID>".
func advancePosition(position, entry string) string {
	_, replica, ok := strings.Cut(entry, "-")
	if !ok {
		return position
	}
	entries := strings.FieldsFunc(position, func(c rune) bool { return c == ',' || c == ' ' })
	i := slices.IndexFunc(entries, func(e string) bool { return strings.HasSuffix(e, "-"+replica) })
	switch {
	case i < 0:
		entries = append(entries, entry)
	case len(entry) > len(entries[i]) || len(entry) == len(entries[i]) && entry > entries[i]:
		// Only the etags differ, so comparing length and then text compares them as numbers.
		entries[i] = entry
	}
	return strings.Join(entries, ", ")
}

// readRoute chooses the node for the reads of a new session.
func (s *Store) readRoute() route {
	switch s.config.ReadBalance {
	case RoundRobin:
		return route{rotation: int(s.sessionCount.Add(1)-1) & rotationMask}
	case FastestNode:
		return route{preferredURL: s.fastestNode()}
	default:
		return route{}
	}
}

// rotationMask keeps route.rotation non-negative on platforms where int has 32 bits.
const rotationMask = 1<<30 - 1

// fastestNode returns the URL of the member that was fastest in the last speed test, if any.
func (s *Store) fastestNode() string {
	return s.speed.Fastest(s.goroutines, s.nodes.version(), func() speedtest.Checks {
		checks := speedtest.Checks{}
		for _, n := range s.nodes.topology().nodes {
			if n.role == "Member" && !s.nodes.isFailed(n.url) {
				checks[n.url] = func(ctx context.Context) bool { return s.isHealthy(ctx, n) }
			}
		}
		return checks
	})
}
