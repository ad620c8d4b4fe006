package docapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// Scripts that try to exhaust the node must not stall other clients' reads and writes.
func TestPatch_HostileScriptsDoNotBlockOtherClients(t *testing.T) {
	tiertest.Medium(t)
	// Not parallel: it loads all cores and measures response times.
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=victim", `{"v":0}`)
	hostile := []string{
		`for (;;) {}`, `const a = []; for (;;) a.push('x'.repeat(1e6) + a.length)`, `const f = () => f(); f()`, `/(a+)+$/.test('a'.repeat(40) + 'b')`,
		`/(a*)*\\1b/.test('a'.repeat(40))`, `'x'.repeat(2 ** 28)`, `this.l = new Array(1e9).fill(0)`, `try { for (;;) {} } finally { for (;;) {} }`,
	}
	rounds := 2
	if testing.Short() {
		rounds = 1
	}
	done := make(chan struct{})
	var attackers, clients sync.WaitGroup
	for i, script := range hostile {
		attackers.Go(func() {
			for range rounds {
				// A single patch runs its script before it enters the write queue. A patch that
				// follows a put in the same batch must run inside the write transaction, where it
				// delays all other writes.
				n.Want(http.StatusInternalServerError, "PATCH", apitest.DocsPath+"?id=victim", `{"Patch":{"Script":"`+script+`"}}`)
				n.Want(http.StatusInternalServerError, "POST", bulkDocsPath, fmt.Sprintf(
					`{"Commands":[{"Type":"PUT","Id":"new/%d","Document":{}},{"Type":"PATCH","Id":"new/%d","Patch":{"Script":"%s"}}]}`, i, i, script))
			}
		})
	}
	var longestWait [8]time.Duration
	for i := range longestWait {
		clients.Go(func() {
			for round := 0; ; round++ {
				select {
				case <-done:
					if round == 0 {
						t.Error("a client made no requests while the scripts ran")
					}
					return
				default:
				}
				started := time.Now()
				id := fmt.Sprintf("%s?id=client/%d", apitest.DocsPath, i)
				n.Want(http.StatusCreated, "PUT", id, `{"v":1}`)
				n.Want(http.StatusOK, "GET", id, "")
				longestWait[i] = max(longestWait[i], time.Since(started))
			}
		})
	}
	attackers.Wait()
	close(done)
	clients.Wait()
	for i, d := range longestWait {
		if d > latencyMax {
			t.Errorf("client %d waited %s for a write and a read, want at most latencyMax", i, d)
		}
	}
	t.Logf("longest waits: %v", longestWait)
	if resp := n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=victim", ""); !strings.Contains(resp.Body, `{"v":0,`) {
		t.Errorf("document after the failed patches = %s, want it unchanged", resp.Body)
	}
	n.CheckStorage()
}

// latencyMax is far longer than a write takes alongside these scripts, and far shorter than the
// scripts would run without limits.
const latencyMax = 5 * time.Second

// BenchmarkPatch runs b.N patches on 1 KB documents over HTTP, 100 per request, from 8 clients. The
// script of "assign" takes the fast path of package script. In "engine", the "+ 0" rules the fast
// path out, so the JavaScript engine runs the script.
func BenchmarkPatch(b *testing.B) {
	run := func(name, script string) {
		b.Run(name, func(b *testing.B) {
			n := apitest.Start(b)
			const batch, clients = 100, 8
			filler := strings.Repeat(`,"A property":"and some text that is a value"`, 20)
			for client := range clients {
				var puts []string
				for i := range batch {
					puts = append(puts, fmt.Sprintf(`{"Type":"PUT","Id":"d/%d/%d","Document":{"value":0%s}}`, client, i, uniqueNames(filler)))
				}
				n.Want(http.StatusCreated, "POST", bulkDocsPath, `{"Commands":[`+strings.Join(puts, ",")+`]}`)
			}
			b.ResetTimer()
			var wg sync.WaitGroup
			for client := range clients {
				wg.Go(func() {
					for round := 1; round <= b.N/batch/clients+1; round++ {
						var patches []string
						for i := range batch {
							patches = append(patches,
								fmt.Sprintf(`{"Type":"PATCH","Id":"d/%d/%d","Patch":{"Script":"%s","Values":{"v":%d}}}`, client, i, script, round))
						}
						n.Want(http.StatusCreated, "POST", bulkDocsPath, `{"Commands":[`+strings.Join(patches, ",")+`]}`)
					}
				})
			}
			wg.Wait()
			b.ReportMetric(float64((b.N/batch/clients+1)*batch*clients)/b.Elapsed().Seconds(), "patches/s")
		})
	}
	run("assign", `this.value = args.v`)
	run("engine", `this.value = args.v + 0`)
}

// uniqueNames replaces each "A property" in text with a numbered name.
func uniqueNames(text string) string {
	parts := strings.Split(text, `"A property"`)
	for i := range parts[1:] {
		parts[i+1] = fmt.Sprintf(`"property%d"%s`, i, parts[i+1])
	}
	return strings.Join(parts, "")
}
