package e2e_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

const (
	importWriters   = 8
	importReaders   = 2
	importBatchDocs = 500 // documents per request
	importDocBytes  = 500 // approximate bytes of text per document
	// oomTimeout is how long starveMemory waits for the server to run out of memory and exit.
	oomTimeout = 3 * time.Second
)

// A server under a kernel memory limit stores many documents, which several clients send in batches
// while others read, and does not crash. The limit is then lowered below the server's needs in the
// middle of an endless load. The server exits, but loses no acknowledged write.
//
// The limit is RLIMIT_DATA, which covers private writable memory and needs no privileges. It
// excludes mapped files, which the kernel can evict, but still counts memory that the process has
// released to the system. A server that is configured for 128 MiB therefore gets a kernel limit of
// 256 MiB, and the test checks its resident anonymous memory (memory that no file backs) against
// the configured limit.
//
// ROOKERY_SMALL_RUN may name a command that confines the server more strictly, such as systemd-run
// with a memory limit. ROOKERY_IMPORT_DOCUMENTS sets the number of documents, and
// ROOKERY_MEMORY_LOOPS how often the limit is lowered.
func TestServer_ImportsWithinConfinedMemory(t *testing.T) {
	documents, rounds := countFromEnv(t, "ROOKERY_IMPORT_DOCUMENTS", 24_000), countFromEnv(t, "ROOKERY_MEMORY_LOOPS", 2)
	for _, mib := range []int64{256, 128} {
		t.Run(fmt.Sprintf("%dMiB", mib), func(t *testing.T) {
			dir := t.TempDir()
			start := func() *server {
				return startConfined(t, max(mib, 256)<<20, dir, fmt.Sprintf("--Memory.LimitInMb=%d", mib))
			}
			l := &importLoad{server: start()}
			l.server.createDatabase(t, "Import")
			startedAt := time.Now()
			l.run(t, documents, nil)
			took := time.Since(startedAt)
			l.wantAckedBatches(t)
			resident, anonymous := l.server.residentPeak(), l.peakAnonymous.Load()
			if anonymous > mib<<20 {
				t.Errorf("%d MiB of anonymous memory, %d are allowed", anonymous>>20, mib)
			}
			t.Logf("%d documents in %v; %d MiB anonymous, %d MiB resident at the peak with mapped files",
				l.ackedDocuments(), took.Round(time.Millisecond), anonymous>>20, resident>>20)
			for round := range rounds {
				l.run(t, 1<<30, func() { l.starveMemory(t, round) })
				l.server = start()
				l.wantAckedBatches(t)
			}
			t.Logf("out of memory %d times, killed %d times; %d documents", l.oomExits, l.killed, l.ackedDocuments())
		})
	}
}

// startConfined starts the server on dir, with a kernel limit on its private memory. It also makes
// thread stacks small, because the limit counts a whole stack whether or not it is used.
func startConfined(t *testing.T, limitBytes int64, dir string, extraArgs ...string) *server {
	t.Helper()
	cmd := binaryCommand(t, append(serveArgs(dir), extraArgs...)...)
	args := append(strings.Fields(os.Getenv("ROOKERY_SMALL_RUN")), "sh", "-c", fmt.Sprintf(`ulimit -s 1024 && ulimit -d %d && exec "$@"`, limitBytes>>10), "sh")
	return startCommand(t, exec.Command(args[0], append(args[1:], cmd.Args...)...))
}

// residentPeak returns the peak resident size in bytes, including mapped files.
func (s *server) residentPeak() int64 { return s.processBytes("VmHWM") }

// processBytes returns a memory field of /proc/PID/status in bytes, or 0 if the process has exited.
func (s *server) processBytes(name string) int64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.PID()))
	_, rest, _ := strings.Cut(string(text), "\n"+name+":")
	var kib int64
	_, _ = fmt.Sscan(rest, &kib)
	return kib << 10
}

// importLoad runs writers that number their batches, and tracks which batches were acknowledged.
// "Import" in this file means storing many documents through batch requests, not importing a file.
type importLoad struct {
	server *server
	// number of acknowledged batches per writer; batches are numbered from 0
	ackedBatches  [importWriters]atomic.Int64
	peakAnonymous atomic.Int64 // highest anonymous memory of the server so far, in bytes
	// oomExits counts how often the server exited after its limit was lowered, and
	// importLoad.killed how often it survived and had to be killed.
	oomExits, killed int
}

// ackedDocuments returns the number of acknowledged documents.
func (l *importLoad) ackedDocuments() int64 {
	var batches int64
	for w := range l.ackedBatches {
		batches += l.ackedBatches[w].Load()
	}
	return batches * importBatchDocs
}

// run runs the writers and readers until the given number of documents is stored. If crash is not
// nil, run calls it to bring the server down, and the load ends with the server.
func (l *importLoad) run(t *testing.T, documents int, crash func()) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	var writers, readers sync.WaitGroup
	for w := range importWriters {
		writers.Go(func() {
			for ctx.Err() == nil && l.ackedDocuments() < int64(documents) && l.putNextBatch(ctx, t, w, crash != nil) {
			}
		})
	}
	readCtx, stop := context.WithCancel(ctx)
	for r := range importReaders {
		readers.Go(func() { l.read(readCtx, t, rand.New(rand.NewPCG(uint64(r), 3))) })
	}
	readers.Go(func() {
		for ; readCtx.Err() == nil; time.Sleep(10 * time.Millisecond) {
			l.peakAnonymous.Store(max(l.peakAnonymous.Load(), l.server.processBytes("RssAnon")))
		}
	})
	if crash != nil {
		crash()
	}
	writers.Wait()
	stop()
	readers.Wait()
}

// putNextBatch writes the next batch of writer w. It returns false if the write fails, which also
// fails the test unless the connection failed and crashExpected is set.
func (l *importLoad) putNextBatch(ctx context.Context, t *testing.T, w int, crashExpected bool) bool {
	t.Helper()
	number := l.ackedBatches[w].Load()
	var body strings.Builder
	body.WriteString(`{"Commands":[`)
	for n := range importBatchDocs {
		if n > 0 {
			body.WriteByte(',')
		}
		fmt.Fprintf(&body, `{"Type":"PUT","Id":"import/%d-%d-%d","Document":{"V":"%d","Text":%q,"@metadata":{"@collection":"Import"}}}`,
			w, number, n, number, strings.Repeat("words ", importDocBytes/6))
	}
	body.WriteString("]}")
	resp, err := l.server.request(ctx, "POST", "/databases/Import/bulk_docs", body.String())
	if err != nil && crashExpected {
		return false
	}
	if err != nil || resp.status != 201 {
		t.Errorf("bulk_docs: error %v, status %d, want 201: %.300s\n%s", err, resp.status, resp.body, tail(l.server.Log()))
		return false
	}
	l.ackedBatches[w].Add(1)
	return true
}

// read reads acknowledged documents until ctx is canceled or the server exits.
func (l *importLoad) read(ctx context.Context, t *testing.T, rng *rand.Rand) {
	t.Helper()
	for ctx.Err() == nil {
		w := rng.IntN(importWriters)
		batches := l.ackedBatches[w].Load()
		if batches == 0 {
			continue
		}
		id := fmt.Sprintf("import/%d-%d-%d", w, rng.Int64N(batches), rng.IntN(importBatchDocs))
		resp, err := l.server.request(ctx, "GET", "/databases/Import/docs?id="+id, "")
		if err != nil {
			return
		}
		if resp.status != 200 {
			t.Errorf("GET %s while others write: status %d, want 200: %.300s", id, resp.status, resp.body)
		}
	}
}

// starveMemory waits for 4 to 8 more batches, depending on round, so that the server fails at
// different points. It then lowers the server's memory limit below its usage, and waits for it to
// exit. It kills a server that survives for oomTimeout.
func (l *importLoad) starveMemory(t *testing.T, round int) {
	t.Helper()
	for from := l.ackedDocuments(); l.ackedDocuments() < from+int64(4+round%5)*importBatchDocs; time.Sleep(time.Millisecond) {
		select {
		case <-l.server.Exited():
			t.Errorf("the server exited unexpectedly:\n%s", tail(l.server.Log()))
			return
		case <-t.Context().Done():
			return
		default:
		}
	}
	limit := unix.Rlimit{Cur: 1 << 20, Max: 1 << 20}
	if err := unix.Prlimit(l.server.PID(), syscall.RLIMIT_DATA, &limit, nil); err != nil {
		t.Logf("cannot lower the memory limit: %v", err)
		l.server.Kill()
	}
	select {
	case <-l.server.Exited():
		l.oomExits++
	case <-time.After(oomTimeout):
		l.killed++
		l.server.Kill()
	}
}

// wantAckedBatches checks a sample of the documents in each writer's last acknowledged batch. It
// also checks the total number of documents, which must consist of whole batches: all acknowledged
// ones, and at most importWriters more, which were in flight when the server exited.
func (l *importLoad) wantAckedBatches(t *testing.T) {
	t.Helper()
	for w := range l.ackedBatches {
		last := l.ackedBatches[w].Load() - 1
		for n := 0; n < importBatchDocs && last >= 0; n += importBatchDocs / 5 {
			id := fmt.Sprintf("import/%d-%d-%d", w, last, n)
			if got, found := loadValueFrom(t, l.server, "Import", id); !found || got != strconv.FormatInt(last, 10) {
				t.Errorf("%s was acknowledged, but is missing or wrong: got %q (found: %v)", id, got, found)
			}
		}
	}
	var stats struct{ CountOfDocuments int64 }
	l.server.mustRequest(t, "GET", "/databases/Import/stats", "").decode(t, &stats)
	got, acked := stats.CountOfDocuments, l.ackedDocuments()
	if got < acked || got > acked+importWriters*importBatchDocs || got%importBatchDocs != 0 {
		t.Errorf("%d documents are stored, want the %d acknowledged ones and at most one more batch per writer, in whole batches of %d", got, acked, importBatchDocs)
	}
}

// tail returns the last 4,000 bytes of text.
func tail(text string) string { return text[max(0, len(text)-4000):] }
