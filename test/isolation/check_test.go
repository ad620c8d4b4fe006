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
func parseTxn(name, text string, begin, end int) isolation.Txn {
	text, aborted := strings.CutPrefix(text, "!")
	t := isolation.Txn{Name: name, Aborted: aborted, Begin: begin, End: end}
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

func anomalyKinds(found []isolation.Anomaly) (list []isolation.Kind) {
	for _, a := range found {
		list = append(list, a.Kind)
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// Each anomaly is found in a small history that contains it, and no other anomaly is reported.
func TestCheck_FindsEachAnomaly(t *testing.T) {
	check := func(want isolation.Kind, texts ...string) {
		t.Helper()
		var history []isolation.Txn
		for i, text := range texts {
			history = append(history, parseTxn(fmt.Sprint("T", i+1), text, 1, 2)) // all concurrent
		}
		found := isolation.Check(history)
		if got := anomalyKinds(found); want == "" && got != nil || want != "" && !slices.Equal(got, []isolation.Kind{want}) {
			t.Errorf("%q: found %v, want %q", texts, found, want)
		}
	}
	check("")
	check("", "x+1", "x=1 x+2", "x=1,2 y=", "y+1")
	check("", "x= x+1 x=1", "x=1", "!x= x+7", "x=")
	check("", "s+1", "s+2", "s=1,2")
	check(isolation.DirtyWrite, "x+1 y+1", "x+2 y+2", "x=1,2", "y=2,1")
	check(isolation.AbortedRead, "!x+1", "x=1")
	check(isolation.AbortedRead, "x=9")
	check(isolation.DirtyRead, "x+1 x+2", "x=1", "x=1,2")
	check(isolation.DirtyRead, "x+1 y=2", "x=1 y+2")
	check(isolation.LostUpdate, "x= x+1", "x= x+2", "x=2")
	check(isolation.LostUpdate, "x= x+1", "x= x+2", "x=1", "x=2")
	check(isolation.FracturedRead, "x+1 y+1", "x= y=1", "x=1")
	check(isolation.ReadSkew, "x+1", "x=1 y+1", "x= y=1")
	check(isolation.WriteSkew, "x= y+1", "y= x+1", "x=1 y=1")
	check(isolation.WriteSkew, "x= y+1", "y= z+1", "z= x+1", "x=1 y=1 z=1")
	check(isolation.Phantom, "s= s+1", "s= s+2", "s=1,2")
	check(isolation.Phantom, "s= y+1", "y= s+1", "s=1 y=1")
	check(isolation.IncompatibleOrder, "x+1", "x+2", "x=1,2", "x=2")
}

// A transaction must see every transaction that ended before it began.
func TestCheck_EnforcesRealTimeOrder(t *testing.T) {
	check := func(want string, history ...isolation.Txn) {
		t.Helper()
		if got := fmt.Sprint(anomalyKinds(isolation.Check(history))); got != want {
			t.Errorf("%v: found %s, want %s", history, got, want)
		}
	}
	check("[]", parseTxn("T1", "x+1", 1, 3), parseTxn("T2", "x=", 2, 4), parseTxn("T3", "x=1", 5, 6))
	check("[real-time order]", parseTxn("T1", "x+1", 1, 2), parseTxn("T2", "x=", 3, 4), parseTxn("T3", "x=1", 5, 6))
	check("[real-time order]", parseTxn("T1", "x=1", 1, 2), parseTxn("T2", "x+1", 3, 4))
	check("[read skew]", parseTxn("T1", "x= y=1", 1, 9), parseTxn("T2", "x+1", 2, 3), parseTxn("T3", "y+1", 4, 5), parseTxn("T4", "x=1", 10, 11))
}
