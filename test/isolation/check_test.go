package isolation_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/test/isolation"
)

// parseTxn parses a transaction. For example, "x=1,2 y= x+3" reads [1 2] from x, reads an empty y,
// and appends 3 to x. A leading "!" marks it as aborted. The key s is a set. begin and end are its
// start and end times.
func txn(name, text string, from, to int) isolation.Txn {
	text, aborted := strings.CutPrefix(text, "!")
	t := isolation.Txn{Name: name, Aborted: aborted, Begin: from, End: to}
	for word := range strings.FieldsSeq(text) {
		key := word[:1]
		if key == "s" {
			key = isolation.SetPrefix + key
		}
		op := isolation.Op{Key: key}
		for part := range strings.SplitSeq(word[2:], ",") {
			n, _ := strconv.Atoi(part)
			if word[1] == '+' {
				op.Append = n
			} else if n != 0 {
				op.Read = append(op.Read, n)
			}
		}
		t.Ops = append(t.Ops, op)
	}
	return t
}

func kinds(found []isolation.Anomaly) (list []isolation.Kind) {
	for _, a := range found {
		list = append(list, a.Kind)
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// Each anomaly is found in a small history that contains it, and no other anomaly is reported.
func TestCheck_FindsEachAnomaly(t *testing.T) {
	f := func(want isolation.Kind, texts ...string) {
		t.Helper()
		var history []isolation.Txn
		for i, text := range texts {
			history = append(history, txn(fmt.Sprint("T", i+1), text, 1, 2)) // all concurrent
		}
		found := isolation.Check(history)
		if got := kinds(found); want == "" && got != nil || want != "" && !slices.Equal(got, []isolation.Kind{want}) {
			t.Errorf("%q: found %v, want %q", texts, found, want)
		}
	}
	f("")
	f("", "x+1", "x=1 x+2", "x=1,2 y=", "y+1")
	f("", "x= x+1 x=1", "x=1", "!x= x+7", "x=")
	f("", "s+1", "s+2", "s=1,2")
	f(isolation.DirtyWrite, "x+1 y+1", "x+2 y+2", "x=1,2", "y=2,1")
	f(isolation.AbortedRead, "!x+1", "x=1")
	f(isolation.AbortedRead, "x=9")
	f(isolation.DirtyRead, "x+1 x+2", "x=1", "x=1,2")
	f(isolation.DirtyRead, "x+1 y=2", "x=1 y+2")
	f(isolation.LostUpdate, "x= x+1", "x= x+2", "x=2")
	f(isolation.LostUpdate, "x= x+1", "x= x+2", "x=1", "x=2")
	f(isolation.FracturedRead, "x+1 y+1", "x= y=1", "x=1")
	f(isolation.ReadSkew, "x+1", "x=1 y+1", "x= y=1")
	f(isolation.WriteSkew, "x= y+1", "y= x+1", "x=1 y=1")
	f(isolation.WriteSkew, "x= y+1", "y= z+1", "z= x+1", "x=1 y=1 z=1")
	f(isolation.Phantom, "s= s+1", "s= s+2", "s=1,2")
	f(isolation.Phantom, "s= y+1", "y= s+1", "s=1 y=1")
	f(isolation.Disorder, "x+1", "x+2", "x=1,2", "x=2")
}

// A transaction must see every transaction that ended before it began.
func TestCheck_EnforcesRealTimeOrder(t *testing.T) {
	f := func(want string, history ...isolation.Txn) {
		t.Helper()
		if got := fmt.Sprint(kinds(isolation.Check(history))); got != want {
			t.Errorf("%v: found %s, want %s", history, got, want)
		}
	}
	f("[]", txn("T1", "x+1", 1, 3), txn("T2", "x=", 2, 4), txn("T3", "x=1", 5, 6))
	f("[real-time order]", txn("T1", "x+1", 1, 2), txn("T2", "x=", 3, 4), txn("T3", "x=1", 5, 6))
	f("[real-time order]", txn("T1", "x=1", 1, 2), txn("T2", "x+1", 3, 4))
	f("[read skew]", txn("T1", "x= y=1", 1, 9), txn("T2", "x+1", 2, 3), txn("T3", "y+1", 4, 5), txn("T4", "x=1", 10, 11))
}
