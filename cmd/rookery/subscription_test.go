package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// checker returns a function that runs the program, and wants its output, notes and error to match a pattern.
func checker(t *testing.T) func(want string, args ...string) string {
	t.Helper()
	return func(want string, args ...string) string {
		t.Helper()
		out, notes, err := run(t, "", args...)
		if err != nil {
			notes += "error: " + err.Error()
		}
		if !regexp.MustCompile("(?s)" + want).MatchString(out + notes) {
			t.Errorf("%q: got %q and %q, want %q", args, out, notes, want)
		}
		return out
	}
}

func TestSubscribe_PrintsDocuments(t *testing.T) {
	db, f := startSample(t), checker(t)
	const herons, end = "from Herons", "--until-caught-up"
	f(`^\{"Name":"Birch, the younger","Weight":2,"@metadata":[^\n]*\}\n$`, "subscribe", db, "from Herons where Weight = 2", end)
	f(`^$`, "subscribe", db, herons, "--from", "now", end)
	f(`^\{"First":"Bern"[^\n]*\nSkipped "herons/2": .*Skipped "herons/3"`, "subscribe", db, "declare function f(h) { if (!h.Seen) throw 1; return { First: h.Seen[0] }; } from Herons as h select f(h)", end)
	f(`^error: .*order by`, "subscribe", db, "from Herons order by Name")
	f(`^error: .*Sometimes`, "subscribe", db, herons, "--strategy", "Sometimes")
	f(`^No subscriptions`, "subscription", "list", db)

	f(`^error: nothing to subscribe to`, "subscribe", db)
	f(`^error: .*"birds"`, "subscribe", db, "--name", "birds")
	root := newRootCommand()
	root.SetArgs([]string{"subscribe", db, herons, "--name", "birds", "--deletes"})
	root.SetOut(fullDisk{})
	if err := root.ExecuteContext(t.Context()); !errors.Is(err, errDiskFull) {
		t.Errorf("got %v, want the error of the output", err)
	}
	const wait = "--strategy=WaitForFree" // until the server has noticed that the last worker is gone
	f(`Ash.*Birch.*Cedar`, "subscribe", db, herons, "--name", "birds", end, wait)
	_, err := call(t.Context(), http.MethodDelete, strings.TrimSuffix(db, "/shop")+"/databases/shop/docs?id=herons/1", "")
	must(t, err)
	f(`^\{"@metadata":[^\n]*"@deleted":true[^\n]*\n$`, "subscribe", db, "--name", "birds", end, wait)
	f(`^error: subscription "birds" has the query "from Herons"`, "subscribe", db, "from Others", "--name", "birds")
}

var errDiskFull = errors.New("the disk is full")

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, errDiskFull }

func TestSubscribe_OnASecuredServer(t *testing.T) {
	if testing.Short() {
		t.Skip("creates certificates")
	}
	dir, f := t.TempDir(), checker(t)
	secure, _, _ := startWithKeysOverHTTP(t, dir)
	admin := credentials{certFile: filepath.Join(dir, "certificates", "admin.pem"), caFile: filepath.Join(dir, "certificates", "ca.pem")}
	ctx, err := admin.attach(t.Context())
	must(t, err)
	_, err = call(ctx, http.MethodPut, secure+"/admin/databases?name=shop", `{"DatabaseName":"shop"}`)
	must(t, err)
	_, err = call(ctx, http.MethodPut, secure+"/databases/shop/docs?id=herons/1", `{"Name":"Ash"}`)
	must(t, err)
	t.Setenv("ROOKERY_CA", admin.caFile)
	args := []string{"subscribe", secure + "/shop", "from @all_docs", "--until-caught-up"}
	f(`^error: `, args...)
	f(`^\{"Name":"Ash"[^\n]*\n$`, append(args, "--cert", admin.certFile)...)
	t.Setenv("ROOKERY_API_KEY", f(`rk1-`, "api-key", "create", secure, "worker", "--access", "shop=ReadWrite", "--cert", admin.certFile))
	f(`^\{"Name":"Ash"[^\n]*\n$`, args...)
}

func TestSubscription_ListsAndChanges(t *testing.T) {
	address, check := startSample(t), checker(t)
	const name = "a/b 100% \u202e🐦"
	f := func(want, verb string, args ...string) {
		t.Helper()
		check(want, append([]string{"subscription", verb, address, name}, args...)...)
	}
	f(`^error: `, "delete")
	f(`^Subscription "a/b 100% \\u202e🐦" created`, "create", "from Herons", "--retries", "1", "--visibility-timeout", "90s", "--order-by", "Name")
	check(`Name +State +Owner +Workers +Lag .*\na/b 100%  🐦 +NoWorker +A +0 +3 `, "subscription", "list", address, "-o", "table")
	f(`^error: nothing to change`, "update")
	f(`^error: --retry-after is negative`, "update", "--retry-after", "-1s")
	f(`unchanged`, "update", "--retries", "1")
	f(`updated`, "update", "from Herons where Weight > 1", "--order-by", "")
	f(`\\u202e.*Weight > 1.*"VisibilityTimeout": "00:01:30`, "show")
	f(`disabled`, "disable")
	check(`,Disabled,`, "subscription", "list", address, "-o", "csv")
	f(`enabled`, "enable")
	f(`Workers of .* disconnected`, "drop")
	f(`^error: .* has no worker "w1"`, "drop", "--worker", "w1")

	f(`^No dead letters`, "dead-letters")
	db, err := parseDatabaseURL(address)
	must(t, err)
	var batch struct{ Batch string }
	must(t, db.exchange(t.Context(), http.MethodPost, "/subscriptions/next", map[string][]string{"name": {name}, "wait": {"30"}}, nil, &batch))
	failed := json.RawMessage(`{"Failed":[{"Id":"herons/1","Error":"too\u001b[2J light"},{"Id":"herons/2","Error":"no"}]}`)
	must(t, db.exchange(t.Context(), http.MethodPost, "/subscriptions/ack", map[string][]string{"name": {name}, "batch": {batch.Batch}}, failed, nil))
	f(`herons/1 +1 .* too \[2J light`, "dead-letters", "-o", "table")
	f(`Showing 1 of 2. Continue with --start 1`, "dead-letters", "--limit", "1")
	f(`^error: pass either`, "retry")
	f(`discarded: 1\.`, "discard", "herons/1")
	f(`again: 1\.`, "retry", "--all")
	f(`herons/2`, "dead-letters", "--retrying")
	f(`deleted`, "delete")
}

func TestEscapeControls_KeepsTheValue(t *testing.T) {
	text := []byte("{\"a\":\"ä\u009b2J\u007f\u202e\\n\"}\n")
	if got, want := escapeControls(text), `{"a":"ä\u009b2J\u007f\u202e\n"}`+"\n"; !bytes.Equal(got, []byte(want)) {
		t.Errorf("got %q, want %q", got, want)
	}
}
