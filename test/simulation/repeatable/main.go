// Command repeatable writes an overlay for "go test -overlay" with which a simulation runs the same way each time.
//
// Goroutines in a bubble of testing/synctest depend on what the Go runtime draws at random: the order of timers that are due together, of ready
// cases of a select, and of maps. They also depend on the real clock, by which the scheduler interrupts a goroutine, and by which a mutex hands over to who has waited
// long; and on addresses, which differ from run to run. The overlay draws chance inside a bubble from a sequence that begins anew with each bubble, and takes the clock and
// the addresses out of these decisions.
// The product is built without it.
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

// edit replaces a text that stands in a file of the standard library exactly once.
type edit struct{ file, before, after string }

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
	{"runtime/rand.go", "mp.cheaprand = rand()", "mp.cheaprand = bootstrapRand()"},
	{
		"runtime/rand.go",
		"// randn is like rand() % n but faster.\n",
		`// drawing returns the bubble that the processor works for. Its timers run on a stack of the system.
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

// drawBelow returns a number below n. What the runtime draws for itself, at moments that depend on the clock, comes from elsewhere.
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
		// The keys of hashes, on which the order of maps depends, are drawn when the process starts.
		"runtime/rand.go",
		"\tglobalRand.state.Init(*seed)\n",
		"\t*seed = [32]byte{1}\n\tglobalRand.state.Init(*seed)\n",
	},
	// A context ends its children in the order in which they began, not in that of their addresses.
	{"context/context.go", "children map[canceler]struct{} // set to nil by the first cancel call\n", "children map[canceler]struct{}\n\torder []canceler\n"},
	{"context/context.go", "\t\t\tp.children[child] = struct{}{}\n", "\t\t\tp.children[child] = struct{}{}\n\t\t\tp.order = append(p.order, child)\n"},
	{"context/context.go", "\tfor child := range c.children {\n", "\tfor _, child := range c.order {\n\t\tif _, ok := c.children[child]; !ok {\n\t\t\tcontinue\n\t\t}\n"},
	// A select starts the timers of its channels in the order in which those were made, likewise. That order decides which of two timers fires first.
	{"runtime/chan.go", "\tlock mutex\n}\n", "\tlock mutex\n\tserial uintptr\n}\n\nvar channelsMade atomic.Uintptr\n"},
	{"runtime/chan.go", "\tc.dataqsiz = uint(size)\n", "\tc.dataqsiz = uint(size)\n\tc.serial = channelsMade.Add(1)\n"},
	{"runtime/select.go", "sortkey() uintptr {\n\treturn uintptr(unsafe.Pointer(c))\n", "sortkey() uintptr {\n\treturn c.serial\n"},
	// Nobody loses the processor for having it long, or for a system call that takes long.
	{"runtime/proc.go", "func retake(now int64) uint32 {\n", "func retake(now int64) uint32 {\n\tif now != 0 {\n\t\treturn 0\n\t}\n"},
	{"runtime/proc.go", "if pp.schedtick%61 == 0 && !sched.runq.empty() {", "if false {"},
	{"internal/sync/mutex.go", "starvationThresholdNs = 1e6", "starvationThresholdNs = 1 << 60"},
	// Only for speed: a seed runs without garbage collection, so all its memory is new, and faults of small pages would take a third of its time.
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
	if err := write(dir, edits); err != nil {
		fail(err)
	}
}

func fail(why any) {
	fmt.Fprintln(os.Stderr, "repeatable:", why)
	os.Exit(1)
}

// write writes the edited files, and overlay.json.
func write(dir string, edits []edit) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	found, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return fmt.Errorf("find the source of Go: %w", err)
	}
	root := strings.TrimSpace(string(found))
	texts, replace := map[string]string{}, map[string]string{}
	for _, e := range edits {
		name := filepath.Join(root, "src", filepath.FromSlash(e.file))
		if texts[name] == "" {
			text, err := os.ReadFile(name)
			if err != nil {
				return err
			}
			texts[name] = string(text)
			replace[name] = filepath.Join(dir, strings.ReplaceAll(e.file, "/", "_")+".txt") // no package for "./..."
		}
		if n := strings.Count(texts[name], e.before); n != 1 {
			return fmt.Errorf("%s of %s has %q %d times, want once: adapt the edits to this version of Go", e.file, runtime.Version(), e.before, n)
		}
		texts[name] = strings.Replace(texts[name], e.before, e.after, 1)
	}
	for name, text := range texts {
		if err := os.WriteFile(replace[name], []byte(text), 0o644); err != nil {
			return err
		}
	}
	overlay, err := json.MarshalIndent(map[string]any{"Replace": replace}, "", "\t")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o644)
}
