package isolation_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/test/isolation"
)

func isError[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

// setKey is the key of a list that is stored as a set in every mode (see harness.isSet). Where the
// tests need a second set, they use the key isolation.SetPrefix+"r".
const setKey = isolation.SetPrefix + "s"

// scenarios holds, for each anomaly, the interleaving of transactions that causes it if the mode
// allows it.
//
// The keys x and y are ordinary lists. Keys with isolation.SetPrefix are sets, to which a
// transaction can append without reading them, and which it reads with a query.
var scenarios = map[isolation.Kind]func(h *harness){
	isolation.DirtyWrite: func(h *harness) {
		a, b := h.begin("A"), h.begin("B")
		a.append(setKey, 1)
		b.append(isolation.SetPrefix+"r", 2)
		b.append(setKey, 2)
		a.append(isolation.SetPrefix+"r", 1)
		a.commit()
		b.commit()
	},
	isolation.DirtyRead: func(h *harness) {
		a := h.begin("A")
		a.append("x", 1)
		readInTxn(h, "B", "x")
		a.append("x", 2)
		readInTxn(h, "C", "x")
		a.commit()
	},
	isolation.AbortedRead: func(h *harness) {
		a := h.begin("A")
		a.append("x", 1)
		a.commitFailing()
		readInTxn(h, "B", "x")
	},
	isolation.LostUpdate: func(h *harness) {
		a, b := h.begin("A"), h.begin("B")
		a.read("x")
		b.read("x")
		a.append("x", 1)
		b.append("x", 2)
		a.commit()
		b.commit()
	},
	isolation.FracturedRead: func(h *harness) {
		a, b := h.begin("A"), h.begin("B")
		a.read("x")
		b.append("x", 1)
		b.append("y", 1)
		b.commit()
		a.read("y")
		a.commit()
	},
	isolation.ReadSkew: func(h *harness) {
		a, b := h.begin("A"), h.begin("B")
		a.read("x")
		b.append("x", 1)
		b.commit()
		c := h.begin("C")
		c.read("x")
		c.append("y", 1)
		c.commit()
		a.read("y")
		a.commit()
	},
	isolation.WriteSkew: func(h *harness) {
		a, b := h.begin("A"), h.begin("B")
		a.read("x")
		b.read("y")
		a.append("y", 1)
		b.append("x", 1)
		a.commit()
		b.commit()
	},
	isolation.Phantom: func(h *harness) {
		a, b := h.begin("A"), h.begin("B")
		a.read(setKey)
		b.read(setKey)
		a.append(setKey, 1)
		b.append(setKey, 2)
		a.commit()
		b.commit()
	},
	isolation.RealTime: func(h *harness) {
		for i := 1; i < 5; i++ {
			a := h.begin(fmt.Sprint("A", i))
			a.append("x", i)
			a.commit()
			readInTxn(h, fmt.Sprint("B", i), "x")
		}
	},
}

func readInTxn(h *harness, name string, keys ...string) {
	h.t.Helper()
	tx := h.begin(name)
	tx.read(keys...)
	tx.commit()
}

// readAllAndCheck reads all lists one last time, and returns the anomalies in the history.
func (h *harness) readAllAndCheck() []isolation.Anomaly {
	h.t.Helper()
	readInTxn(h, "last", "x", "y", setKey, isolation.SetPrefix+"r")
	return isolation.Check(h.history)
}

// readMatrix parses the table under a heading of docs/reference/isolation.md. The result holds, for
// each mode and anomaly, whether the anomaly is possible.
func readMatrix(t *testing.T, heading string) map[mode]map[isolation.Kind]bool {
	t.Helper()
	text, err := os.ReadFile("../../docs/reference/isolation.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var modes []string
	table := map[mode]map[isolation.Kind]bool{}
	for line := range strings.Lines(section) {
		var cells []string
		for cell := range strings.SplitSeq(strings.Trim(strings.TrimSpace(line), "|"), "|") {
			cells = append(cells, strings.Trim(cell, " *"))
		}
		switch {
		case cells[0] == "anomaly":
			modes = cells[1:]
			for _, m := range modes {
				table[mode(m)] = map[isolation.Kind]bool{}
			}
		case len(cells) == len(modes)+1 && scenarios[isolation.Kind(cells[0])] != nil:
			for i, m := range modes {
				if cells[i+1] != "possible" && cells[i+1] != "prevented" {
					t.Errorf("the cell for %s, %s is %q, want possible or prevented", cells[0], m, cells[i+1])
				}
				table[mode(m)][isolation.Kind(cells[0])] = cells[i+1] == "possible"
			}
		}
	}
	if len(table) != 5 {
		t.Fatalf("the table has %d modes, want 5", len(table))
	}
	for m, possibleByKind := range table {
		if len(possibleByKind) != len(scenarios) {
			t.Errorf("%s: the table has rows for %d anomalies, want %d", m, len(possibleByKind), len(scenarios))
		}
	}
	return table
}

// This test checks every cell of the single-node table in docs/reference/isolation.md. If an
// anomaly is listed as possible, its scenario must cause it. No scenario may cause an anomaly that
// is listed as prevented.
func TestMatrix_SingleNodeMatchesDocs(t *testing.T) {
	table := readMatrix(t, "One node")
	for m, possibleByKind := range table {
		for kind, possible := range possibleByKind {
			t.Run(fmt.Sprintf("%s/%s", m, kind), func(t *testing.T) {
				h := newHarness(t, m)
				scenarios[kind](h)
				found := h.readAllAndCheck()
				if possible && !slices.Contains(anomalyKinds(found), kind) {
					t.Errorf("the anomaly did not happen, although docs/reference/isolation.md lists it as possible; found %v", found)
				}
				wantOnlyPossible(t, found, possibleByKind)
			})
		}
	}
}

func wantOnlyPossible(t *testing.T, found []isolation.Anomaly, possible map[isolation.Kind]bool) {
	t.Helper()
	for _, a := range found {
		if !possible[a.Kind] {
			t.Errorf("found an anomaly that docs/reference/isolation.md lists as prevented: %v", a)
		}
	}
}

// Concurrent clients that run random transactions cause no anomaly that the table lists as
// prevented.
func TestMatrix_RandomClientsCauseNoPreventedAnomaly(t *testing.T) {
	for m, possibleByKind := range readMatrix(t, "One node") {
		t.Run(string(m), func(t *testing.T) {
			h := newHarness(t, m)
			var clients sync.WaitGroup
			for c := range 4 {
				clients.Go(func() { h.runRandomTxns(c, 30) })
			}
			clients.Wait()
			wantOnlyPossible(t, h.readAllAndCheck(), possibleByKind)
			aborted := 0
			for _, txn := range h.history {
				if txn.Aborted {
					aborted++
				}
			}
			t.Logf("%d transactions, %d of them aborted", len(h.history), aborted)
			if aborted > len(h.history)*9/10 {
				t.Error("too few transactions committed to prove anything, want at least a tenth of them")
			}
		})
	}
}

// runRandomTxns runs random transactions of one to four steps, as the client clientID. Each
// appended number is composed of the client, the transaction and the step, so that it is unique and
// not 0.
func (h *harness) runRandomTxns(clientID, transactions int) {
	random := rand.New(rand.NewPCG(7, uint64(clientID)))
	keys := []string{"x", "y", setKey, isolation.SetPrefix + "r"}
	for i := range transactions {
		tx := h.begin(fmt.Sprintf("T%d.%d", clientID, i))
		random.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
		for j, key := range keys[:1+random.IntN(len(keys))] {
			if random.IntN(2) == 0 {
				tx.read(key)
			} else {
				tx.append(key, 1+clientID*10000+i*10+j)
			}
		}
		tx.commit()
	}
}
