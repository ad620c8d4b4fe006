package data

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestImport_StrictFailsOnOmissions(t *testing.T) {
	t.Parallel()
	url := clitest.StartSample(t)
	const file = `{"BuildVersion":54,"Later":[{}],"Identities":[{"Key":"a|","Value":1}],"CompareExchange":[{"Key":"k","Value":{"Object":1}}]}`
	check := func(wantCode int, args ...string) {
		t.Helper()
		code, out := program.RunCombined(t, file, args...)
		if code != wantCode || strings.Count(out, `"Later"`) != 1 || !strings.Contains(out, "left out: ") || strings.Contains(out, "resume") {
			t.Errorf("%q: exit code %d and output %s; want %d, one omission and no advice to resume", args, code, out, wantCode)
		}
	}
	check(0, "import", url, "-")
	check(1, "import", url, "--strict", "-")
	check(1, "import", url, "--strict", "--dry-run", "-")
	check(1, "import", url+"Missing", "--strict", "--dry-run", "-")
}
