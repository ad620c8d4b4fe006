package fraud_test

import (
	"context"
	"math"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/examples/fraud"
	"github.com/rookerydb/rookery/rookerytest"
)

// insertPayments stores n generated payments, and returns the expected profile of each customer.
func insertPayments(tb testing.TB, store *client.Store, n, customers int) map[string]*fraud.Profile {
	tb.Helper()
	ctx, want := tb.Context(), map[string]*fraud.Profile{}
	bulk := store.BulkInsert(ctx)
	for p := range fraud.Payments(1, n, customers) {
		if err := bulk.Store(ctx, &p, ""); err != nil {
			tb.Fatal(err)
		}
		w := want[p.Customer]
		if w == nil {
			w = &fraud.Profile{Customer: p.Customer}
			want[p.Customer] = w
		}
		w.Count++
		w.Total += p.Amount
		w.Squares += p.Amount * p.Amount
		w.Largest = max(w.Largest, p.Amount)
		if p.Country != p.Home {
			w.Abroad++
		}
	}
	if err := bulk.Close(); err != nil {
		tb.Fatal(err)
	}
	return want
}

func buildIndex(tb testing.TB, store *client.Store) {
	tb.Helper()
	if err := fraud.Build(tb.Context(), store, 10*time.Minute); err != nil {
		tb.Fatal(err)
	}
}

func mustGetProfile(ctx context.Context, tb testing.TB, store *client.Store, customer string) *fraud.Profile {
	tb.Helper()
	p, ok, err := fraud.ProfileOf(ctx, store, customer)
	if err != nil || !ok {
		tb.Fatalf("ProfileOf(%s): found %t, error %v; want a profile", customer, ok, err)
	}
	return p
}

func TestProfiles_MatchPaymentsAndDetectFraud(t *testing.T) {
	store := rookerytest.New(t)
	want := insertPayments(t, store, 20_000, 100)
	buildIndex(t, store)
	for customer, wantProfile := range want {
		got := mustGetProfile(t.Context(), t, store, customer)
		sumsMatch := math.Abs(got.Total-wantProfile.Total) < 0.001 && math.Abs(got.Squares-wantProfile.Squares) < 0.1
		if got.Count != wantProfile.Count || got.Abroad != wantProfile.Abroad || got.Largest != wantProfile.Largest || !sumsMatch {
			t.Errorf("profile = %+v, want %+v", got, wantProfile)
		}
	}

	seen, stolen, caught, falseAlarms := 0, 0, 0, 0
	for next := range fraud.Payments(1, 60_000, 100) { // the profiles were built from the first 20,000
		if seen++; seen <= 20_000 {
			continue
		}
		reason := fraud.Judge(want[next.Customer], next)
		switch {
		case next.Stolen && reason != "":
			caught++
			fallthrough
		case next.Stolen:
			stolen++
		case reason != "":
			falseAlarms++
		}
	}
	t.Logf("%d of %d thefts caught; %d of 40,000 payments were false alarms", caught, stolen, falseAlarms)
	if caught*100 < stolen*90 || falseAlarms > 20 {
		t.Error("want at least 9 in 10 thefts caught, and at most 20 false alarms")
	}
}
