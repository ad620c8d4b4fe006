package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, os.Stdout, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "deep:", err)
		os.Exit(1)
	}
}

// run parses the arguments and runs the parts that they select. The working directory must be the
// root of the repository.
func run(ctx context.Context, out io.Writer, args []string) error {
	flags := flag.NewFlagSet("deep", flag.ContinueOnError)
	list := flags.Bool("list", false, "list the parts, and show which have recently changed sources")
	within := flags.Duration("within", 0, "start only parts that usually finish within this time; 0 means no limit")
	if err := flags.Parse(args); err != nil {
		return err
	}
	selected, err := selectParts(flags.Args())
	if err != nil {
		return err
	}
	if !*list && *within == 0 {
		return runParts(ctx, out, selected, time.Time{})
	}

	deadline := time.Now().Add(*within)
	repo, err := openRepository(ctx, ".")
	if err != nil {
		return err
	}
	changed := map[string]bool{}
	for _, p := range selected {
		if changed[p.name], err = repo.hasChanged(ctx, p); err != nil {
			return err
		}
	}
	if *list {
		listParts(out, selected, changed)
		return nil
	}
	return runParts(ctx, out, prioritize(selected, changed, repo.rotation), deadline)
}

// selectParts returns the named parts in the order of the table, or all parts if names is empty.
func selectParts(names []string) ([]part, error) {
	for _, name := range names {
		if !slices.ContainsFunc(parts, func(p part) bool { return p.name == name }) {
			return nil, fmt.Errorf("unknown part %q: use -list to see all parts", name)
		}
	}
	return slices.DeleteFunc(slices.Clone(parts), func(p part) bool {
		return len(names) > 0 && !slices.Contains(names, p.name)
	}), nil
}

// prioritize returns the changed parts, followed by the unchanged parts. Both lists are rotated,
// because most commits change more parts than fit into the time limit.
func prioritize(all []part, changed map[string]bool, rotation uint64) []part {
	var first, rest []part
	for _, p := range all {
		if changed[p.name] {
			first = append(first, p)
		} else {
			rest = append(rest, p)
		}
	}
	return slices.Concat(rotate(first, rotation), rotate(rest, rotation))
}

// rotate returns the parts from the index (rotation % length) on, followed by the earlier ones.
func rotate(all []part, rotation uint64) []part {
	if len(all) == 0 {
		return nil
	}
	start := rotation % uint64(len(all))
	return slices.Concat(all[start:], all[:start])
}

func listParts(out io.Writer, all []part, changed map[string]bool) {
	for _, p := range all {
		state := ""
		if changed[p.name] {
			state = "changed"
		}
		fmt.Fprintf(out, "%-13s %-7s %5.0f s  %s\n", p.name, state, p.duration.Seconds(), p.description)
	}
}

// runParts runs the parts that fit before the deadline, and stops at the first failure.
func runParts(ctx context.Context, out io.Writer, all []part, deadline time.Time) error {
	var skipped []string
	for _, p := range all {
		p, fits := p.variantBefore(time.Now(), deadline)
		if !fits {
			skipped = append(skipped, p.name)
			continue
		}
		fmt.Fprintf(out, "deep: %s: %s\n", p.name, p.description)
		start := time.Now()
		cmd := exec.CommandContext(ctx, "make", p.targets...)
		cmd.Stdout, cmd.Stderr = out, os.Stderr
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("part %s failed (%w): run it alone with make %s", p.name, err, strings.Join(p.targets, " "))
		}
		fmt.Fprintf(out, "deep: %s passed in %.0f s\n", p.name, time.Since(start).Seconds())
	}
	if len(skipped) > 0 {
		fmt.Fprintf(out, "deep: not run: make deep PARTS='%s'\n", strings.Join(skipped, " "))
	}
	return nil
}

// variantBefore returns p if it fits before the deadline, and otherwise its brief variant. It
// reports whether the result fits.
func (p part) variantBefore(now, deadline time.Time) (part, bool) {
	if p.briefTarget != "" && !p.fitsBefore(now, deadline) {
		p.description = "only the brief variant fits, make " + p.briefTarget
		p.targets = []string{p.briefTarget}
		p.duration = briefDuration
	}
	return p, p.fitsBefore(now, deadline)
}

// fitsBefore reports whether p, started at now, finishes before the deadline even if it takes a
// quarter longer than usual. A part that needs an installation never fits before a deadline. The
// zero deadline means no limit, so that every part fits.
func (p part) fitsBefore(now, deadline time.Time) bool {
	return deadline.IsZero() || !p.needsInstall && !now.Add(p.duration+p.duration/4).After(deadline)
}
