package e2e_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// killLoops returns how many times to kill the server: ROOKERY_KILL_LOOPS, or 5.
func killLoops(t *testing.T) int {
	t.Helper()
	return countFromEnv(t, "ROOKERY_KILL_LOOPS", 5)
}

// countFromEnv returns the positive number in an environment variable, or fallback if it is not
// set.
func countFromEnv(t *testing.T, variable string, fallback int) int {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return fallback
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s=%q: want a number above 0", variable, text)
	}
	return n
}

// killWriters is the number of clients that are writing when the server is killed.
const killWriters = 16

// Every write that was acknowledged before a kill is intact after the restart, and no batch is
// partly applied.
func TestServer_KeepsAcknowledgedWritesWhenKilled(t *testing.T) {
	markSmokeTest(t)
	loops := killLoops(t)
	const seed = 7
	t.Logf("seed %d, %d loops", seed, loops)
	rng := rand.New(rand.NewPCG(seed, 0))
	dir := t.TempDir()
	h := newHistory()

	s := startServer(t, dir)
	s.createDatabase(t, "Kills")
	for loop := range loops {
		h.writeUntilKilled(t, s, loop, 1+rng.IntN(600))
		s = startServer(t, dir)
		h.checkAfterRestart(t, s, loop, rng)
		if t.Failed() {
			return
		}
	}
	h.checkAll(t, s)
	if code := s.Stop(t); code != 0 {
		t.Errorf("exit code after an interrupt: got %d, want 0\n%s", code, s.Log())
	}
	if code, out := runBinary(t, "check", dir); code != 0 {
		t.Errorf("check after %d kills: exit code %d, want 0\n%s", loops, code, out)
	}
}

// writeHistory records which writes were sent, and which were acknowledged. Besides new documents,
// each writer updates its own pair of documents, setting both to the same increasing number in one
// batch.
type writeHistory struct {
	mu        sync.Mutex        // guards the maps
	acked     map[string]string // value of the field V, by document ID; each ID is written once
	inFlight  map[string]string // writes that had no response when the server was killed
	lastAcked map[int]int       // last acknowledged number in the pair of documents, by writer
	lastSent  map[int]int       // last number sent, by writer
}

func newHistory() *writeHistory {
	return &writeHistory{acked: map[string]string{}, inFlight: map[string]string{}, lastAcked: map[int]int{}, lastSent: map[int]int{}}
}

// writeUntilKilled runs the writers until acksBeforeKill writes are acknowledged, and then kills
// the server while they are still writing.
func (h *writeHistory) writeUntilKilled(t *testing.T, s *server, loop, acksBeforeKill int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var acked atomic.Int64
	killNow := make(chan struct{})
	var once sync.Once
	var writers sync.WaitGroup
	for w := range killWriters {
		writers.Go(func() {
			for n := 0; h.write(ctx, t, s, loop, w, n); n++ {
				if acked.Add(1) >= int64(acksBeforeKill) {
					once.Do(func() { close(killNow) })
				}
			}
			once.Do(func() { close(killNow) }) // a writer that has failed must not leave the test waiting
		})
	}
	<-killNow
	s.Kill()
	writers.Wait()
	if got := acked.Load(); got < int64(acksBeforeKill) && !t.Failed() {
		t.Errorf("loop %d: the server exited unexpectedly after %d writes:\n%s", loop, got, s.Log())
	}
}

// write performs write number n of writer w. Every fourth write is a batch that updates the
// writer's pair of documents, and the others store a new document. It returns false if the write
// was not acknowledged, which is expected once the server has been killed.
func (h *writeHistory) write(ctx context.Context, t *testing.T, s *server, loop, w, n int) bool {
	t.Helper()
	if n%4 == 3 {
		return h.writeBatch(ctx, t, s, w)
	}
	id := fmt.Sprintf("kills/%d-%d-%d", loop, w, n)
	value := fmt.Sprintf("%s %s", id, strings.Repeat("x", n%7*150))
	h.set(h.inFlight, id, value)
	resp, err := s.request(ctx, "PUT", "/databases/Kills/docs?id="+id, fmt.Sprintf(`{"V":%q,"@metadata":{"@collection":"Kills"}}`, value))
	if err != nil {
		return false
	}
	if resp.status != 201 {
		t.Errorf("PUT %s: status %d, want 201: %s", id, resp.status, resp.body)
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.inFlight, id)
	h.acked[id] = value
	return true
}

// writeBatch increments writer w's number in two documents in one batch. The two must never differ.
func (h *writeHistory) writeBatch(ctx context.Context, t *testing.T, s *server, w int) bool {
	t.Helper()
	h.mu.Lock()
	h.lastSent[w]++
	n := h.lastSent[w]
	h.mu.Unlock()
	put := func(side string) string {
		return fmt.Sprintf(`{"Type":"PUT","Id":"pairs/%d-%s","Document":{"V":"%d","@metadata":{"@collection":"Pairs"}}}`, w, side, n)
	}
	resp, err := s.request(ctx, "POST", "/databases/Kills/bulk_docs", `{"Commands":[`+put("left")+","+put("right")+`]}`)
	if err != nil {
		return false
	}
	if resp.status != 201 {
		t.Errorf("POST bulk_docs: status %d, want 201: %s", resp.status, resp.body)
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lastAcked[w] = n
	return true
}

// set stores value under id in m, which is one of h's maps, while it holds h.mu.
func (h *writeHistory) set(m map[string]string, id, value string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	m[id] = value
}

// checkAfterRestart verifies the documents that were written in the given loop, all pairs, and a
// sample of older documents. A write that was in flight at the kill must be either complete or
// absent.
func (h *writeHistory) checkAfterRestart(t *testing.T, s *server, loop int, rng *rand.Rand) {
	t.Helper()
	prefix := fmt.Sprintf("kills/%d-", loop)
	for id, value := range h.acked {
		if strings.HasPrefix(id, prefix) || rng.IntN(20) == 0 {
			h.wantDocument(t, s, id, value)
		}
	}
	for id, value := range h.inFlight {
		if got, found := loadValue(t, s, id); found && got != value {
			t.Errorf("%s was not acknowledged and is partly stored: got %q, want %q or nothing", id, got, value)
		} else if found {
			h.acked[id] = value // the write was applied, so it must persist from now on
		}
	}
	clear(h.inFlight)
	h.checkPairs(t, s)
}

// checkAll verifies every acknowledged document, and that there are no others.
func (h *writeHistory) checkAll(t *testing.T, s *server) {
	t.Helper()
	for id, value := range maps.All(h.acked) {
		h.wantDocument(t, s, id, value)
	}
	var stats struct{ Collections map[string]int64 }
	s.mustRequest(t, "GET", "/databases/Kills/collections/stats", "").decode(t, &stats)
	if got, want := stats.Collections["Kills"], int64(len(h.acked)); got != want {
		t.Errorf("documents in Kills: got %d, want %d", got, want)
	}
}

func (h *writeHistory) wantDocument(t *testing.T, s *server, id, value string) {
	t.Helper()
	got, found := loadValue(t, s, id)
	if !found {
		t.Errorf("%s was acknowledged and is lost", id)
	} else if got != value {
		t.Errorf("%s: got %q, want %q", id, got, value)
	}
}

// checkPairs checks that both documents of each pair have the same number, which is between the
// last one acknowledged and the last one sent.
func (h *writeHistory) checkPairs(t *testing.T, s *server) {
	t.Helper()
	for w, sent := range h.lastSent {
		left, found := loadValue(t, s, fmt.Sprintf("pairs/%d-left", w))
		right, _ := loadValue(t, s, fmt.Sprintf("pairs/%d-right", w))
		if left != right {
			t.Errorf("pair of writer %d: a batch is partly applied: left %q, right %q", w, left, right)
		}
		n, _ := strconv.Atoi(left)
		if n < h.lastAcked[w] || n > sent {
			t.Errorf("pair of writer %d: got %q (found: %v), want a number from %d (acknowledged) to %d (sent)", w, left, found, h.lastAcked[w], sent)
		}
		h.lastAcked[w] = n
	}
}

// loadValue returns the field V of a document in the database Kills, and whether the document
// exists.
func loadValue(t *testing.T, s *server, id string) (string, bool) {
	t.Helper()
	return loadValueFrom(t, s, "Kills", id)
}

// loadValueFrom is like loadValue, but for the given database.
func loadValueFrom(t *testing.T, s *server, database, id string) (string, bool) {
	t.Helper()
	resp, err := s.request(t.Context(), "GET", "/databases/"+database+"/docs?id="+id, "")
	if err != nil {
		t.Fatalf("GET %s: %v\n%s", id, err, s.Log())
	}
	if resp.status == 404 {
		return "", false
	}
	var found struct{ Results []struct{ V string } }
	resp.decode(t, &found)
	if resp.status != 200 || len(found.Results) != 1 {
		t.Fatalf("GET %s: status %d, want 200 and one document: %s", id, resp.status, resp.body)
	}
	return found.Results[0].V, true
}
