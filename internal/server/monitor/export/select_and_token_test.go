package export_test

import (
	"errors"
	"io/fs"
	"log/slog"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/server/monitor/export"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

func TestSelect_DropsWholeIndexesAndThenTasks(t *testing.T) {
	var s metrics.Snapshot
	s.AddValue(metrics.DatabaseUp, metrics.Labels{"Shop"}, 1)
	for _, index := range []string{"b", "a"} {
		s.AddValue(metrics.IndexState, metrics.Labels{"Shop", index, "Normal"}, 1)
		s.AddValue(metrics.IndexEntries, metrics.Labels{"Shop", index}, 1)
		s.AddValue(metrics.IndexPosition, metrics.Labels{"Shop", index}, 1) // internal
	}
	s.AddValue(metrics.TaskLagItems, metrics.Labels{"Shop", "Backup", "nightly"}, 1)
	f := func(seriesMax int, want string, wantDropped float64) {
		t.Helper()
		families := export.Select(&s, seriesMax)
		var got string
		for _, family := range families[:len(families)-1] {
			for _, series := range family.Series {
				got += "(" + series.Labels[1] + ")"
			}
		}
		if dropped := families[len(families)-1].Series[0].Value; got != want || dropped != wantDropped {
			t.Errorf("limit %d: got %s and %v dropped, want %s and %v", seriesMax, got, dropped, want, wantDropped)
		}
	}
	f(1, "()", 5)
	f(3, "()(Backup)", 4)
	f(6, "()(a)(a)(Backup)", 2)
	f(7, "()(b)(a)(b)(a)(Backup)", 0)
}

func FuzzValidLabel(f *testing.F) {
	f.Add("a\xff", "a\xfe")
	f.Add("\xff", "\ufffdff")
	f.Fuzz(func(t *testing.T, a, b string) {
		got := export.ValidLabel(a)
		if !utf8.ValidString(got) || a != b && got == export.ValidLabel(b) {
			t.Errorf("the label of %q is %q, which is invalid or also the label of %q", a, got, b)
		}
	})
}

// hookFS calls beforeOpen, if it is set, before it opens a file.
type hookFS struct {
	files      fstest.MapFS
	beforeOpen func() error
}

func (h *hookFS) Open(name string) (fs.File, error) {
	if h.beforeOpen != nil {
		if err := h.beforeOpen(); err != nil {
			return nil, err
		}
	}
	return h.files.Open(name)
}

func TestTokenFile_FollowsTheFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const first, second = "first-token-0123456789", "second-token-0123456789"
		file := &fstest.MapFile{Data: []byte(first + "\n")}
		disk := &hookFS{files: fstest.MapFS{"token": file}}
		tokens, err := export.OpenTokenFile(disk, "token", time.Now, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		check := func(step string, wantFirst, wantSecond bool) {
			t.Helper()
			<-time.After(time.Second)
			for token, want := range map[string]bool{first: wantFirst, second: wantSecond, "": false, first[1:]: false} {
				if got := tokens.Contains(token); got != want {
					t.Errorf("%s: Contains(%q) = %v, want %v", step, token, got, want)
				}
			}
			synctest.Wait()
		}
		check("start", true, false)
		file.Data = []byte(first + "\r\n\r\n" + second)
		check("both", true, true)
		file.Data = nil
		check("empty", false, false)
		file.Data = []byte(second)
		check("replaced", false, true)

		result := make(chan error)
		disk.beforeOpen = func() error { return <-result }
		check("hanging", false, true)
		check("still hanging", false, true)
		result <- errors.New("too many open files")
		synctest.Wait()
		disk.beforeOpen = func() error { return errors.New("too many open files") }
		check("failing", false, true)
		disk.beforeOpen = nil
		delete(disk.files, "token")
		check("deleted", false, false)
	})
}

func TestOpenTokenFile_RejectsInvalidFiles(t *testing.T) {
	for _, text := range []string{"", "\n", "hunter2", "# hunter2 is not a token", strings.Repeat("hunter2", 600)} {
		_, err := export.OpenTokenFile(fstest.MapFS{"token": {Data: []byte(text)}}, "token", time.Now, nil)
		if err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%.30q: got %v, want an error without the content", text, err)
		}
	}
}
