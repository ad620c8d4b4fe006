// Package sharding is a sample that spreads documents over several databases by a hash of the ID.
//
// A [Layout] maps IDs to shards, and generates IDs that fall on a wanted shard. A [Shop] uses it to
// keep each order on the shard of its customer, so that one transaction can change both. The
// servers know nothing about this: each shard is an ordinary database.
package sharding
