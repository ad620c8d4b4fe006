package client

import (
	"context"
	"slices"
	"strings"
)

// do sends a request of the session: to the node that the session prefers, and only to one that has the session's writes.
func (s *Session) do(ctx context.Context, c *call) (*answer, error) {
	c.after = s.position
	c.route = route{key: s.options.RoutingKey, prefer: s.home}
	if c.effect == reads && s.home == "" && c.route.key == "" {
		c.route = s.reads
	}
	return s.store.do(ctx, c)
}

// write sends a write that takes effect once. Afterwards c.write is only set if the write failed and may have been applied.
func (s *Session) write(ctx context.Context, c *call) (*answer, error) {
	if err := s.store.needTopology(ctx); err != nil {
		return nil, err
	}
	if c.effect == once {
		s.store.retryable(c)
	}
	a, err := s.do(ctx, c)
	if w := c.write; w != nil {
		if w.doubt != nil && is[*NodesDownError](err) { // by now its receipt may have arrived, or its node may answer again
			a, err = s.do(ctx, c)
		}
		if err != nil && w.doubt != nil {
			return nil, w.explain(err)
		}
		c.write = nil
		s.store.writers.give(w)
	}
	if err == nil {
		s.home, s.position = a.node, advance(s.position, a.header.Get(positionHeader))
	}
	return a, err
}

// Position stands for all that the session has saved, and for its SessionOptions.After. Pass it as After to a later session, also in another process, and that one
// reads these writes. It is empty while the database has only one node.
func (s *Session) Position() string { return s.position }

// advance adds an entry such as A:7-ID to a position, in place of the earlier one of that replica.
func advance(position, entry string) string {
	_, replica, ok := strings.Cut(entry, "-")
	if !ok {
		return position
	}
	entries := strings.FieldsFunc(position, func(c rune) bool { return c == ',' || c == ' ' })
	i := slices.IndexFunc(entries, func(e string) bool { return strings.HasSuffix(e, "-"+replica) })
	switch {
	case i < 0:
		entries = append(entries, entry)
	case len(entry) > len(entries[i]) || len(entry) == len(entries[i]) && entry > entries[i]: // they differ in their numbers only
		entries[i] = entry
	}
	return strings.Join(entries, ", ")
}

// readRoute chooses the node for the reads of a new session.
func (s *Store) readRoute() route {
	switch s.config.ReadBalance {
	case RoundRobin:
		return route{turn: int(s.sessions.Add(1)-1) & turnMask}
	case FastestNode:
		return route{prefer: s.fastestNode()}
	default:
		return route{}
	}
}

// turnMask keeps a turn positive where int has 32 bits.
const turnMask = 1<<30 - 1
