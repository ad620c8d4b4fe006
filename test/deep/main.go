package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Stdout, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "deep:", err)
		os.Exit(1) //nolint:gocritic // stop only gives the signal back
	}
}

// run reads the flags and runs the parts that they ask for.
func run(ctx context.Context, out io.Writer, args []string) error {
	flags := flag.NewFlagSet("deep", flag.ContinueOnError)
	list := flags.Bool("list", false, "list the parts, which have changed sources, and which have no recorded pass")
	stale := flags.Bool("stale", false, "leave out parts whose sources are as they were when they last passed")
	within := flags.Duration("within", 0, "begin only parts that fit into this time, going by how long they took last; 0 for all")
	if err := flags.Parse(args); err != nil {
		return err
	}
	chosen, err := choose(flags.Args())
	if err != nil {
		return err
	}
	root, err := output(ctx, ".", "git", "rev-parse", "--show-toplevel")
	if err != nil {
		return err
	}
	files, err := readTree(ctx, strings.TrimSpace(root))
	if err != nil {
		return err
	}
	s := session{out: out, tree: files, record: filepath.Join(files.root, "test", "deep", "passed.tsv"), stale: *stale}
	if *within != 0 {
		s.until = time.Now().Add(*within)
	}
	if s.passes, err = readPasses(s.record); err != nil {
		return err
	}
	if *list {
		return s.list(ctx, chosen)
	}
	return s.runAll(ctx, chosen)
}

// choose returns the parts of these names, in the order of the table; all for none.
func choose(names []string) ([]part, error) {
	for _, name := range names {
		if !slices.ContainsFunc(parts, func(p part) bool { return p.name == name }) {
			return nil, fmt.Errorf("there is no part %q: -list shows them", name)
		}
	}
	return slices.DeleteFunc(slices.Clone(parts), func(p part) bool { return len(names) > 0 && !slices.Contains(names, p.name) }), nil
}

// session is one call of the command.
type session struct {
	out    io.Writer
	tree   tree
	record string // the file with passes
	passes passes
	stale  bool
	until  time.Time // zero for no limit
}

func (s *session) list(ctx context.Context, chosen []part) error {
	for _, p := range chosen {
		hash, err := s.tree.hash(ctx, p)
		if err != nil {
			return err
		}
		state := "changed"
		switch s.passes[p.name].hash {
		case hash:
			state = "passed"
		case "":
			state = "unknown"
		}
		fmt.Fprintf(s.out, "%-10s %-8s %5.0f s  %s\n", p.name, state, s.passes[p.name].took.Seconds(), p.proves)
	}
	return nil
}

// runAll runs what is to be run, and ends at the first part that fails.
func (s *session) runAll(ctx context.Context, chosen []part) error {
	var left, unknown []string
	for _, p := range chosen {
		hash, err := s.tree.hash(ctx, p)
		if err != nil {
			return err
		}
		last := s.passes[p.name]
		if s.stale && last.hash == hash {
			fmt.Fprintf(s.out, "deep: %s: sources unchanged since it passed\n", p.name)
			continue
		}
		if !s.until.IsZero() && last.took == 0 {
			unknown = append(unknown, p.name)
			continue
		}
		if !fits(last.took+p.compiles, time.Now(), s.until) {
			left = append(left, p.name)
			continue
		}
		fmt.Fprintf(s.out, "deep: %s: %s\n", p.name, p.proves)
		began := time.Now()
		cmd := exec.CommandContext(ctx, p.run[0], p.run[1:]...)
		cmd.Dir, cmd.Stdout, cmd.Stderr = s.tree.root, s.out, os.Stderr
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("part %s failed (%w): run it alone with make deep PARTS=%s", p.name, err, p.name)
		}
		s.passes[p.name] = pass{hash, time.Since(began)}
		if err := s.passes.write(s.record); err != nil {
			return err
		}
		fmt.Fprintf(s.out, "deep: %s passed in %.0f s\n", p.name, time.Since(began).Seconds())
	}
	if len(left) > 0 {
		fmt.Fprintf(s.out, "deep: no time for %s, whose sources have changed: run make deep PARTS='%[1]s'\n", strings.Join(left, " "))
	}
	if len(unknown) > 0 {
		fmt.Fprintf(s.out, "deep: left out %s: no pass is recorded that tells how long they take: run make deep PARTS='%[1]s'\n", strings.Join(unknown, " "))
	}
	return nil
}

// fits says whether a part that took so long last time ends before until.
func fits(took time.Duration, now, until time.Time) bool {
	return until.IsZero() || !now.Add(took+took/4).After(until)
}
