package replication

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// destination is what all replicas know of a database outside the group that gets changes. Each part of it is true by itself, so records are merged in any order.
type destination struct {
	Key                  string // of link, peer, and the other side's database and link
	Link, Peer           string
	Database, DatabaseID string
	Seen                 time.Time // in a session, to the minute
	Acknowledged         time.Time `json:",omitzero"`
	MissedDeletes        bool      `json:",omitempty"`
	Streams              []stream  // the one in use first

	Marks     string `json:",omitempty"` // the high-water marks of its replicas, as one change vector
	Received  string `json:",omitempty"` // likewise, from the batches that it has sent over other links
	Rollbacks int    `json:",omitempty"` // how often it has lost changes; Streams and Marks count from the last time
	Resent    int    `json:",omitempty"` // after which of those rollbacks it has caught up
}

// stream says how far a destination has what some paths allow.
type stream struct {
	Paths []string
	Began time.Time
	Upto  map[string]int64 // in the feed of each replica
}

// position returns up to which etag of a replica the destination needs nothing any more.
func (d *destination) position(replica string) int64 {
	if len(d.Streams) == 0 {
		return 0
	}
	return d.Streams[0].Upto[replica]
}

func (d *destination) streamOf(paths []string) *stream {
	for i := range d.Streams {
		if slices.Equal(d.Streams[i].Paths, paths) {
			return &d.Streams[i]
		}
	}
	return nil
}

// raise reports whether any position has grown.
func (s *stream) raise(upto map[string]int64) (changed bool) {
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

// merge takes over what another record of the destination knows, and reports whether that was anything.
func (d *destination) merge(other *destination) (changed bool) {
	later := func(mine *time.Time, theirs time.Time) {
		if theirs.After(*mine) {
			*mine, changed = theirs, true
		}
	}
	later(&d.Seen, other.Seen)
	later(&d.Acknowledged, other.Acknowledged)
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
	for _, theirs := range other.Streams {
		if mine := d.streamOf(theirs.Paths); mine != nil {
			later(&mine.Began, theirs.Began)
			changed = mine.raise(theirs.Upto) || changed
		} else if n := len(d.Streams); n < streamsMax || theirs.Began.After(d.Streams[n-1].Began) {
			theirs.Upto = maps.Clone(theirs.Upto)
			d.Streams, changed = append(d.Streams[:min(n, streamsMax-1)], theirs), true
		}
		slices.SortFunc(d.Streams, func(a, b stream) int { return cmp.Or(b.Began.Compare(a.Began), slices.Compare(a.Paths, b.Paths)) })
	}
	return changed
}
