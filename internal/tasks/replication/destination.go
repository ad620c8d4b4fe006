package replication

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// destination is the progress record of a database outside the group that receives changes. All
// replicas of this group share it, and store it as JSON. Records can be merged in any order: the
// record with more Rollbacks supplies the progress, and otherwise each field only moves forward.
type destination struct {
	Key string // digest of Link, Peer, and the remote side's group ID and link name
	// Link and Peer are as in Session.
	Link, Peer string
	// the remote database's name and group ID
	Database, DatabaseID string
	Seen                 time.Time // when the destination was last in a session, accurate to a minute
	// when the destination last acknowledged a batch or an offer
	Acknowledged time.Time `json:",omitzero"`
	// tombstones were purged before the destination received them
	MissedDeletes bool     `json:",omitempty"`
	Streams       []stream // at most streamsMax, sorted with the current stream first

	// Marks holds the high-water marks (see external_rollback.go) of the destination's replicas,
	// merged into one change vector.
	Marks string `json:",omitempty"`
	// Received is like Marks, but is taken from the batches that the destination has sent here over
	// other links, and from what its replicas have reported about each other.
	Received string `json:",omitempty"`
	// Rollbacks counts how often the destination was found to have lost changes. Streams, Marks and
	// Received are reset each time.
	Rollbacks int `json:",omitempty"`
	Resent    int `json:",omitempty"` // the value of Rollbacks when the destination last caught up after a rollback

	// A new destination may have been rolled back before this record existed, so that no mark
	// reveals it. FirstPass tracks the pass that sends it even the changes that it once held.
	FirstPass passState `json:",omitempty"`
}

// passState is the state of destination.FirstPass. It only increases.
type passState int

const (
	passNotNeeded passState = iota
	passPending
	passComplete
)

// stream records the progress of a destination for one list of paths (see Paths). A new stream
// begins when the allowed paths change; earlier streams show which changes need not be sent again.
type stream struct {
	Paths []string
	Began time.Time
	// Upto maps the ID of each replica of this group to the etag in its change feed up to which the
	// destination has the changes that Paths allows.
	Upto map[string]int64
}

// position returns the etag in the feed of one of this group's replicas up to which the destination
// needs no more changes.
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

// advance raises the stream's positions to the given etags, and reports whether any of them
// changed.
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
// Streams and marks from before a rollback are obsolete, so they are taken only from the record
// with the higher Rollbacks, or from both if the counts are equal. Beyond streamsMax, the oldest
// stream is dropped.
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
	if other.FirstPass > d.FirstPass {
		d.FirstPass, changed = other.FirstPass, true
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
