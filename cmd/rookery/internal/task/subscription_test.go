package task

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestSubscribe_PrintsDocuments(t *testing.T) {
	t.Parallel()
	db, f := clitest.StartSample(t), program.Matcher(t)
	const herons, end = "from Herons", "--until-caught-up"
	f(`^\{"Name":"Birch, the younger","Weight":2,"@metadata":[^\n]*\}\n$`, "subscribe", db, "from Herons where Weight = 2", end)
	f(`^$`, "subscribe", db, herons, "--from", "now", end)
	f(`^\{"First":"Bern"[^\n]*\nSkipped "herons/2": .*Skipped "herons/3"`, "subscribe", db,
		"declare function f(h) { if (!h.Seen) throw 1; return { First: h.Seen[0] }; } from Herons as h select f(h)", end)
	f(`^error: .*order by`, "subscribe", db, "from Herons order by Name")
	f(`^error: .*Sometimes`, "subscribe", db, herons, "--strategy", "Sometimes")
	f(`^No subscriptions`, "subscription", "list", db)

	f(`^error: nothing to subscribe to`, "subscribe", db)
	f(`^error: .*"birds"`, "subscribe", db, "--name", "birds")
	root := program()
	root.SetArgs([]string{"subscribe", db, herons, "--name", "birds", "--deletes"})
	root.SetOut(fullDisk{})
	if err := root.ExecuteContext(t.Context()); !errors.Is(err, errDiskFull) {
		t.Errorf("subscribe with a failing stdout = %v, want errDiskFull", err)
	}
	// Wait until the server has noticed that the previous worker has disconnected.
	const wait = "--strategy=WaitForFree"
	f(`Ash.*Birch.*Cedar`, "subscribe", db, herons, "--name", "birds", end, wait)
	_, err := cli.Call(t.Context(), http.MethodDelete, strings.TrimSuffix(db, "/shop")+"/databases/shop/docs?id=herons/1", "")
	clitest.Must(t, err)
	f(`^\{"@metadata":[^\n]*"@deleted":true[^\n]*\n$`, "subscribe", db, "--name", "birds", end, wait)
	f(`^error: subscription "birds" has the query "from Herons"`, "subscribe", db, "from Others", "--name", "birds")
}

var errDiskFull = errors.New("the disk is full")

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, errDiskFull }

func TestSubscription_ListsAndChanges(t *testing.T) {
	t.Parallel()
	address, check := clitest.StartSample(t), program.Matcher(t)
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
	db, err := cli.ParseDatabaseURL(address)
	clitest.Must(t, err)
	var batch struct{ Batch string }
	clitest.Must(t, db.Exchange(t.Context(), http.MethodPost, "/subscriptions/next", map[string][]string{"name": {name}, "wait": {"30"}}, nil, &batch))
	failed := json.RawMessage(`{"Failed":[{"Id":"herons/1","Error":"too\u001b[2J light"},{"Id":"herons/2","Error":"no"}]}`)
	clitest.Must(t, db.Exchange(t.Context(), http.MethodPost, "/subscriptions/ack", map[string][]string{"name": {name}, "batch": {batch.Batch}}, failed, nil))
	f(`herons/1 +1 .* too \[2J light`, "dead-letters", "-o", "table")
	f(`Showing 1 of 2. Continue with --start 1`, "dead-letters", "--limit", "1")
	f(`^error: pass either`, "retry")
	f(`discarded: 1\.`, "discard", "herons/1")
	f(`again: 1\.`, "retry", "--all")
	f(`herons/2`, "dead-letters", "--retrying")
	f(`deleted`, "delete")
}
