package acme

import (
	"crypto/x509"
	"strings"
	"testing"
	"time"
)

var noon = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

// Each case gives the lifetime in days, the window that the CA suggests, and the earliest and
// latest expected renewal in hours after the certificate was issued.
func TestPickRenewalTime_StaysWithinLifetime(t *testing.T) {
	hour := func(n int) time.Time { return noon.Add(time.Duration(n) * time.Hour) }
	wantRenewalBetween := func(days int, start, end time.Time, minHours, maxHours int) {
		t.Helper()
		got := (&State{IssuedAt: noon}).pickRenewalTime(&x509.Certificate{NotBefore: noon, NotAfter: hour(24 * days)}, start, end)
		if got.Before(hour(minHours)) || got.After(hour(maxHours)) {
			t.Errorf("lifetime of %d days: renewal after %v, want after %d to %d hours", days, got.Sub(noon), minHours, maxHours)
		}
	}
	var none time.Time
	wantRenewalBetween(6, none, none, 4*24, 4*24)
	wantRenewalBetween(45, none, none, 30*24, 30*24)
	wantRenewalBetween(90, none, none, 60*24, 60*24)
	wantRenewalBetween(90, hour(100), hour(110), 100, 110)
	wantRenewalBetween(90, hour(110), hour(100), 60*24, 60*24) // invalid window
	wantRenewalBetween(90, hour(-20), hour(-10), 1, 1)         // a window in the past: wait for an hour
	// a window after the expiration: renew at 90% of the lifetime
	wantRenewalBetween(90, hour(9000), hour(9001), 81*24, 81*24)
}

func FuzzPersistentRecord(f *testing.F) {
	p := persistentRecord{issuers: []string{"ca.test"}, account: "https://ca.test/a?n=1", wildcard: true, now: noon}
	for text, want := range map[string]bool{
		p.text(): true, "CA.test. ;policy=Wildcard;accounturi=" + p.account: true, p.text() + "; persistUntil=4000000000": true,
		p.text() + "; persistUntil=1": false, "ca.test; accounturi=" + p.account: false, "other." + p.text(): false,
		strings.Replace(p.text(), "n=1", "n=2", 1): false,
	} {
		if f.Add(text); p.accepts(text) != want {
			f.Errorf("accepts(%q) is wrong, want %v", text, want)
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		if p.accepts(text) && !strings.Contains(text, p.account) {
			t.Errorf("accepts(%q) = true, want false for a record without the account", text)
		}
	})
}
