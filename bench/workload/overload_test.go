package workload

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestCheckOutcomes_ReportsOnlyObservedRecovery(t *testing.T) {
	const end = time.Second
	slowAt := func(after time.Duration) []requestTiming {
		return []requestTiming{{due: end + after, latency: 2 * recoveredLatency}}
	}
	tests := []struct {
		name         string
		outcomes     overloadOutcomes
		wantRecovery []float64
		wantErr      string
	}{
		{"in time", overloadOutcomes{served: slowAt(3 * time.Second)}, []float64{3}, "<nil>"},
		{"late", overloadOutcomes{served: slowAt(15 * time.Second)}, []float64{15}, "recovery is 15.0 s, want at most 10"},
		{"never", overloadOutcomes{served: slowAt(recoveryWindow - time.Millisecond)}, nil, "the node has not recovered after 20s, want at most 10s"},
		{"failed request", overloadOutcomes{failed: slowAt(4 * time.Second)}, []float64{4}, "failed is 1.0 requests, want at most 0"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			r := &overloadRound{results: new(results), load: new(overloadGenerator)}
			tt.outcomes.refused = []requestTiming{{latency: time.Millisecond}}
			r.checkOutcomes(&tt.outcomes, 1, end)

			var recovery []float64
			for _, result := range r.results.list {
				if result.Name == "/recovery" {
					recovery = result.Rounds
				}
			}
			if !slices.Equal(recovery, tt.wantRecovery) {
				t.Errorf("recovery = %v, want %v", recovery, tt.wantRecovery)
			}
			if got := fmt.Sprint(errors.Join(r.missed...)); got != tt.wantErr {
				t.Errorf("missed goals: %s, want %s", got, tt.wantErr)
			}
		})
	}
}
