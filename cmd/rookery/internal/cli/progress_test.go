package cli

import (
	"strings"
	"testing"
	"time"
)

func TestProgress_ShowsABarOrALine(t *testing.T) {
	check := func(useBar bool, done, total int64, want string) {
		t.Helper()
		var out strings.Builder
		p := Progress{w: &out, Name: "copy", now: time.Now, useBar: useBar}
		p.Update(done, total)
		if got := out.String(); got != want {
			t.Errorf("Update() wrote %q, want %q", got, want)
		}
	}
	check(true, 5, 10, "\r\x1b[Kcopy [###############---------------]  50 %")
	check(true, 11, 10, "\r\x1b[Kcopy [##############################] 100 %")
	check(true, 0, 0, "\r\x1b[Kcopy [------------------------------]   0 %")
	check(false, 5, 10, "copy: 50 %\n")
}
