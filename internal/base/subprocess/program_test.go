package subprocess

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The failure modes of Run are tested in package keyring, which uses it.

func TestSplitArguments(t *testing.T) {
	check := func(text string, want ...string) {
		t.Helper()
		if diff := cmp.Diff(want, splitArguments(text)); diff != "" {
			t.Errorf("%q (-want +got):\n%s", text, diff)
		}
	}
	check("")
	check("  \t ")
	check("get  key ", "get", "key")
	check(`--file="C:\Program Files\key" 'it is' ""`, `--file=C:\Program Files\key`, "it is", "")
	check(`a"b c"d`, "ab cd")
	check(`"it's"`, "it's")
	check(`"not ended`, "not ended")
}
