package sharding

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"
)

const (
	// Buckets is the number of buckets into which IDs are hashed.
	Buckets = 1 << 20
	// ShardsMax bounds the work of GenerateID, and the requests of a query on all shards.
	ShardsMax = 256
	// attemptsPerShard times the number of shards is the most IDs that GenerateID tries.
	attemptsPerShard = 64
)

// Bucket returns the XXH64 hash of the lower-case ID, modulo Buckets. It ignores case because the
// database does.
func Bucket(id string) int {
	return int(xxhash.Sum64String(strings.ToLower(id)) % Buckets)
}

// A Layout divides the buckets into contiguous ranges of nearly equal size, one for each shard.
// Shards are numbered from 0. Create a Layout with NewLayout.
type Layout struct {
	shards int
}

// NewLayout returns the layout for 1 to ShardsMax shards.
func NewLayout(shards int) (Layout, error) {
	if shards < 1 || shards > ShardsMax {
		return Layout{}, fmt.Errorf("got %d shards, want 1 to %d", shards, ShardsMax)
	}
	return Layout{shards}, nil
}

// Shard returns the shard that holds the document with the given ID.
func (l Layout) Shard(id string) int {
	return Bucket(id) * l.shards / Buckets
}

// GenerateID returns the first of the IDs base.0, base.1, ... that falls on the given shard. The
// same arguments give the same ID, and different bases give different IDs.
//
// With n shards, each attempt succeeds with probability 1/n, so GenerateID computes n hashes on
// average. It returns an error after 64n attempts. For a uniform hash, the probability of that is
// (1-1/n)^(64n), which is below 10^-27.
func (l Layout) GenerateID(base string, shard int) (string, error) {
	if shard < 0 || shard >= l.shards {
		return "", fmt.Errorf("got shard %d, want 0 to %d", shard, l.shards-1)
	}
	attemptsMax := attemptsPerShard * l.shards
	for attempt := range attemptsMax {
		id := base + "." + strconv.Itoa(attempt)
		if l.Shard(id) == shard {
			return id, nil
		}
	}
	return "", fmt.Errorf("found no ID for %q on shard %d in %d attempts", base, shard, attemptsMax)
}
