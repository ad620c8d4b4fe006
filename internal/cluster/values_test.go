package cluster_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
)

// openWithDatabase opens a cluster with a database named db. It checks the value store when the
// test ends.
func openWithDatabase(t testing.TB, o cluster.Options) *cluster.Cluster {
	t.Helper()
	c := mustOpen(t, o)
	t.Cleanup(func() { checkValues(t, c) })
	propose(t, c, state.CreateDatabase{Name: "db"})
	return c
}

func checkValues(t testing.TB, c *cluster.Cluster) {
	t.Helper()
	for err := range c.CheckValues() {
		if _, closed := errors.AsType[*storage.ClosedError](err); closed {
			return // the test has closed this cluster and reopened its directory
		}
		t.Errorf("check of values: %v", err)
	}
}

// put proposes the command of newPut, and returns its outcome.
func put(t testing.TB, c *cluster.Cluster, key string, index uint64, object, metadata string) *values.ExchangeOutcome {
	t.Helper()
	return propose(t, c, newPut(t, key, index, object, metadata)).Exchange
}

// newPut returns a command that puts a compare-exchange value in the database "db". index is the
// expected Raft index of the entry that wrote the current value; 0 means that the key must not
// exist. object and metadata are JSON, and metadata may be empty.
func newPut(t testing.TB, key string, index uint64, object, metadata string) values.PutCompareExchange {
	t.Helper()
	cmd, err := values.NewPutCompareExchange("db", key, index, json.RawMessage(object), json.RawMessage(metadata))
	if err != nil {
		t.Fatal(err)
	}
	return cmd
}

// failer is a *testing.T or a *rapid.T.
type failer interface {
	Helper()
	Fatal(...any)
}

// formatValues formats the compare-exchange values of a database as "key index value", and then its
// identities as "name latest-value", one per line.
func formatValues(t failer, c *cluster.Cluster, name string) string {
	t.Helper()
	var b strings.Builder
	err := c.ViewValues(name, func(v *values.View) error {
		for x, err := range v.List("") {
			if err != nil {
				return err
			}
			fmt.Fprintf(&b, "%s %d %s\n", x.Key, x.Index, x.Value)
		}
		for i, err := range v.Identities() {
			if err != nil {
				return err
			}
			fmt.Fprintf(&b, "%s %d\n", i.Name, i.Last)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// Each value has the Raft index of the put that wrote it, and a put or delete succeeds only if it
// names that index. A failure returns the current value and its index or, if the key does not
// exist, no value and the Raft index of the failed command. Keys are case-insensitive, and keep the
// case of their first put.
func TestCompareExchange_PutAndDeleteNeedCurrentRaftIndex(t *testing.T) {
	t.Parallel()
	c := openWithDatabase(t, testOptions(memfs.New()))
	first := put(t, c, "Emails/A", 0, `{"n":1.50}`, "")
	if !first.Successful || first.Index == 0 || string(first.Value) != `{"Object":{"n":1.50}}` {
		t.Fatalf("first put = %+v, want success with a nonzero index and the stored value", first)
	}
	wantOutcome := func(got *values.ExchangeOutcome, successful bool, index uint64, value string) {
		t.Helper()
		if got.Successful != successful || got.Index != index || string(got.Value) != value {
			t.Errorf("outcome (successful, Raft index, value) = %v %d %s, want %v %d %s", got.Successful, got.Index, got.Value, successful, index, value)
		}
	}
	wantOutcome(put(t, c, "emails/a", 0, `2`, ""), false, first.Index, `{"Object":{"n":1.50}}`)
	wantOutcome(put(t, c, "emails/a", first.Index+1, `2`, ""), false, first.Index, `{"Object":{"n":1.50}}`)
	second := put(t, c, "emails/a", first.Index, `2`, "")
	wantOutcome(second, true, c.State().Index, `{"Object":2}`)
	wantOutcome(put(t, c, "other", 9, `2`, ""), false, c.State().Index, "")

	remove := func(index uint64) *values.ExchangeOutcome {
		t.Helper()
		return propose(t, c, values.DeleteCompareExchange{Name: "DB", Key: "EMAILS/A", Index: index}).Exchange
	}
	wantOutcome(remove(first.Index), false, second.Index, `{"Object":2}`)
	if got := formatValues(t, c, "db"); got != fmt.Sprintf("Emails/A %d {\"Object\":2}\n", second.Index) {
		t.Errorf("values = %s, want only the effects of the successful commands, each applied once", got)
	}
	wantOutcome(remove(second.Index), true, c.State().Index, `{"Object":2}`)
	wantOutcome(remove(second.Index), false, c.State().Index, "")
	wantOutcome(remove(0), false, c.State().Index, "")
	if got := formatValues(t, c, "db"); got != "" {
		t.Errorf("values = %s, want none of the deleted ones", got)
	}
}

func TestCompareExchange_ListsInKeyOrder(t *testing.T) {
	t.Parallel()
	c := openWithDatabase(t, testOptions(memfs.New()))
	propose(t, c, state.CreateDatabase{Name: "db2"})
	for _, key := range []string{"b/2", "B/1", "a", "b/10", "c"} {
		put(t, c, key, 0, `0`, "")
	}
	var keys []string
	err := c.ViewValues("db", func(v *values.View) error {
		for x, err := range v.List("B/") {
			if err != nil {
				return err
			}
			keys = append(keys, x.Key)
		}
		counts, err := v.Counts()
		if counts != (values.Counts{CompareExchange: 5}) {
			t.Errorf("Counts() = %+v, want 5 compare-exchange values", counts)
		}
		return err
	})
	if d := cmp.Diff([]string{"B/1", "b/10", "b/2"}, keys); err != nil || d != "" {
		t.Errorf("List: error %v, keys (-want +got): %s", err, d)
	}
	if got := formatValues(t, c, "db2"); got != "" {
		t.Errorf("values of another database = %s, want none", got)
	}
}

// An invalid command is rejected before it is appended to the Raft log. A command for a missing
// database is the exception: it may be appended, and is then rejected when it is applied.
func TestCompareExchange_RejectsInvalidCommands(t *testing.T) {
	t.Parallel()
	c := openWithDatabase(t, testOptions(memfs.New()))
	wantErrorKind := func(kind fault.Kind, cmd state.Command) {
		t.Helper()
		before := c.State().Index
		_, err := c.Propose(t.Context(), cluster.Proposal{Command: cmd, RequestID: "same"})
		if err == nil || fault.Of(err) != kind {
			t.Errorf("%T: %v, want kind %v", cmd, err, kind)
		}
		if _, missing := errors.AsType[*state.DatabaseMissingError](err); !missing && c.State().Index != before {
			t.Errorf("the invalid %T was appended to the log", cmd)
		}
	}
	longestKey := strings.Repeat("k", values.CompareExchangeKeyBytesMax)
	put(t, c, longestKey, 0, `1`, "")
	wantErrorKind(fault.Invalid, newPut(t, longestKey+"k", 0, `1`, ""))
	wantErrorKind(fault.Invalid, newPut(t, "", 0, `1`, ""))
	wantErrorKind(fault.Invalid, newPut(t, "\xff", 0, `1`, ""))
	wantErrorKind(fault.TooLarge, newPut(t, "k", 0, `"`+strings.Repeat("x", values.CompareExchangeBytesMax)+`"`, ""))
	wantErrorKind(fault.Invalid, values.DeleteCompareExchange{Name: "db"})
	wantErrorKind(fault.NotFound, values.DeleteCompareExchange{Name: "nope", Key: "k"})
	wantErrorKind(fault.NotFound, values.NextIdentities{Name: "nope", Takes: []values.IdentityRequest{{Identity: "users|", Count: 1}}})
	wantErrorKind(fault.Invalid, values.NextIdentities{Name: "db"})
	wantErrorKind(fault.Invalid, values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "users|", Count: 0}}})
	wantErrorKind(fault.Invalid, values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "|", Count: 1}}})
	wantErrorKind(fault.Invalid, values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "users", Count: 1}}})
	wantErrorKind(fault.Invalid, values.SeedIdentity{Name: "db", Identity: "users|", Value: -1})
	wantErrorKind(fault.Invalid, values.SeedIdentity{Name: "db", Identity: strings.Repeat("u", 512) + "|", Value: 1})

	if _, err := values.NewPutCompareExchange("db", "k", 0, json.RawMessage(`1`), json.RawMessage(`{"@expires":"soon"}`)); fault.Of(err) != fault.Invalid {
		t.Errorf("NewPutCompareExchange with an invalid @expires = %v, want kind Invalid", err)
	}
	if err := c.ViewValues("nope", func(*values.View) error { return nil }); fault.Of(err) != fault.NotFound {
		t.Errorf("ViewValues(missing database) = %v, want kind NotFound", err)
	}
}

// A command that is rejected only when it is applied shares its storage transaction with other
// commands, so it must not leave partial changes. Here "users|" overflows, so "orders|", which
// comes first in the same command, must not be advanced either.
func TestIdentities_RejectOverflow(t *testing.T) {
	t.Parallel()
	c := openWithDatabase(t, testOptions(memfs.New()))
	propose(t, c, values.SeedIdentity{Name: "db", Identity: "users|", Value: math.MaxInt64})
	_, err := c.Propose(t.Context(), cluster.Proposal{Command: values.NextIdentities{
		Name: "db", Takes: []values.IdentityRequest{{Identity: "orders|", Count: 1}, {Identity: "users|", Count: 1}},
	}})
	if fault.Of(err) != fault.Invalid || !strings.Contains(err.Error(), "no numbers left") {
		t.Errorf("Propose = %v, want an error that the identity has no numbers left", err)
	}
	if got, want := formatValues(t, c, "db"), fmt.Sprintf("users| %d\n", int64(math.MaxInt64)); got != want {
		t.Errorf("contents %s, want %s", got, want)
	}
}

// Each command returns the latest value of each identity that it names. A seed only raises an
// identity, unless it is forced. Names are case-insensitive.
func TestIdentities_AdvanceAndCanBeSeeded(t *testing.T) {
	t.Parallel()
	c := openWithDatabase(t, testOptions(memfs.New()))
	wantNumbers := func(cmd state.Command, want ...int64) {
		t.Helper()
		if d := cmp.Diff(want, propose(t, c, cmd).Numbers); d != "" {
			t.Errorf("%+v (-want +got): %s", cmd, d)
		}
	}
	wantNumbers(values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "Users|", Count: 1}}}, 1)
	wantNumbers(values.NextIdentities{
		Name: "db", Takes: []values.IdentityRequest{{Identity: "users|", Count: 3}, {Identity: "orders|", Count: 2}, {Identity: "USERS|", Count: 1}},
	},
		4, 2, 5)
	wantNumbers(values.SeedIdentity{Name: "db", Identity: "users|", Value: 1990}, 1990)
	wantNumbers(values.SeedIdentity{Name: "db", Identity: "users|", Value: 7}, 1990)
	wantNumbers(values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "users|", Count: 1}}}, 1991)
	wantNumbers(values.SeedIdentity{Name: "db", Identity: "users|", Value: 7, Force: true}, 7)
	wantNumbers(values.SeedIdentity{Name: "db", Identity: "new|"}, 0)
	wantNumbers(values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "new|", Count: 1}}}, 1)
	if got, want := formatValues(t, c, "db"), "new| 1\norders| 2\nUsers| 7\n"; got != want {
		t.Errorf("contents %s, want %s", got, want)
	}
}

// A command that is proposed again with the same request ID has no second effect, and returns its
// first result, even after a restart. The retries come after the compare-exchange value was
// deleted, so the results of the conflicting put and of the delete no longer include that value.
func TestValues_RetriedRequestAppliesOnce(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	fs := memfs.New()
	o := testOptions(fs)
	c := openWithDatabase(t, o)
	submit := func(id string, cmd state.Command) cluster.Result {
		t.Helper()
		r, err := c.Propose(t.Context(), cluster.Proposal{Command: cmd, RequestID: id})
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	next := values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "users|", Count: 1}}}
	firstPut, conflictingPut := newPut(t, "k", 0, `1`, ""), newPut(t, "k", 0, `2`, "")
	nextResult, putResult, conflictResult := submit("next", next), submit("put", firstPut), submit("clash", conflictingPut)
	remove := values.DeleteCompareExchange{Name: "db", Key: "k", Index: putResult.Index}
	deleteResult := submit("delete", remove)
	for _, restart := range []bool{false, true} {
		if restart {
			if err := c.Close(); err != nil {
				t.Fatal(err)
			}
			c = mustOpen(t, o)
		}
		wantSameResult := func(id string, cmd state.Command, want cluster.Result) {
			t.Helper()
			if d := cmp.Diff(want, submit(id, cmd)); d != "" {
				t.Errorf("repeated %s, restart %v (-want +got):\n%s", id, restart, d)
			}
		}
		wantSameResult("next", next, nextResult)
		wantSameResult("put", firstPut, putResult)
		conflictResult.Exchange.Value = nil // the value has been deleted since
		wantSameResult("clash", conflictingPut, conflictResult)
		deleteResult.Exchange.Value = nil // the deleted value is not stored with the result
		wantSameResult("delete", remove, deleteResult)
		if got := formatValues(t, c, "db"); got != "users| 1\n" {
			t.Errorf("values = %s, want only the effects of the successful commands, each applied once", got)
		}
	}
}

// ExpireCompareExchange deletes the values that have expired, and keeps the values whose expiration
// time was postponed or removed. The cluster's clock is fixed at noon.
func TestCompareExchange_DeletesExpiredValues(t *testing.T) {
	t.Parallel()
	c := openWithDatabase(t, testOptions(memfs.New()))
	expiresIn := func(d time.Duration) string {
		return fmt.Sprintf(`{"@expires":%q}`, noon.Add(d).Format("2006-01-02T15:04:05.0000000Z"))
	}
	put(t, c, "due", 0, `1`, expiresIn(0))
	put(t, c, "Older", 0, `1`, expiresIn(-time.Hour))
	put(t, c, "ancient", 0, `1`, `{"@expires":"0001-01-01T00:00:00.0000000Z"}`)
	put(t, c, "later", 0, `1`, expiresIn(time.Hour))
	moved := put(t, c, "moved", 0, `1`, expiresIn(-time.Hour))
	put(t, c, "moved", moved.Index, `2`, expiresIn(time.Minute))
	kept := put(t, c, "kept", 0, `1`, expiresIn(-time.Hour))
	put(t, c, "kept", kept.Index, `2`, "")
	deleted := put(t, c, "deleted", 0, `1`, expiresIn(-time.Hour))
	propose(t, c, values.DeleteCompareExchange{Name: "db", Key: "deleted", Index: deleted.Index})
	expire := func(want int64) {
		t.Helper()
		if got := propose(t, c, values.ExpireCompareExchange{Name: "db"}).Numbers[0]; got != want {
			t.Errorf("%d values expired, want %d", got, want)
		}
	}
	expire(3)
	expire(0)
	got := formatValues(t, c, "db")
	// formatValues prints a space after each key.
	for _, key := range []string{"kept ", "later ", "moved "} {
		if !strings.Contains(got, key) {
			t.Errorf("key %swas deleted before it expired; values: %s", key, got)
		}
	}
	if strings.Count(got, "\n") != 3 {
		t.Errorf("values = %s, want none of the deleted ones", got)
	}
	err := c.ViewValues("db", func(v *values.View) error {
		due, ok, err := v.FirstExpiry()
		if !ok || !due.Equal(noon.Add(time.Minute)) {
			t.Errorf("FirstExpiry() = %v, %v, want one minute after noon", due, ok)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// The values of a deleted database are purged, even if it is recreated at once and the purge takes
// several storage transactions. One transaction deletes up to 1,024 rows.
func TestValues_ArePurgedWithTheirDatabase(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	const rows = 2500
	fs := memfs.New()
	o := testOptions(fs)
	c := openWithDatabase(t, o)
	propose(t, c, state.CreateDatabase{Name: "stays"})
	propose(t, c, values.NextIdentities{Name: "stays", Takes: []values.IdentityRequest{{Identity: "users|", Count: 1}}})
	old, _ := c.State().Database("db")
	var results []chan error
	for i := range rows {
		result := make(chan error, 1)
		results = append(results, result)
		go func() {
			_, err := c.Propose(t.Context(), cluster.Proposal{Command: newPut(t, fmt.Sprint("key", i), 0, `1`, `{"@expires":"2031-01-01T00:00:00Z"}`)})
			result <- err
		}()
	}
	for _, result := range results {
		if err := <-result; err != nil {
			t.Fatal(err)
		}
	}
	propose(t, c, values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "users|", Count: 7}}})
	propose(t, c, state.DeleteDatabases{Names: []string{"db"}})
	if err := c.ViewValues("db", func(*values.View) error { return nil }); fault.Of(err) != fault.NotFound {
		t.Errorf("values of a database that is being deleted: %v, want kind NotFound", err)
	}
	propose(t, c, state.ConfirmDeletion{Name: "db", DatabaseID: old.ID, Tag: "A"})
	propose(t, c, state.CreateDatabase{Name: "db"})
	if got := formatValues(t, c, "db"); got != "" {
		t.Errorf("values of the recreated database = %s, want none", got)
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	c = mustOpen(t, o) // resumes the purge
	for c.HasDroppedValues() {
		// Wait for the background purge with commands that do not affect the values.
		propose(t, c, state.SetDisabled{Names: []string{"db"}})
	}
	if got := c.CountCompareExchangeRows(); got != 0 {
		t.Errorf("%d compare-exchange rows remain after the purge, want 0", got)
	}
	if got := formatValues(t, c, "stays"); got != "users| 1\n" {
		t.Errorf("another database lost its values: %q", got)
	}
	checkValues(t, c)
}

// A restart replays the log, but does not apply its entries to the value store again, with or
// without a snapshot.
func TestValues_AreNotReappliedAfterRestart(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	for _, snapshotEvery := range []int{1, 3, 1000} {
		o := testOptions(memfs.New())
		o.SnapshotEvery = snapshotEvery
		c := openWithDatabase(t, o)
		first := put(t, c, "k", 0, `1`, "")
		for range 3 {
			propose(t, c, values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "users|", Count: 1}}})
		}
		put(t, c, "k", first.Index, `2`, "")
		want := formatValues(t, c, "db")
		for range 2 {
			if err := c.Close(); err != nil {
				t.Fatal(err)
			}
			c = mustOpen(t, o)
			if got := formatValues(t, c, "db"); got != want {
				t.Errorf("snapshot every %d: got %s, want %s", snapshotEvery, got, want)
			}
			checkValues(t, c)
		}
	}
}
