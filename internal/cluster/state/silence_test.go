package state_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

func TestSilenceAlert_IsBoundedAndStored(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	s := &state.State{ClusterID: "id", Nodes: []state.Node{{Tag: "A"}}}
	f := func(requestID string, silence state.Silence, wantOK bool, wantCount int) {
		t.Helper()
		var result state.Result
		s, result = state.Apply(s, state.Entry{Index: s.Index + 1, At: now, RequestID: requestID, Command: state.SilenceAlert{Silence: silence}})
		if (result.Err == nil) != wantOK || len(s.Silences()) != wantCount {
			t.Fatalf("%+v: got %d silences and error %v, want %d", silence, len(s.Silences()), result.Err, wantCount)
		}
	}
	f("", state.Silence{Forever: true}, false, 0)
	f("", state.Silence{AlertID: "a", Database: "Deleted", Forever: true}, true, 0)
	f("retried", state.Silence{AlertID: "a", Forever: true}, true, 1)
	f("", state.Silence{AlertID: "a"}, true, 0)
	f("retried", state.Silence{AlertID: "a", Forever: true}, true, 0)
	f("", state.Silence{AlertID: "postponed", PostponedUntil: now.Add(time.Hour)}, true, 1)
	f("", state.Silence{AlertID: "dismissed", DismissedAt: now}, true, 2)
	decoded, err := state.DecodeState(state.AppendState(nil, s))
	if err != nil || !slices.Equal(decoded.Silences(), s.Silences()) {
		t.Fatalf("the snapshot has lost silences; error %v", err)
	}
	for count := 3; count <= state.SilencesMax+1; count++ { // the last one evicts the dismissal
		f("", state.Silence{AlertID: fmt.Sprint(count), Forever: true}, true, min(count, state.SilencesMax))
	}
	f("", state.Silence{AlertID: "b", DismissedAt: now}, false, state.SilencesMax)
	now = now.Add(time.Hour)
	f("", state.Silence{AlertID: "b", DismissedAt: now}, true, state.SilencesMax)
}
