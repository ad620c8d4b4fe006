package e2e_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	smallDiskSize = "64m"
	// ackedBytesMax detects a server that acknowledges writes without storing them. No round can
	// really store this much: random letters compress to about five eighths of their size at best,
	// and five eighths of ackedBytesMax is still more than smallDiskSize.
	ackedBytesMax = 128 << 20
	fillWriters   = 4
	fillTimeout   = 60 * time.Second // far longer than filling takes
	resumeTimeout = 5 * time.Second  // from freeing space until the first successful write
	keptPerRound  = 5                // documents of each round that are kept for all later rounds
	// keptBytesMax is the size of the largest value that is kept for later rounds.
	keptBytesMax = 4 << 10
	// fillPayloadMax is the length in bytes of the longest text that randomText returns.
	fillPayloadMax = 256 << 10
	// the database is recreated if less space than this is free at the start of a round
	recreateBelowBytes = 28 << 20
)

// A full disk makes writes fail, but loses no data. Once there is space again, writes resume
// without intervention.
//
// The rounds cycle through four scenarios (see runRound): the server keeps running; it is killed
// and started on the full disk; the same, but killed while writes are in flight; it is killed and
// started after space was freed. ROOKERY_DISK_LOOPS sets the number of rounds. The default of 3
// does not reach the last scenario.
func TestServer_SurvivesFullDisk(t *testing.T) {
	rounds := countFromEnv(t, "ROOKERY_DISK_LOOPS", 3)
	const seed = 11
	t.Logf("seed %d, %d rounds", seed, rounds)
	disk := mountSmallDisk(t, smallDiskSize)
	test := &diskFullTest{disk: disk, rng: rand.New(rand.NewPCG(seed, 0)), acked: map[string]string{}, longestResume: map[string]time.Duration{}}
	test.server = startServer(t, disk.dataDir())
	test.server.createDatabase(t, "Full")
	for round := range rounds {
		test.runRound(t, round)
		if t.Failed() {
			return
		}
	}
	test.wantAllAcked(t)
	test.server.Kill()
	if code, out := runBinary(t, "check", disk.dataDir()); code != 0 {
		t.Errorf("check after %d rounds: exit code %d, want 0\n%s", rounds, code, out)
	}
	t.Logf("%d writes refused, %d databases recreated; longest time from freeing space to the first write: %v", test.totalRefusals, test.recreated, test.longestResume)
}

// diskFullTest repeatedly fills and frees a disk, and tracks the acknowledged writes.
type diskFullTest struct {
	disk   smallDisk
	rng    *rand.Rand
	server *server

	mu              sync.Mutex        // guards the fields below while writers run
	acked           map[string]string // value of the field V, by document ID
	roundAckedBytes int               // bytes acknowledged in this round
	refusedIDs      []string          // IDs of this round's writes that got an error response
	unanswered      map[string]string // values of this round's writes that got no response, by document ID

	totalRefusals int
	recreated     int // how often the database was recreated because it had grown

	longestResume map[string]time.Duration // longest time until writes resumed, by scenario
}

// runRound fills the disk, runs one of four scenarios, frees the disk, and verifies all documents.
func (f *diskFullTest) runRound(t *testing.T, round int) {
	t.Helper()
	f.roundAckedBytes, f.refusedIDs, f.unanswered = 0, nil, map[string]string{}
	f.recreateIfGrown(t)
	f.disk.fillAllBut(t, 1<<20+f.rng.Int64N(6<<20))
	switch round % 4 {
	case 0:
		f.writeUntilFull(t, round, fillWriters)
		f.wantAllAcked(t)
		f.disk.free(t)
		f.awaitWritesResume(t, round, "the server that saw the disk fill up", resumeTimeout)
	case 1:
		f.writeUntilFull(t, round, fillWriters)
		f.server.Kill()
		f.startOnFullDisk(t)
		f.awaitWritesResume(t, round, "a server started on the full disk", resumeTimeout)
	case 2:
		// kills the server after the first refusal, while the other writers are still active
		f.writeUntilFull(t, round, 1)
		f.startOnFullDisk(t)
		f.awaitWritesResume(t, round, "a server killed under load and started on the full disk", resumeTimeout)
	case 3:
		f.writeUntilFull(t, round, fillWriters)
		f.server.Kill()
		f.disk.free(t)
		f.server = startServer(t, f.disk.dataDir())
		f.awaitWritesResume(t, round, "a server started with free space", resumeTimeout)
	}
	f.resolveUnacked(t)
	f.wantAllAcked(t)
	f.deleteRoundDocuments(t, round)
}

// recreateIfGrown replaces the database with an empty one if it has grown to fill most of the disk.
// Its files do not shrink when documents are deleted.
func (f *diskFullTest) recreateIfGrown(t *testing.T) {
	t.Helper()
	if f.disk.freeBytes(t) >= recreateBelowBytes {
		return
	}
	f.recreated++
	f.server.mustRequest(t, "DELETE", "/admin/databases", `{"DatabaseNames":["Full"],"HardDelete":true}`)
	clear(f.acked)
	f.server.createDatabase(t, "Full")
}

// startOnFullDisk starts the server on a completely full disk, and checks that documents can be
// read and deleted. It then frees the disk.
func (f *diskFullTest) startOnFullDisk(t *testing.T) {
	t.Helper()
	f.disk.fill(t)
	f.server = startServer(t, f.disk.dataDir())
	f.resolveUnacked(t)
	f.wantAllAcked(t)
	for id := range f.acked {
		f.server.mustRequest(t, "DELETE", "/databases/Full/docs?id="+id, "")
		delete(f.acked, id)
		break
	}
	f.disk.free(t)
}

// writeUntilFull runs fillWriters writers, each of which stops at its first refused write, and
// waits until refusalsToAwait of them have stopped. If that is less than fillWriters, it then kills
// the server while the other writers are still active.
func (f *diskFullTest) writeUntilFull(t *testing.T, round, refusalsToAwait int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), fillTimeout)
	defer cancel()
	var writers sync.WaitGroup
	ended := make(chan struct{}, fillWriters)
	for w := range fillWriters {
		rng := rand.New(rand.NewPCG(f.rng.Uint64(), uint64(w)))
		writers.Go(func() {
			for n := 0; f.put(ctx, t, fmt.Sprintf("full/%d-%d-%d", round, w, n), rng); n++ {
			}
			ended <- struct{}{}
		})
	}
	for range refusalsToAwait {
		<-ended
	}
	if refusalsToAwait < fillWriters {
		f.server.Kill()
	}
	writers.Wait()
	if t.Failed() {
		t.FailNow() // later checks would only repeat the failure for each document
	}
}

// put writes one poorly compressible document of random size. It returns false if the write was not
// acknowledged.
func (f *diskFullTest) put(ctx context.Context, t *testing.T, id string, rng *rand.Rand) bool {
	t.Helper()
	value := randomText(rng, 1<<rng.IntN(19))
	resp, err := f.server.request(ctx, "PUT", "/databases/Full/docs?id="+id, fmt.Sprintf(`{"V":%q,"@metadata":{"@collection":"Full"}}`, value))
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case err != nil:
		f.unanswered[id] = value
		if ctx.Err() != nil {
			t.Errorf("PUT %s: the disk did not become full in %v", id, fillTimeout)
		}
		return false
	case resp.status != 201:
		f.refusedIDs = append(f.refusedIDs, id)
		f.totalRefusals++
		wantDiskFull(t, "PUT "+id, resp)
		return false
	}
	f.acked[id] = value
	if f.roundAckedBytes += len(value); f.roundAckedBytes > ackedBytesMax {
		t.Errorf("%d bytes were acknowledged in one round, more than the disk can hold", f.roundAckedBytes)
		return false
	}
	return true
}

// randomText returns between size/2 and about size random letters, but at most fillPayloadMax.
func randomText(rng *rand.Rand, size int) string {
	b := make([]byte, size/2+rng.IntN(size/2+1)+1)
	for i := range b {
		b[i] = 'a' + byte(rng.IntN(26))
	}
	return string(b[:min(len(b), fillPayloadMax)])
}

// wantDiskFull checks that a response is a disk-full error, of the type that clients map to an
// exception class.
func wantDiskFull(t *testing.T, request string, resp httpResponse) {
	t.Helper()
	var body struct {
		Type, Message string
		// The response has both "Type" and "type". This field keeps the case-insensitive decoder
		// from putting "type" into Type.
		Problem string `json:"type"`
	}
	resp.decode(t, &body)
	if resp.status != 500 || !strings.HasSuffix(body.Type, ".DiskFullException") || !strings.Contains(body.Message, "disk full") {
		t.Errorf("%s on a full disk: got status %d, %s: %s; want status 500 and a DiskFullException that mentions the full disk", request, resp.status, body.Type, body.Message)
	}
}

// awaitWritesResume retries a write until it succeeds. The caller has just freed space on the disk.
func (f *diskFullTest) awaitWritesResume(t *testing.T, round int, scenario string, within time.Duration) {
	t.Helper()
	start := time.Now()
	id, value := fmt.Sprintf("resumed/%d", round), "here"
	for {
		resp, err := f.server.request(t.Context(), "PUT", "/databases/Full/docs?id="+id, `{"V":"here","@metadata":{"@collection":"Full"}}`)
		if err != nil {
			t.Fatalf("round %d, %s: the server does not respond: %v\n%s", round, scenario, err, f.server.Log())
		}
		if resp.status == 201 {
			break
		}
		if time.Since(start) > within {
			t.Fatalf("round %d, %s: writes are still refused %v after space was freed: status %d: %s", round, scenario, within, resp.status, resp.body)
		}
		time.Sleep(50 * time.Millisecond)
	}
	f.acked[id] = value
	f.longestResume[scenario] = max(f.longestResume[scenario], time.Since(start).Round(time.Millisecond))
}

// resolveUnacked checks that each write without a response is either complete or absent, and counts
// the complete ones as acknowledged. It also checks that refused writes are absent.
func (f *diskFullTest) resolveUnacked(t *testing.T) {
	t.Helper()
	for id, value := range f.unanswered {
		if got, found := loadValueFrom(t, f.server, "Full", id); found && got != value {
			t.Errorf("%s got no response and is partly stored: %d bytes of %d", id, len(got), len(value))
		} else if found {
			f.acked[id] = value
		}
	}
	for _, id := range f.refusedIDs {
		if _, found := loadValueFrom(t, f.server, "Full", id); found {
			t.Errorf("%s was refused, but is stored", id)
		}
	}
}

// wantAllAcked checks that the server returns every acknowledged document with its value.
func (f *diskFullTest) wantAllAcked(t *testing.T) {
	t.Helper()
	for id, value := range f.acked {
		got, found := loadValueFrom(t, f.server, "Full", id)
		if !found {
			t.Errorf("%s was acknowledged and is lost", id)
		} else if got != value {
			t.Errorf("%s has the wrong content: got %d bytes, want %d", id, len(got), len(value))
		}
	}
}

// deleteRoundDocuments deletes most documents of a round, to make space for the next round.
func (f *diskFullTest) deleteRoundDocuments(t *testing.T, round int) {
	t.Helper()
	kept, prefix := 0, fmt.Sprintf("full/%d-", round)
	for id, value := range f.acked {
		if !strings.HasPrefix(id, prefix) {
			continue
		}
		if kept < keptPerRound && len(value) <= keptBytesMax {
			kept++
			continue
		}
		f.server.mustRequest(t, "DELETE", "/databases/Full/docs?id="+id, "")
		delete(f.acked, id)
	}
}

// Deleting documents and compacting the database frees space on a full disk, even in a server that
// was started on the full disk.
func TestServer_FreesSpaceOnFullDisk(t *testing.T) {
	disk := mountSmallDisk(t, "24m")
	test := &diskFullTest{disk: disk, rng: rand.New(rand.NewPCG(12, 0)), acked: map[string]string{}, unanswered: map[string]string{}}
	test.server = startServer(t, disk.dataDir())
	test.server.createDatabase(t, "Full")
	test.writeUntilFull(t, 0, fillWriters)
	test.server.Kill()
	disk.fill(t)
	test.server = startServer(t, disk.dataDir())
	test.wantAllAcked(t)
	kept := 0
	for id := range test.acked {
		if kept++; kept > 3 {
			test.server.mustRequest(t, "DELETE", "/databases/Full/docs?id="+id, "")
			delete(test.acked, id)
		}
	}
	var started struct {
		OperationID int64 `json:"OperationId"`
	}
	test.server.mustRequest(t, "POST", "/admin/compact", `{"DatabaseName":"Full","Documents":true}`).decode(t, &started)
	for deadline := time.Now().Add(fillTimeout); ; {
		var state struct {
			Status string
			Result struct{ Message string }
		}
		test.server.mustRequest(t, "GET", fmt.Sprint("/operations/state?id=", started.OperationID), "").decode(t, &state)
		if state.Status == "Completed" {
			break
		}
		if state.Status != "InProgress" || time.Now().After(deadline) {
			t.Fatalf("compaction on a full disk is %s, want Completed: %s", state.Status, state.Result.Message)
		}
		time.Sleep(20 * time.Millisecond)
	}
	if free := disk.freeBytes(t); free < 8<<20 {
		t.Errorf("%d bytes are free after deleting the documents and compacting, want at least 8 MiB", free)
	}
	test.wantAllAcked(t)
	test.server.mustRequest(t, "PUT", "/databases/Full/docs?id=after", `{"V":"here"}`)
}
