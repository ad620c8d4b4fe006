package replication

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// destination is the progress record of a database outside the group that receives changes. All
// replicas share it. Each field only moves forward, so records can be merged in any order.
type destination struct {
	Key                  string // digest of the link, the peer, and the remote database and link
	Link, Peer           string
	Database, DatabaseID string
	Seen                 time.Time // when the destination was last in a session, accurate to a minute
	Acknowledged         time.Time `json:",omitzero"`
	MissedDeletes        bool      `json:",omitempty"`
	Streams              []stream  // the current stream comes first

	Marks string `json:",omitempty"` // the high-water marks of the destination's replicas, as one change vector
	// like Marks, but taken from the batches that the destination has sent over other links
	Received string `json:",omitempty"`
	// Rollbacks counts how often the destination has lost changes. Streams and Marks are reset each
	// time.
	Rollbacks int `json:",omitempty"`
	Resent    int `json:",omitempty"` // the value of Rollbacks when the destination last caught up after a rollback
}

// stream records the progress of a destination for one list of paths (see Paths). A new stream
// begins when the allowed paths change; earlier streams show which changes need not be sent again.
type stream struct {
	Paths []string
	Began time.Time
	Upto  map[string]int64 // by replica ID, the etag in that replica's feed
}

// position returns the etag in a replica's feed up to which the destination needs no more changes.
func (d *destination) position(replica string) int64 {
	if len(d.Streams) == 0 {
		return 0
	}
	return d.Streams[0].Upto[replica]
}

func (d *destination) findStream(paths []string) *stream {
	for i := range d.Streams {
		if slices.Equal(d.Streams[i].Paths, paths) {
			return &d.Streams[i]
		}
	}
	return nil
}

// advance raises the stream's positions to upto, and reports whether any of them changed.
func (s *stream) advance(upto map[string]int64) (changed bool) {
	for replica, etag := range upto {
		if etag > s.Upto[replica] {
			if s.Upto == nil {
				s.Upto = map[string]int64{}
			}
			s.Upto[replica], changed = etag, true
		}
	}
	return changed
}

// merge merges another record of the same destination into d, and reports whether d changed.
func (d *destination) merge(other *destination) (changed bool) {
	keepLater := func(local *time.Time, remote time.Time) {
		if remote.After(*local) {
			*local, changed = remote, true
		}
	}
	keepLater(&d.Seen, other.Seen)
	keepLater(&d.Acknowledged, other.Acknowledged)
	if other.MissedDeletes && !d.MissedDeletes {
		d.MissedDeletes, changed = true, true
	}
	if other.Resent > d.Resent {
		d.Resent, changed = other.Resent, true
	}
	if other.Rollbacks < d.Rollbacks {
		return changed
	}
	if other.Rollbacks > d.Rollbacks {
		d.Rollbacks, d.Streams, changed = other.Rollbacks, nil, true
		d.Marks, d.Received = "", ""
	}
	changed = mergeMarks(&d.Marks, other.Marks) || changed
	changed = mergeMarks(&d.Received, other.Received) || changed
	for _, remote := range other.Streams {
		if local := d.findStream(remote.Paths); local != nil {
			keepLater(&local.Began, remote.Began)
			changed = local.advance(remote.Upto) || changed
		} else if n := len(d.Streams); n < streamsMax || remote.Began.After(d.Streams[n-1].Began) {
			remote.Upto = maps.Clone(remote.Upto)
			d.Streams, changed = append(d.Streams[:min(n, streamsMax-1)], remote), true
		}
		slices.SortFunc(d.Streams, func(a, b stream) int { return cmp.Or(b.Began.Compare(a.Began), slices.Compare(a.Paths, b.Paths)) })
	}
	return changed
}
