package subscription

import (
	"slices"
	"testing"
	"time"
)

// runPaced simulates subscriptions that each save again after a pause and the given delay, on two
// processors. It returns the saves per second and the longest pause, without the initial burst.
func runPaced(subscriptions int, delay time.Duration) (rate int, longest time.Duration) {
	const warmUp, seconds = 2 * time.Second, 4
	p := pacer{processors: 2}
	start := time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC)
	clients, due := make([]pacerClient, subscriptions), make([]time.Duration, subscriptions)
	saves := 0
	for now := time.Duration(0); now < warmUp+seconds*time.Second; now = slices.Min(due) {
		i := slices.Index(due, now)
		pause := p.reserve(&clients[i], saveCost, start.Add(now))
		due[i] = now + pause + delay
		if now >= warmUp {
			saves++
			longest = max(longest, pause)
		}
	}
	return saves / seconds, longest
}

func TestPacer_PausesOnlyManyBusySubscriptions(t *testing.T) {
	t.Parallel()
	f := func(subscriptions int, delay time.Duration, rateMin, rateMax int, longestMax time.Duration) {
		t.Helper()
		if rate, longest := runPaced(subscriptions, delay); rate < rateMin || rate > rateMax || longest > longestMax {
			t.Errorf("%d subscriptions with a delay of %v: got %d saves per second and a pause of %v, want %d to %d and at most %v",
				subscriptions, delay, rate, longest, rateMin, rateMax, longestMax)
		}
	}
	f(1, 100*time.Microsecond, 10_000, 10_000, 0)
	f(unpacedSubscriptionsMax, time.Millisecond, 8000, 8000, 0)
	f(50, 200*time.Millisecond, 250, 250, 0) // below the rate limit
	f(500, pauseMax, 1000, 1000, 0)          // each has been quiet for long enough
	f(50, time.Millisecond, 375, 425, 150*time.Millisecond)
	f(500, time.Millisecond, 950, 1150, pauseMax)
}
