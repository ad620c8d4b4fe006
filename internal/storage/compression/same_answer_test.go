package compression_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage/compression"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
)

// TestOptions_GiveTheSameAnswer writes the same orders with dictionaries, without them, and with
// memory wiping. After each transaction, every variant must read exactly the values that were
// committed.
func TestOptions_GiveTheSameAnswer(t *testing.T) {
	tiertest.Medium(t)
	tiertest.SkipUnderRace(t)
	seeds := uint64(6)
	if testing.Short() {
		seeds = 1
	}
	for seed := range seeds {
		for name, opts := range map[string]compression.Options{
			"early dictionaries": {TrainAfterValues: 64}, "no dictionaries": {TrainAfterValues: 1 << 30},
			"wiped memory": {TrainAfterValues: 64, Wipe: true},
		} {
			t.Run(fmt.Sprintf("seed=%d/%s", seed, name), func(t *testing.T) {
				trained := runRandomHistory(t, opts, seed)
				if wantNone := opts.TrainAfterValues > 64; wantNone == (trained > 0) {
					t.Errorf("%d dictionaries were trained, want some if TrainAfterValues is 64, and otherwise none", trained)
				}
			})
		}
	}
}

// runRandomHistory runs a random sequence of commits, rollbacks, trainings and restarts that
// depends only on seed, and checks the store after each step. It returns the number of dictionaries
// trained.
func runRandomHistory(t *testing.T, opts compression.Options, seed uint64) (trained int) {
	t.Helper()
	s := openStore(t, memfs.New(memfs.WithoutCrashTracking()), opts)
	defer s.close(t)
	orders, random := compressiontest.NewOrders(seed), rand.New(rand.NewPCG(seed, 1))
	want := map[string][]byte{}
	for step := range 60 {
		orders.Era = step / 30
		changed, w := maps.Clone(want), s.begin(t)
		for range 1 + random.IntN(20) {
			key := fmt.Sprintf("orders/%d", random.IntN(100))
			changed[key] = orders.Next()
			w.put(t, "Orders", key, changed[key])
		}
		if random.IntN(5) == 0 {
			w.rollback()
		} else {
			w.commit(t)
			want = changed
		}
		n, err := s.svc.Train()
		if err != nil {
			t.Fatal(err)
		}
		trained += n
		if random.IntN(8) == 0 {
			s.reopen(t)
		}
		s.wantValues(t, want)
		s.check(t)
	}
	return trained
}
