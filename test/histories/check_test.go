package histories_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/test/histories"
)

// parseHistory parses a history of operations that are separated by ";". For example, "x=1 y:1,2
// x<3" reads 1 from x, reads the list [1 2] from y, and writes 3 to x; "a<-5" writes -5 to a. Each
// operation starts after the previous one has ended, unless it contains "&", which makes the two
// concurrent. "!" marks a conflict, "?" an unknown outcome, and "." a final read.
func parseHistory(text string) (history []histories.Op) {
	var now time.Duration
	number := func(s string) int { n, _ := strconv.Atoi(s); return n }
	for part := range strings.SplitSeq(text, ";") {
		if !strings.Contains(part, "&") {
			now += 2 * time.Second
		}
		op := histories.Op{
			Client: "c", Node: "A", Group: "g", Begin: now, End: now + time.Second, Outcome: histories.OK, Final: strings.Contains(part, "."),
			Reads: map[string]int{}, Writes: map[string]int{}, Lists: map[string][]int{},
		}
		for word := range strings.FieldsSeq(part) {
			if key, value, ok := strings.Cut(word, "="); ok {
				op.Reads[key] = number(value)
			} else if key, value, ok := strings.Cut(word, "<"); ok {
				op.Writes[key] = number(value)
			} else if key, values, ok := strings.Cut(word, ":"); ok {
				op.Lists[key] = nil
				for value := range strings.FieldsSeq(strings.ReplaceAll(values, ",", " ")) {
					op.Lists[key] = append(op.Lists[key], number(value))
				}
			} else if word == "!" {
				op.Outcome = histories.Conflict
			} else if word == "?" {
				op.Outcome = histories.Unknown
			}
		}
		history = append(history, op)
	}
	return history
}

// newAnomalyCheck returns a function that runs the given checker on a history, and compares the
// kinds of the anomalies with the comma-separated list want.
func newAnomalyCheck(t *testing.T, check func([]histories.Op) []histories.Anomaly) func(want, history string) {
	t.Helper()
	return func(want, history string) {
		t.Helper()
		var kinds []string
		found := check(parseHistory(history))
		for _, a := range found {
			kinds = append(kinds, a.Kind)
		}
		if strings.Join(kinds, ", ") != want {
			t.Errorf("%s: found %v, want %q", history, found, want)
		}
	}
}

func TestCheckRegisters(t *testing.T) {
	wantAnomalies := newAnomalyCheck(t, histories.CheckRegisters)
	const notLinearizable = "not linearizable"
	wantAnomalies("", "x=0 x<1; x=0 &; x=1 &; x=0 x<2 !; x=1 x<0; x=0 .")
	wantAnomalies("", "x=0 x<1 ?; x=0; x=1 .") // takes effect late
	wantAnomalies("", "x=0 x<1 ?; x=0 .")
	wantAnomalies("", "x=0 x<1; x=1 x<0 ?; x=1; x=0 .")
	wantAnomalies("", "x=0 x<1; x=1 x<0 ?; x=1 .")
	wantAnomalies(notLinearizable, "x=0 x<1; x=0; x=1 .")                   // stale read
	wantAnomalies(notLinearizable, "x=0 x<1; x=0 x<2 &; x=2 .")             // lost update
	wantAnomalies(notLinearizable, "x=0 x<1 !; x=0 .")                      // conflict without a cause
	wantAnomalies(notLinearizable, "x=0 x<1 !; x=1 .")                      // refused, but written
	wantAnomalies(notLinearizable, "x=0 x<1 ?; x=1; x=0 .")                 // read, then lost
	wantAnomalies(notLinearizable, "x=1; x=0 x<1 ?; x=1 .")                 // read before it was sent
	wantAnomalies(notLinearizable, "x=0 y=0 x<1 y<2; x=1 y=0 &; x=1 y=2 .") // partial transaction
	wantAnomalies("unchecked", "x=0 x<1")
}

func TestCheckRegisters_ExplainsAnomaly(t *testing.T) {
	const want = `not linearizable in g
  1. c on A at 2.000000-3.000000, read x=0, write x=1: ok
  the registers are now map[x:1], which does not allow
  c on A at 4.000000-5.000000, read x=0: ok`
	if got := histories.CheckRegisters(parseHistory("x=0 x<1; x=0; x=1 .")); len(got) != 1 || got[0].String() != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestCheckLists(t *testing.T) {
	wantAnomalies := newAnomalyCheck(t, histories.CheckLists)
	wantAnomalies("", "x: x<1; x: &; x: x<2 & !; x:1 x<3 ?; x:1 x<4 ?; x:1; x:1,4 .")
	wantAnomalies("lost update, lost write", "x: x<1; x: x<2 &; x:2 .")
	wantAnomalies("lost write", "x: x<1; x: .")
	wantAnomalies("aborted read", "x: x<1 !; x:1 .")
	wantAnomalies("real-time order", "x: x<1; x:; x:1 .")
	wantAnomalies("fractured read", "x: y: x<1 y<2; x:1 y: &; x:1 y:2 .")
}

func TestCheckBank(t *testing.T) {
	wantAnomalies := newAnomalyCheck(t, histories.CheckBank)
	wantAnomalies("", "a=0 b=0 a<-5 b<5; a=0 b=0 a<1 b<-1 !; a=-5 b=5 .")
	wantAnomalies("", "a=0 b=0 a<-5 b<5 ?; a=-5 b=5 .")
	wantAnomalies("", "a=0 b=0 a<-5 b<5 ?; a=0 b=0 .")
	wantAnomalies("wrong total", "a=0 b=0 a<-5 b<5; a=-5 b=0 &; a=-5 b=5 .")
	wantAnomalies("wrong balance", "a=0 b=0 a<-5 b<5; a=0 b=0 a<-2 b<2 &; a=-2 b=2 .")
	wantAnomalies("wrong balance", "a=0 b=0 a<-5 b<5; a=-10 b=10 .")
}

func TestCheckSet(t *testing.T) {
	wantAnomalies := newAnomalyCheck(t, histories.CheckSet)
	wantAnomalies("", "set<1; set<2 ?; set<3 ?; set<4 !; set:1,2 .; set:2,1 .")
	wantAnomalies("lost write", "set<1; set<2; set:2 .")
	wantAnomalies("duplicate write", "set<1; set:1,1 .")
	wantAnomalies("unexpected element", "set<1 !; set:1 .")
	wantAnomalies("unexpected element", "set:7 .")
	wantAnomalies("divergence", "set<1 ?; set:1 .; set: .")
}
