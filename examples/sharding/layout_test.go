package sharding_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/examples/sharding"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestBucket_IsXXH64OfLowerCaseID(t *testing.T) {
	hashes := map[string]uint64{"": 0xef46db3751d8e999, "abc": 0x44bc2cf5ad770999, "AbC": 0x44bc2cf5ad770999}
	for id, hash := range hashes {
		if got, want := sharding.Bucket(id), int(hash&0xfffff); got != want {
			t.Errorf("Bucket(%q) = %d, want %d", id, got, want)
		}
	}
}

func TestShard_SpreadsSequentialIDsEvenly(t *testing.T) {
	var counts [7]int
	layout, err := sharding.NewLayout(len(counts))
	check(t, err)
	for i := range 5000 * len(counts) {
		counts[layout.Shard("customers/"+strconv.Itoa(i))]++
	}
	for shard, got := range counts {
		if got < 4750 || got > 5250 {
			t.Errorf("shard %d has %d IDs, want 5000 within 5%%", shard, got)
		}
	}
}

func TestGenerateID_HitsEveryShardOfEveryLayout(t *testing.T) {
	shardsMax := sharding.ShardsMax
	if testing.Short() {
		shardsMax = 64
	}
	for shards := 1; shards <= shardsMax; shards++ {
		layout, err := sharding.NewLayout(shards)
		check(t, err)
		for want := range shards {
			base := fmt.Sprintf("Orders/%d-%d", shards, want)
			id, err := layout.GenerateID(base, want)
			check(t, err)
			if got := layout.Shard(id); got != want {
				t.Fatalf("%s falls on shard %d of %d, want %d", id, got, shards, want)
			}
			// The suffix is the number of failed attempts, which must stay far below the limit.
			attempts, err := strconv.Atoi(strings.TrimPrefix(id, base+"."))
			check(t, err)
			if attempts > 16*shards {
				t.Errorf("%s took %d attempts, want at most %d", id, attempts, 16*shards)
			}
		}
	}
}

func TestLayout_RejectsNumbersOutOfRange(t *testing.T) {
	for _, shards := range []int{-1, 0, sharding.ShardsMax + 1} {
		if _, err := sharding.NewLayout(shards); err == nil {
			t.Errorf("NewLayout(%d) succeeded", shards)
		}
	}
	layout, err := sharding.NewLayout(3)
	check(t, err)
	for _, shard := range []int{-1, 3} {
		if _, err := layout.GenerateID("orders/1", shard); err == nil {
			t.Errorf("GenerateID succeeded for shard %d of 3", shard)
		}
	}
}
