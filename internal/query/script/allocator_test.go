package script_test

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/query/script"
)

func TestRun_ReturnsLargeBlocksToSystem(t *testing.T) {
	// The cases use blocks of several sizes, because the allocator retains one of each.
	for name, source := range map[string]string{
		"freed":       "for (const n of [3e6, 7e6, 15e6]) this.N = 'a'.repeat(n).length",
		"reallocated": "const list = []; for (let i = 0; i < 9e5; i++) list.push(i); this.N = list.length",
		"scratch":     "this.N = this.Text.length",
	} {
		t.Run(name, func(t *testing.T) {
			e := newEngine(t, 1)
			in := script.Input{
				Document: parseDoc(t, fmt.Sprintf(`{"Text":%q}`, strings.Repeat("a", 15e6))),
				Limits:   script.Limits{MemoryBytes: 64 << 20, Steps: 1e8, Time: time.Minute},
			}
			wantCleanRuntime(t, e) // This loads the engine's code.
			debug.FreeOSMemory()
			before := residentBytes(t)
			if _, err := runPatch(t, e, "try {"+source+"} finally { delete this.Text }", in); err != nil {
				t.Fatal(err)
			}
			e.Close()
			debug.FreeOSMemory()
			if grown := residentBytes(t) - before; grown > 8<<20 {
				t.Errorf("resident memory grew by %d MiB, want at most 8", grown>>20)
			}
			runtime.KeepAlive(in) // Its collection would hide the growth.
		})
	}
}
