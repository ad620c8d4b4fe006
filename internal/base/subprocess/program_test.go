package subprocess

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The failure modes of Run are tested in package keyring, which uses it.

func TestSplitArguments(t *testing.T) {
	f := func(text string, want ...string) {
		t.Helper()
		if diff := cmp.Diff(want, splitArguments(text)); diff != "" {
			t.Errorf("%q (-want +got):\n%s", text, diff)
		}
	}
	f("")
	f("  \t ")
	f("get  key ", "get", "key")
	f(`--file="C:\Program Files\key" 'it is' ""`, `--file=C:\Program Files\key`, "it is", "")
	f(`a"b c"d`, "ab cd")
	f(`"it's"`, "it's")
	f(`"not ended`, "not ended")
}
