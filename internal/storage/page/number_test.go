package page_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/storage/page"
)

func TestRunLenForValue_AllowsForOneHeader(t *testing.T) {
	check := func(bytes, want int) {
		t.Helper()
		if got := page.RunLenForValue(bytes); got != want {
			t.Errorf("RunLenForValue(%d) = %d, want %d", bytes, got, want)
		}
	}
	check(0, 1)
	check(page.PayloadBytes, 1)
	check(page.PayloadBytes+1, 2) // only the first page has a header
	check(page.PayloadBytes+page.SizeBytes, 2)
	check(page.PayloadBytes+page.SizeBytes+1, 3)
	check(page.OverflowBytesMax, page.RunPagesMax)
	check(page.OverflowBytesMax+1, page.RunPagesMax+1)
}

func TestRunLen_CountsPagesOfOverflowOnly(t *testing.T) {
	p := make([]byte, page.SizeBytes)
	page.Init(p, 9, page.Overflow)
	page.SetOverflowBytes(p, 20_000)
	if got, want := page.RunLen(p), 3; got != want {
		t.Errorf("overflow: got %d, want %d", got, want)
	}
	page.Init(p, 9, page.Leaf)
	page.SetOverflowBytes(p, 20_000)
	if got, want := page.RunLen(p), 1; got != want {
		t.Errorf("leaf: got %d, want %d", got, want)
	}
}
