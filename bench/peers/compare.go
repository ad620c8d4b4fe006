package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"iter"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/bench/workload"
)

// backgroundLoadMax is the fraction of the CPU that other processes may use during a round before
// the round counts as disturbed. See usableRounds.
const backgroundLoadMax = 0.25

// subject is a system under comparison, with the command that runs one round on it. Its kind is the
// family of workloads that the command runs, such as "engine" or "http".
type subject struct {
	kind, name string
	command    []string
	workloads  []string // the workloads that apply to the subject; nil means all of its kind
}

// durableServerWorkloads returns the workloads for the subject "durable", a bare HTTP server that
// appends the body of each PUT to a file, and responds to each GET with a fixed body. It cannot
// read documents back, so it supports only plain puts and gets.
func durableServerWorkloads() []string {
	return []string{
		workload.HTTPGet1, workload.HTTPGet32, workload.HTTPPut1, workload.HTTPPut32, workload.HTTPPut128,
		workload.HTTPP99, workload.HTTPStall,
	}
}

// mainWorkloads returns the workloads that are also measured on Rookery with TLS (the subject
// "secured"), and with two more nodes that replicate the database (the subject "followers").
func mainWorkloads() []string {
	return []string{
		workload.HTTPPut1, workload.HTTPPut32, workload.HTTPPut128, workload.HTTPP99, workload.HTTPStall,
		workload.HTTPGet1, workload.HTTPGet32,
		workload.HTTPFind1, workload.HTTPFind32, workload.HTTPBulk1, workload.HTTPBulk4, workload.HTTPIndex, workload.HTTPPatchAll,
	}
}

// measurement is the result of one workload on one subject in one round.
type measurement struct {
	kind           string
	result         workload.Result
	backgroundLoad float64 // fraction of the CPU that other processes used during the round
}

// compare runs every subject once per round, rotating their order from round to round. It prints
// the medians and how they compare with the goals and, with -history, with earlier runs.
func compare(args []string) error {
	flags := flag.NewFlagSet("peers compare", flag.ExitOnError)
	config := workload.Flags(flags)
	bench := flags.String("bench", "bin/rookery-bench", "the rookery-bench program")
	server := flags.String("rookery", "bin/rookery", "the rookery program")
	kind := flags.String("kind", "", "engine, http, text, cluster, subscriptions, backups, etl or application; all but application when empty")
	names := flags.String("subjects", "", "names of subjects, with commas between; all but auto and skip-statistics when empty")
	options := workload.ApplicationFlags(flags)
	history := flags.String("history", "", "file with the medians of earlier runs; a ratio that is worse than its last one is an error")
	tolerance := flags.Float64("tolerance", 0.3, "share by which a ratio may be worse than its last one")
	record := flags.String("record", "", "add this run to the history, as one of this commit")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if config.Rounds == 0 {
		config.Rounds = 3
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	workload.PrintMachine(os.Stderr, config.Dir)
	subjects, err := selectSubjects(allSubjects(self, *bench, *server, options), *kind, *names, config.Only)
	if err != nil {
		return err
	}

	var measurements []measurement
	var errs error // a failing subject must not lose the results of the others
	for round, s := range inTurn(subjects, config.Rounds) {
		measured, err := s.runRound(config)
		if _, missing := errors.AsType[*notInstalledError](err); missing {
			fmt.Fprintf(os.Stderr, "%s %s is left out: %v\n", s.kind, s.name, err)
			continue
		}
		if err != nil {
			errs = errors.Join(errs, fmt.Errorf("%s %s, round %d: %w", s.kind, s.name, round, err))
		}
		measurements = append(measurements, measured...)
	}
	results, goalResults := medians(measurements), evaluateGoals(measurements)
	if err := errors.Join(printComparison(results, goalResults, config.JSON), errs); err != nil || *history == "" {
		return err
	}
	return compareWithHistory(os.Stderr, *history, *tolerance, *record, results, goalResults)
}

// allSubjects returns the table of subjects. self, bench and server are the paths of the programs
// peers, rookery-bench and rookery.
//
// Besides Rookery and the other products, the table of subjects has these entries:
//   - "limit" is an upper bound for storage engines; see limitEngine.
//   - "nethttp" and "durable" are the bare HTTP server of serve, without and with --durable.
//   - "secured" and "followers" are Rookery in other setups; see mainWorkloads.
//   - "go-client" is a Rookery cluster that is accessed through the Go client.
//   - "no-write-id" is a Rookery cluster whose writes carry no ID, like the writes to etcd.
//   - "auto" and "skip-statistics" are Rookery with the options of workload.HTTPApplication.
func allSubjects(self, bench, server string, options *workload.ApplicationOptions) []subject {
	raftWorkloads := append(workload.StrictPeerWorkloads(), workload.Raft32, workload.Raft256)
	putWorkloads := append(workload.StrictPeerWorkloads(), workload.PutLocal, workload.PutMajority)
	application := func(name, program string, args ...string) subject {
		command := slices.Concat([]string{program, "application", "-subject", name}, args, options.Args())
		return subject{"application", name, command, nil}
	}
	return []subject{
		{"engine", "rookery", []string{bench, "engine"}, nil},
		{"engine", "bbolt", []string{self, "engine", "-subject", "bbolt"}, nil},
		{"engine", "pebble", []string{self, "engine", "-subject", "pebble"}, nil},
		{"engine", "limit", []string{self, "engine", "-subject", "limit"}, nil},
		{"http", "rookery", []string{bench, "http", "-bin", server}, nil},
		{"http", "postgres", []string{self, "postgres"}, nil},
		{"http", "durable", []string{bench, "http", "-subject", "durable", "-bin", self, "-args", durableFlag}, durableServerWorkloads()},
		{"http", "nethttp", []string{bench, "http", "-subject", "nethttp", "-bin", self}, []string{workload.HTTPGet1, workload.HTTPGet32}},
		{"http", "mongodb", []string{self, "mongodb-standalone"}, standaloneWorkloads()},
		{"http", "secured", []string{bench, "http", "-subject", "secured", "-secured", "-bin", server}, mainWorkloads()},
		{"http", "followers", []string{bench, "http", "-subject", "followers", "-followers", "-bin", server}, mainWorkloads()},
		application("rookery", bench, "-bin", server),
		application("auto", bench, "-bin", server, "-auto"),
		application("skip-statistics", bench, "-bin", server, "-skip-statistics"),
		application("postgres", self),
		application("mongodb", self),
		{"text", "rookery", []string{bench, "text", "-bin", server}, nil},
		{"text", "bleve", []string{self, "bleve"}, nil},
		{"cluster", "rookery", []string{bench, "cluster", "-bin", server}, nil},
		{"cluster", "no-write-id", []string{bench, "cluster", "-subject", "no-write-id", "-bin", server}, workload.StrictPeerWorkloads()},
		{"cluster", "go-client", []string{bench, "cluster", "-subject", "go-client", "-bin", server}, append(raftWorkloads, workload.PutLocal, workload.PutMajority)},
		{"cluster", "etcd", []string{self, "etcd"}, raftWorkloads},
		{"cluster", "mongodb", []string{self, "mongodb"}, putWorkloads},
		{"subscriptions", "rookery", []string{bench, "subscriptions", "-bin", server}, nil},
		{"subscriptions", "mongodb", []string{self, "change-stream"}, []string{workload.ReadRaw, workload.ReadDecoded}},
		{"backups", "rookery", []string{bench, "backups", "-bin", server}, nil},
		{"backups", "postgres", []string{self, "pg-dump"}, []string{workload.BackupLogical, workload.RestoreLogical, workload.SizeLogical}},
		{"etl", "rookery", []string{bench, "etl", "-bin", server}, workload.RookeryETLWorkloads()},
		{"etl", "postgres", []string{self, "etl", "-bin", server}, workload.PostgresETLWorkloads()},
	}
}

// inTurn yields every subject once per round, with the number of the round, starting at 1. The
// order of the subjects rotates from round to round.
func inTurn(subjects []subject, rounds int) iter.Seq2[int, subject] {
	return func(yield func(int, subject) bool) {
		for round := range rounds {
			for i := range subjects {
				if !yield(round+1, subjects[(i+round)%len(subjects)]) {
					return
				}
			}
		}
	}
}

// selectSubjects applies the flags -kind, -subjects and -only. The application workloads are slow,
// so they and their variants of Rookery run only if a flag names them.
func selectSubjects(subjects []subject, kind, names string, only []string) ([]subject, error) {
	subjects = slices.DeleteFunc(subjects, func(s subject) bool {
		if len(only) > 0 && s.onlyFlag(only) == "" {
			return true
		}
		return s.kind != kind && (kind != "" || s.kind == "application")
	})
	if len(subjects) == 0 {
		return nil, errors.New("-kind and -only select no workload")
	}
	if names == "" {
		return slices.DeleteFunc(subjects, func(s subject) bool { return s.name == "auto" || s.name == "skip-statistics" }), nil
	}
	wanted := strings.Split(names, ",")
	for _, name := range wanted {
		if !slices.ContainsFunc(subjects, func(s subject) bool { return s.name == name }) {
			return nil, fmt.Errorf("-subjects: the selected workloads have no subject %q", name)
		}
	}
	return slices.DeleteFunc(subjects, func(s subject) bool { return !slices.Contains(wanted, s.name) }), nil
}

// runRound runs the subject's command for one round and parses the results that it prints. If the
// command fails, runRound returns those results with the error.
func (s subject) runRound(c *workload.Config) ([]measurement, error) {
	args := append(slices.Clone(s.command[1:]), "-json", "-rounds", "1", "-dir", c.Dir)
	if c.Short {
		args = append(args, "-short")
	}
	if only := s.onlyFlag(c.Only); only != "" {
		args = append(args, "-only", only)
	}
	cmd := exec.Command(s.command[0], args...)
	var out, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &stderr
	busyBefore, began := busyTime(), time.Now()
	runErr := cmd.Run()
	if cmd.ProcessState == nil {
		return nil, runErr
	}
	if runErr != nil {
		if cmd.ProcessState.ExitCode() == exitNotInstalled {
			return nil, &notInstalledError{message: stderr.String()}
		}
		runErr = fmt.Errorf("%w: %s", runErr, stderr.String())
	}
	ownCPU := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	backgroundLoad := backgroundCPUFraction(busyTime()-busyBefore, ownCPU, time.Since(began))
	fmt.Fprintf(os.Stderr, "%s %s: %.0f s, others used %.0f %% of the machine\n", s.kind, s.name,
		time.Since(began).Seconds(), 100*backgroundLoad)

	var measurements []measurement
	for lines := json.NewDecoder(&out); lines.More(); {
		m := measurement{kind: s.kind, backgroundLoad: backgroundLoad}
		if err := lines.Decode(&m.result); err != nil {
			return nil, errors.Join(runErr, fmt.Errorf("read figures: %w", err))
		}
		measurements = append(measurements, m)
	}
	return measurements, runErr
}

// onlyFlag returns the value of the -only flag for this subject: the comma-separated names in
// wanted that the subject supports, or "" if it supports none of them. If wanted is empty, onlyFlag
// returns the names in s.workloads; "" then means that the subject runs all workloads of its kind.
func (s subject) onlyFlag(wanted []string) string {
	if len(wanted) == 0 {
		return strings.Join(s.workloads, ",")
	}
	return strings.Join(slices.DeleteFunc(slices.Clone(wanted), func(name string) bool {
		return !workload.IsWorkload(s.kind, name) || s.workloads != nil && !slices.Contains(s.workloads, name)
	}), ",")
}

// usableRounds returns the values that a workload measured on a subject. It drops the rounds that
// background load disturbed, provided that at least two undisturbed rounds remain.
func usableRounds(measurements []measurement, kind, name, subject string) []float64 {
	var allRounds, undisturbed []float64
	for _, m := range measurements {
		if m.kind != kind || m.result.Name != name || m.result.Subject != subject {
			continue
		}
		allRounds = append(allRounds, m.result.Rounds...)
		if m.backgroundLoad <= backgroundLoadMax {
			undisturbed = append(undisturbed, m.result.Rounds...)
		}
	}
	if len(undisturbed) >= 2 {
		return undisturbed
	}
	return allRounds
}

// medians returns one result for each workload and subject, with the median of its usable rounds.
func medians(measurements []measurement) (results []workload.Result) {
	type key struct{ kind, name, subject string }
	seen := map[key]bool{}
	for _, m := range measurements {
		k := key{m.kind, m.result.Name, m.result.Subject}
		if seen[k] {
			continue
		}
		seen[k] = true
		r := m.result
		r.Rounds = usableRounds(measurements, k.kind, k.name, k.subject)
		r.Value = workload.Median(r.Rounds)
		r.Kind = m.kind
		results = append(results, r)
	}
	return results
}

// printComparison prints the results of all subjects, and how Rookery's ratios compare with the
// goals.
func printComparison(results []workload.Result, goalResults []goalResult, asJSON bool) error {
	if asJSON {
		return errors.Join(workload.Print(os.Stdout, results, true), printGoalResultsJSON(os.Stdout, goalResults))
	}
	results = slices.SortedStableFunc(slices.Values(results), func(a, b workload.Result) int { return strings.Compare(a.Kind+a.Name, b.Kind+b.Name) })
	if err := workload.Print(os.Stdout, results, false); err != nil {
		return err
	}
	return printGoalResults(os.Stdout, goalResults)
}
