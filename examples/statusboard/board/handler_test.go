//go:build examples

package board

import (
	"bufio"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/examples/statusboard/report"
)

func TestPostReport_ValidatesRequest(t *testing.T) {
	t.Parallel()
	h := NewHandler(newBoard(t), "secret", slog.New(slog.DiscardHandler))
	f := func(token, body string, wantStatus int, wantText string) {
		t.Helper()
		req := httptest.NewRequest(http.MethodPost, "/reports", strings.NewReader(body))
		req.Header.Set("Authorization", "Bearer "+token)
		got := httptest.NewRecorder()
		h.ServeHTTP(got, req)
		if got.Code != wantStatus || !strings.Contains(got.Body.String(), wantText) {
			t.Errorf("got %d %q, want %d %q", got.Code, got.Body, wantStatus, wantText)
		}
	}
	const valid = `{"Samples":[{"Group":"Sizes","Name":"binary","Time":"2026-01-01T00:00:00Z","Value":42}]}`
	f("secret", valid, 204, "")
	f("wrong", valid, 401, "token")
	f("secret", `{}`, 400, "neither a build nor samples")
	f("secret", valid+valid, 400, "after top-level value")
	f("secret", `{"Build":{"Job":"test","Seconds":0,"Passed":false}}`, 400, "time is missing")
	f("secret", `{"Build":{"Job":"test","Seconds":1}}`, 400, "Passed is missing")
	f("secret", strings.Replace(valid, `,"Value":42`, "", 1), 400, "sample 1: the value is missing")
	f("secret", strings.Replace(valid, "42", "null", 1), 400, "sample 1: the value is missing")
	f("secret", "\ufeff"+strings.Replace(valid, "42", "0", 1), 204, "")
	f("secret", strings.Replace(valid, "Value", "Amount", 1), 400, `unknown field "Amount"`)
	f("secret", strings.Replace(valid, "42", "-1", 1), 400, "sample 1: -1 is not between")
	f("secret", strings.Replace(valid, "binary", strings.Repeat("x", 256), 1), 400, "longer than 255")
	f("secret", `{"Samples":[`+strings.Repeat("{},", 5000)+`{}]}`, 400, "more than 5000 samples")
	f("secret", strings.Repeat(" ", report.BytesMax+1), 413, "larger than")
}

func TestEvents_SendEscapedContentToEveryViewer(t *testing.T) {
	t.Parallel()
	b := newBoard(t)
	server := httptest.NewServer(NewHandler(b, "", slog.New(slog.DiscardHandler)))
	t.Cleanup(server.Close)
	connect := func(wantStatus int) *bufio.Reader {
		resp, err := server.Client().Get(server.URL + "/events")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { resp.Body.Close() })
		if resp.StatusCode != wantStatus {
			t.Fatalf("got %s, want %d", resp.Status, wantStatus)
		}
		return bufio.NewReader(resp.Body)
	}
	var viewers []*bufio.Reader
	for range viewersMax {
		viewers = append(viewers, connect(http.StatusOK))
	}
	connect(http.StatusServiceUnavailable)

	expectEvent := func(want string) {
		for _, viewer := range viewers {
			got, err := viewer.ReadString('\n')
			if err != nil || !strings.Contains(got, want) || strings.Contains(got, "<img") {
				t.Fatalf("got %q and error %v, want escaped content with %q", got, err, want)
			}
			_, _ = viewer.Discard(1) // An empty line ends the event.
		}
	}
	expectEvent("No builds yet")
	const markup = `"><img src=x>`
	r := buildReport(markup, 1)
	r.Build.Commit = markup
	r.Build.Failures = []string{markup}
	r.Samples[0].Subject = markup
	record(t, b, r)
	expectEvent("Chart of &#34;&gt;&lt;img src=x&gt;")
	r.Build.Passed = false
	record(t, b, r)
	expectEvent("1 of 1 failing")
}
