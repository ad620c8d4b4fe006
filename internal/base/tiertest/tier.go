package tiertest

import (
	"os"
	"testing"
)

// Medium skips the test under -short, unless ROOKERY_MEDIUM_TESTS is set.
func Medium(tb testing.TB) {
	tb.Helper()
	if testing.Short() && os.Getenv("ROOKERY_MEDIUM_TESTS") == "" {
		tb.Skip("medium test: run without -short, or set ROOKERY_MEDIUM_TESTS=1")
	}
}

// MediumUnderRace calls [Medium] if the race detector is enabled, and otherwise does nothing. It is
// for a test that is normally short, but that the race detector makes many times slower.
func MediumUnderRace(tb testing.TB) {
	tb.Helper()
	if Race {
		Medium(tb)
	}
}

// SkipUnderRace skips an expensive test under the race detector. It is for tests that run their
// steps sequentially, so that the detector would find nothing in them.
func SkipUnderRace(tb testing.TB) {
	tb.Helper()
	if Race {
		tb.Skip("sequential test that is too slow under the race detector")
	}
}

// SkipUnderEmulator skips the test if ROOKERY_EMULATOR is set, as it is in "make arm". It is for
// tests that start their own binary, or inspect the memory of their process.
func SkipUnderEmulator(tb testing.TB) {
	tb.Helper()
	if os.Getenv("ROOKERY_EMULATOR") != "" {
		tb.Skip("needs a native process")
	}
}
