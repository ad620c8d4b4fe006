// Command repeatable writes an overlay for "go test -overlay" that makes a simulation
// deterministic.
//
// Goroutines in a testing/synctest bubble depend on random choices of the Go runtime: the order of
// timers that are due at the same time, the choice among ready cases of a select, and the iteration
// order of maps. They also depend on the real clock, by which the scheduler preempts goroutines and
// a mutex switches to starvation mode, and on memory addresses, which differ between runs. The
// overlay makes the runtime take its random numbers inside a bubble from a sequence that restarts
// with each bubble, and removes the clock and addresses from these decisions.
//
// The product is built without the overlay.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
)

// edit is a text replacement in a standard library file. edit.before must occur there exactly once.
type edit struct{ file, before, after string }

// edits lists all changes to the standard library. The first six give each bubble its own sequence
// of random numbers, and make runtime.rand, select and the ordering of timers draw from it.
var edits = []edit{
	{
		"runtime/synctest.go",
		"type synctestBubble struct {\n",
		"type synctestBubble struct {\n\tdrawn uint64\n",
	},
	{
		"runtime/rand.go",
		"func rand() uint64 {\n",
		`func rand() uint64 {
	if b := drawing(); b != nil {
		return b.draw()
	}
`,
	},
	{"runtime/select.go", "j := cheaprandn(uint32(norder + 1))", "j := drawBelow(uint32(norder + 1))"},
	{"runtime/time.go", "t.rand = cheaprand()", "t.rand = drawBelow(1<<32 - 1)"},
	{"runtime/rand.go", "uint32(rand())\n\tmp.cheaprand64 = rand()", "uint32(bootstrapRand())\n\tmp.cheaprand64 = bootstrapRand()"},
	{
		"runtime/rand.go",
		"// randn is like rand() % n but faster.\n",
		`// drawing returns the bubble that the current thread works for. Timers run on a system stack.
//
//go:nosplit
func drawing() *synctestBubble {
	gp := getg()
	if gp.bubble != nil {
		return gp.bubble
	}
	if gp = gp.m.curg; gp != nil {
		return gp.bubble
	}
	return nil
}

// drawBelow returns a number below n. The runtime's own random numbers, whose timing depends on the clock, use another source.
func drawBelow(n uint32) uint32 {
	if b := drawing(); b != nil {
		return uint32(b.draw() >> 32 * uint64(n) >> 32)
	}
	return cheaprandn(n)
}

// draw is splitmix64.
//
//go:nosplit
func (b *synctestBubble) draw() uint64 {
	b.drawn += 0x9e3779b97f4a7c15
	z := b.drawn
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// randn is like rand() % n but faster.
`,
	},
	{
		// Fix the hash seeds, which determine the order of maps and are otherwise chosen when the
		// process starts.
		"runtime/rand.go",
		"\tglobalRand.state.Init(*seed)\n",
		"\t*seed = [32]byte{1}\n\tglobalRand.state.Init(*seed)\n",
	},
	// Cancel a context's children in the order of their creation, not of their addresses.
	{"context/context.go", "children map[canceler]struct{} // set to nil by the first cancel call\n", "children map[canceler]struct{}\n\torder []canceler\n"},
	{
		"context/context.go", "\t\t\tp.children[child] = struct{}{}\n",
		"\t\t\tp.children[child] = struct{}{}\n\t\t\tp.order = append(p.order, child)\n",
	},
	{
		"context/context.go", "\tfor child := range c.children {\n",
		"\tfor _, child := range c.order {\n\t\tif _, ok := c.children[child]; !ok {\n\t\t\tcontinue\n\t\t}\n",
	},
	// Likewise, make a select start the timers of its channels in the order of the channels'
	// creation. That order decides which of two timers fires first.
	{"runtime/chan.go", "\tlock mutex\n}\n", "\tlock mutex\n\tserial uintptr\n}\n\nvar channelsMade atomic.Uintptr\n"},
	{"runtime/chan.go", "\tc.dataqsiz = uint(size)\n", "\tc.dataqsiz = uint(size)\n\tc.serial = channelsMade.Add(1)\n"},
	{"runtime/select.go", "sortkey() uintptr {\n\treturn uintptr(unsafe.Pointer(c))\n", "sortkey() uintptr {\n\treturn c.serial\n"},
	// Never preempt a goroutine for running long, or for a slow system call. Also turn off the
	// scheduler's periodic check of the global run queue, and the starvation mode of mutexes.
	{"runtime/proc.go", "func retake(now int64) uint32 {\n", "func retake(now int64) uint32 {\n\tif now != 0 {\n\t\treturn 0\n\t}\n"},
	{"runtime/proc.go", "if pp.schedtick%61 == 0 && !sched.runq.empty() {", "if false {"},
	{"internal/sync/mutex.go", "starvationThresholdNs = 1e6", "starvationThresholdNs = 1 << 60"},
	// Panic if a bubble reads a file of the host, or the statistics of the runtime. Such values
	// differ between runs, but change the trace too rarely for a comparison of two runs to notice.
	{"os/file.go", "\t\"internal/testlog\"\n", "\t\"internal/synctest\"\n\t\"internal/testlog\"\n"},
	{
		"os/file.go", "func OpenFile(name string, flag int, perm FileMode) (*File, error) {\n",
		`func OpenFile(name string, flag int, perm FileMode) (*File, error) {
	if synctest.IsInBubble() {
		panic("the simulation opens a file of the host: " + name)
	}
`,
	},
	{
		"runtime/metrics.go", "func readMetrics(samplesp unsafe.Pointer, len int, cap int) {\n",
		`func readMetrics(samplesp unsafe.Pointer, len int, cap int) {
	if drawing() != nil {
		panic("the simulation reads the statistics of the runtime")
	}
`,
	},
	// Ask for huge pages for the heap. This edit is only for speed. A seed runs without garbage
	// collection, so all its memory is new, and faults on small pages would take a third of its
	// time.
	{"runtime/mem_linux.go", "\t// Disable huge pages if the GODEBUG for it is set.\n", "\tsysHugePageOS(v, n)\n"},
}

func main() {
	if len(os.Args) != 2 {
		fail("usage: repeatable DIR")
	}
	dir, err := filepath.Abs(os.Args[1])
	if err != nil {
		fail(err)
	}
	if err := writeOverlay(dir, edits); err != nil {
		fail(err)
	}
}

func fail(reason any) {
	fmt.Fprintln(os.Stderr, "repeatable:", reason)
	os.Exit(1)
}

// writeOverlay writes the edited files and overlay.json to dir.
func writeOverlay(dir string, edits []edit) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	goRoot, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return fmt.Errorf("find GOROOT: %w", err)
	}
	root := strings.TrimSpace(string(goRoot))
	texts, editedPaths := map[string]string{}, map[string]string{}
	for _, e := range edits {
		name := filepath.Join(root, "src", filepath.FromSlash(e.file))
		if texts[name] == "" {
			text, err := os.ReadFile(name)
			if err != nil {
				return err
			}
			texts[name] = string(text)
			// not .go, so that "./..." does not find a package here
			editedPaths[name] = filepath.Join(dir, strings.ReplaceAll(e.file, "/", "_")+".txt")
		}
		if n := strings.Count(texts[name], e.before); n != 1 {
			return fmt.Errorf("%s of %s has %q %d times, want once: adapt the edits to this version of Go", e.file,
				runtime.Version(), e.before, n)
		}
		texts[name] = strings.Replace(texts[name], e.before, e.after, 1)
	}
	for name, text := range texts {
		if err := os.WriteFile(editedPaths[name], []byte(text), 0o644); err != nil {
			return err
		}
	}
	overlay, err := json.MarshalIndent(map[string]any{"Replace": editedPaths}, "", "\t")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o644)
}
