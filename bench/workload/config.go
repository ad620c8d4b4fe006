package workload

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// Config holds the options of a benchmark run.
type Config struct {
	Dir    string   // directory on the disk to measure; the data goes into a temporary subdirectory
	Short  bool     // run a smoke test, which takes seconds instead of minutes and gives unreliable results
	JSON   bool     // print JSON Lines instead of a table
	Only   []string // names of workloads; empty means all
	Rounds int      // number of times that each workload is measured; 0 means 3, or 1 with Short

	// if positive, the value that Config.duration returns instead of its default; set by tests and
	// RunRegress
	durationOverride time.Duration
	quiet            bool // do not print the description of the machine
}

// Flags defines the flags that all benchmark commands share. The returned Config is filled in when
// the flag set is parsed.
func Flags(set *flag.FlagSet) *Config {
	c := &Config{}
	set.StringVar(&c.Dir, "dir", ".", "folder on the disk to measure")
	set.BoolVar(&c.Short, "short", false, "smoke test: seconds instead of minutes")
	set.BoolVar(&c.JSON, "json", false, "print one JSON object a line")
	set.IntVar(&c.Rounds, "rounds", 0, "rounds of each workload (0: 3, or 1 with -short)")
	set.Func("only", "names of workloads, with commas between", func(text string) error {
		c.Only = strings.Split(text, ",")
		return nil
	})
	return c
}

// validate rejects unknown workload names, and fills in defaults.
func (c *Config) validate(known []string) error {
	for _, name := range c.Only {
		if !slices.Contains(known, name) {
			return fmt.Errorf("-only: no workload is called %q; there are %s", name, strings.Join(known, ", "))
		}
	}
	if c.Rounds == 0 {
		c.Rounds = 3
		if c.Short {
			c.Rounds = 1
		}
	}
	return nil
}

// wants reports whether any of the named workloads is selected.
func (c *Config) wants(names ...string) bool {
	return len(c.Only) == 0 || slices.ContainsFunc(names, func(name string) bool { return slices.Contains(c.Only, name) })
}

// wantsOtherThan reports whether any workload besides the named ones is selected.
func (c *Config) wantsOtherThan(names ...string) bool {
	return len(c.Only) == 0 || slices.ContainsFunc(c.Only, func(name string) bool { return !slices.Contains(names, name) })
}

// duration returns how long a time-bounded workload is measured, not counting the warm-up.
func (c *Config) duration() time.Duration {
	switch {
	case c.durationOverride > 0:
		return c.durationOverride
	case c.Short:
		return time.Second
	}
	return 3 * time.Second
}

// idleTime returns how long a server is left idle before its memory is measured. It is long enough
// for a server to release unused memory.
func (c *Config) idleTime() time.Duration {
	if c.Short {
		return c.duration()
	}
	return 20 * time.Second
}

// idleWindow returns how long the CPU time of an idle server is measured. It is long enough to
// include work that recurs each minute, and the garbage collection that Go forces every two minutes.
func (c *Config) idleWindow() time.Duration {
	if c.Short {
		return c.duration()
	}
	return 2*time.Minute + 10*time.Second
}

// warmUp returns how long a time-bounded workload runs before the measurement starts.
func (c *Config) warmUp() time.Duration { return c.duration() / 5 }

// prepare creates a temporary data directory on the disk to measure, and prints a description of
// the machine. It rejects unknown workloads, and in-memory file systems, on which nothing is
// durable.
func (c *Config) prepare(known []string) (dir string, err error) {
	if err := c.validate(known); err != nil {
		return "", err
	}
	kind := fileSystem(c.Dir)
	if kind == "tmpfs" || kind == "ramfs" {
		return "", fmt.Errorf("-dir %s is on %s, where nothing is durable: name a folder on a disk", c.Dir, kind)
	}
	if dir, err = os.MkdirTemp(c.Dir, "rookery-bench-"); err != nil {
		return "", err
	}
	if !c.quiet {
		PrintMachine(os.Stderr, dir)
	}
	return dir, nil
}
