package sharding

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/client"
)

// Each database has these compare-exchange values.
const (
	idKey     = "sharding/id"     // a random ID, which does not depend on the URL or the replica
	shardsKey = "sharding/shards" // the IDs of all databases of the shop, by shard
)

// registerShards records the list of databases in each of them. It checks all databases first, so
// a rejected list is not recorded. If it is interrupted, a call with the same list completes it.
func registerShards(ctx context.Context, stores []*client.Store) error {
	ids, err := loadIDs(ctx, stores)
	if err != nil {
		return err
	}
	for shard, store := range stores {
		recorded, ok, err := client.LoadValue[[]string](ctx, store, shardsKey)
		if err != nil {
			return fmt.Errorf("open shard %d: %w", shard, err)
		}
		if !ok {
			continue
		}
		if err := checkShards(ids, recorded.Value, shard); err != nil {
			return err
		}
	}
	for shard, store := range stores {
		recorded, _, err := client.PutValue(ctx, store, client.Value[[]string]{Key: shardsKey, Value: ids})
		if err != nil {
			return fmt.Errorf("open shard %d: %w", shard, err)
		}
		// Another process may have recorded its list since the check.
		if err := checkShards(ids, recorded.Value, shard); err != nil {
			return err
		}
	}
	return nil
}

// loadIDs returns the distinct IDs of the databases. A database gets its ID on first use.
func loadIDs(ctx context.Context, stores []*client.Store) ([]string, error) {
	var ids []string
	for shard, store := range stores {
		id, _, err := client.PutValue(ctx, store, client.Value[string]{Key: idKey, Value: rand.Text()})
		if err != nil {
			return nil, fmt.Errorf("open shard %d: %w", shard, err)
		}
		if other := slices.Index(ids, id.Value); other >= 0 {
			return nil, fmt.Errorf("shards %d and %d are the same database", other, shard)
		}
		ids = append(ids, id.Value)
	}
	return ids, nil
}

// checkShards compares ids with the list that the given shard has recorded.
func checkShards(ids, recorded []string, shard int) error {
	if len(ids) != len(recorded) {
		return fmt.Errorf("got %d shards, but shard %d belongs to a shop with %d", len(ids), shard, len(recorded))
	}
	for i := range ids {
		if ids[i] != recorded[i] {
			return fmt.Errorf("shard %d belongs to a shop that has another database as shard %d", shard, i)
		}
	}
	return nil
}
