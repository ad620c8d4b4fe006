package cluster_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

func TestAppendWriteSet_AcceptsOnlyCurrentReplicasAndDecidesOnce(t *testing.T) {
	t.Parallel()
	c := openWithDatabase(t, testOptions(memfs.New()))
	setMode := func(mode string) values.StrictProposer {
		propose(t, c, state.PutSettings{Name: "db", Settings: json.RawMessage(`{"consistency.mode":"` + mode + `"}`)})
		d, _ := c.State().Database("db")
		return values.StrictProposer{Name: d.Name, DatabaseID: d.ID, Tag: c.Tag(), Generation: d.StrictSince}
	}
	proposer := setMode("strict")
	const first, second = "A:1-AAAAAAAAAAAAAAAAAAAAAA", "A:2-AAAAAAAAAAAAAAAAAAAAAA"
	f := func(sequence int64, after uint64, known string, wantAccepted bool) uint64 {
		t.Helper()
		index := propose(t, c, values.AppendWriteSet{
			StrictProposer: proposer, Sequence: sequence, After: after, Known: known, Written: second, Changes: []byte{0, 1},
		}).Numbers[0]
		if got := index > 0; got != wantAccepted {
			t.Errorf("accepted = %v, want %v", got, wantAccepted)
		}
		return uint64(index)
	}
	f(1, 0, first, false) // The replica has not entered strict mode.
	propose(t, c, values.EnterStrictMode{StrictProposer: proposer, Known: first})
	f(1, 0, first, false) // A repeat gets the first outcome.
	f(2, 0, "", false)    // It lacks a write from before the switch.
	index := f(4, 0, first, true)
	if got := f(4, 0, first, true); got != index {
		t.Errorf("a repeat was accepted at %d, want %d", got, index)
	}
	if got := f(3, index, second, false); int64(got) != values.Overtaken {
		t.Errorf("an earlier sequence number got the outcome %d, want Overtaken", int64(got))
	}
	f(5, 0, second, false) // It has not applied the log.
	index = f(6, index, second, true)

	transaction := propose(t, c, values.Transaction{Name: "db", Documents: []values.DocumentWrite{documentWrite("a", 0)}})
	f(7, index, second, false)
	index = f(8, transaction.Index, second, true)

	setMode("available")
	f(9, index, second, false)
	setMode("strict")
	f(10, index, second, false) // It is from the earlier period.
}

// The table of write sets is not synced, so a restart must fill it from the log.
func TestAppendWriteSet_SurvivesPowerCut(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	c := openWithDatabase(t, testOptions(disk))
	propose(t, c, state.PutSettings{Name: "db", Settings: json.RawMessage(`{"Consistency.Mode":"Strict"}`)})
	d, _ := c.State().Database("db")
	proposer := values.StrictProposer{Name: d.Name, DatabaseID: d.ID, Tag: c.Tag(), Generation: d.StrictSince}
	propose(t, c, values.EnterStrictMode{StrictProposer: proposer})
	var index uint64
	var want []byte
	for i := byte(1); i <= 3; i++ {
		cmd := values.AppendWriteSet{StrictProposer: proposer, Sequence: int64(i), After: index, Changes: []byte{i}}
		index = propose(t, c, cmd).Index
		want = append(want, i)

		var got []byte
		restarted := mustOpen(t, testOptions(disk.AfterCrash(memfs.SyncedOnly, 0)))
		err := restarted.ViewValues("db", func(v *values.View) error {
			for pending, err := range v.Pending(0) {
				if err != nil {
					return err
				}
				got = append(got, pending.WriteSet.Changes...)
			}
			return nil
		})
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("after a power cut, the write sets are %v, %v, want %v", got, err, want)
		}
	}
}

func TestAppendWriteSet_ValidatesTransactions(t *testing.T) {
	t.Parallel()
	c := openWithDatabase(t, testOptions(memfs.New()))
	propose(t, c, state.PutSettings{Name: "db", Settings: json.RawMessage(`{"Consistency.Mode":"Strict"}`)})
	d, _ := c.State().Database("db")
	proposer := values.StrictProposer{Name: d.Name, DatabaseID: d.ID, Tag: c.Tag(), Generation: d.StrictSince}
	propose(t, c, values.EnterStrictMode{StrictProposer: proposer})
	create := func(requestID, key string) values.StrictTransaction {
		return values.StrictTransaction{RequestID: requestID, Exchanges: []values.ExchangeWrite{{Key: key, Value: json.RawMessage(`{}`)}}}
	}
	var sequence int64
	f := func(wantAccepted bool, transactions ...values.StrictTransaction) {
		t.Helper()
		sequence++
		set := values.AppendWriteSet{StrictProposer: proposer, Sequence: sequence, Transactions: transactions}
		if got := propose(t, c, set).Numbers[0] > 0; got != wantAccepted {
			t.Errorf("accepted = %v, want %v", got, wantAccepted)
		}
	}
	f(true, create("1", "a"), create("2", "b"))
	f(false, create("3", "c"), create("4", "b")) // The value exists.
	f(false, create("2", "c"))                   // The request has been decided.
	f(true, create("3", "c"))

	separate := values.Transaction{Name: "db", Documents: []values.DocumentWrite{documentWrite("a", 0)}}
	if _, err := c.Propose(t.Context(), cluster.Proposal{Command: separate}); !errors.Is(err, values.ErrNeedsWriteSet) {
		t.Errorf("a transaction outside a write set got %v, want ErrNeedsWriteSet", err)
	}
}
