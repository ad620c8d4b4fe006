package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/bench/report"
	"github.com/rookerydb/rookery/bench/workload"
)

// runReport measures the rows of package report, and publishes them in the repository that is the
// working directory. It checks what it can before it measures, and stops at the first failure.
func runReport(args []string) error {
	flags := flag.NewFlagSet("peers report", flag.ExitOnError)
	config := &workload.Config{}
	flags.StringVar(&config.Dir, "dir", "bin", "folder on the disk to measure")
	flags.IntVar(&config.Rounds, "rounds", report.RoundsMin, "rounds of each workload")
	flags.BoolVar(&config.Short, "short", false, "smoke test: print the page instead of publishing it")
	bench := flags.String("bench", "bin/rookery-bench", "the rookery-bench program")
	server := flags.String("rookery", "bin/rookery", "the rookery program")
	if err := flags.Parse(args); err != nil {
		return err
	}
	run := &report.Run{
		Commit:      "smoke test",
		Date:        time.Now().UTC().Format(time.DateOnly),
		Machine:     workload.DescribeMachine(config.Dir),
		GoVersion:   runtime.Version(),
		Rounds:      config.Rounds,
		QueryOrders: report.QueryOrders,
	}
	var err error
	if run.PeerVersions, err = peerVersions(); err != nil {
		return err
	}
	if config.Short {
		run.QueryOrders /= 10
	} else if run.Commit, err = publishableCommit(".", *server, config.Rounds); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	options := &workload.ApplicationOptions{Orders: run.QueryOrders}
	if err := measureReport(run, reportSubjects(allSubjects(self, *bench, *server, options)), config); err != nil {
		return err
	}
	if config.Short {
		page, err := report.Page(run)
		fmt.Print(page)
		return err
	}
	if err := checkBuiltFrom(".", *server, run.Commit); err != nil {
		return fmt.Errorf("the server was replaced during the run: %w", err)
	}
	if run.BackgroundLoad > backgroundLoadMax {
		fmt.Fprintf(os.Stderr, "warning: other programs used up to %.0f%% of the CPU: repeat the run on an idle machine\n",
			100*run.BackgroundLoad)
	}
	return report.Publish(".", run)
}

// reportSubjects returns the subjects that the report compares, each limited to its rows.
func reportSubjects(all []subject) (selected []subject) {
	for _, section := range report.Sections() {
		for _, s := range all {
			if s.kind != section.Kind || !slices.Contains(section.Subjects(), s.name) {
				continue
			}
			s.workloads = nil
			for _, row := range section.Rows {
				s.workloads = append(s.workloads, row.Workload)
			}
			selected = append(selected, s)
		}
	}
	return selected
}

// measureReport adds the results of all rounds to run. Unlike compare, it keeps disturbed rounds,
// so that each median has as many rounds as the page says.
func measureReport(run *report.Run, subjects []subject, config *workload.Config) error {
	for round, s := range inTurn(subjects, config.Rounds) {
		measured, err := s.runRound(config)
		if err != nil {
			return fmt.Errorf("%s %s, round %d: %w", s.kind, s.name, round, err)
		}
		for _, m := range measured {
			run.BackgroundLoad = max(run.BackgroundLoad, m.backgroundLoad)
			i := slices.IndexFunc(run.Results, func(r workload.Result) bool {
				return r.Kind == m.kind && r.Name == m.result.Name && r.Subject == m.result.Subject
			})
			if i < 0 {
				m.result.Kind = m.kind
				run.Results = append(run.Results, m.result)
				continue
			}
			run.Results[i].Rounds = append(run.Results[i].Rounds, m.result.Rounds...)
			run.Results[i].Value = workload.Median(run.Results[i].Rounds)
		}
	}
	return nil
}

var versionNumber = regexp.MustCompile(`\d+(\.\d+)+`)

// peerVersions returns the versions of the peers, by subject name. Both must be on PATH, so that a
// report never falls back to the older PostgreSQL of the distribution.
func peerVersions() (map[string]string, error) {
	versions := map[string]string{}
	for _, peer := range []struct{ subject, condaPackage, program string }{
		{report.Postgres, "postgresql", "initdb"},
		{report.MongoDB, "mongodb", "mongod"},
	} {
		if err := checkInstalled(peer.condaPackage, peer.program); err != nil {
			return nil, err
		}
		text, err := output(peer.program, "--version")
		if err != nil {
			return nil, err
		}
		versions[peer.subject] = versionNumber.FindString(text)
		if versions[peer.subject] == "" {
			return nil, fmt.Errorf("%s --version printed no version: %q", peer.program, text)
		}
	}
	return versions, nil
}

// publishableCommit returns the commit of the repository at root, or an error if a run of the
// program server with that many rounds must not be published.
func publishableCommit(root, server string, rounds int) (string, error) {
	if rounds < report.RoundsMin {
		return "", fmt.Errorf("-rounds %d: a report needs at least %d rounds", rounds, report.RoundsMin)
	}
	changes, err := output("git", "-C", root, "status", "--porcelain")
	if err != nil {
		return "", err
	}
	if changes != "" {
		return "", fmt.Errorf("the tree has uncommitted changes: commit or remove them\n%s", changes)
	}
	hash, err := output("git", "-C", root, "rev-parse", "HEAD")
	if err != nil {
		return "", err
	}
	commit := hash[:12] // as in a version of Rookery
	return commit, checkBuiltFrom(root, server, commit)
}

// checkBuiltFrom returns an error unless the program server was built from commit without changes.
// Its version then ends in the commit, or is a tag of the commit.
func checkBuiltFrom(root, server, commit string) error {
	version, err := output(server, "--version")
	if err != nil {
		return err
	}
	tags, err := output("git", "-C", root, "tag", "--points-at", commit)
	if err != nil {
		return err
	}
	if !strings.HasSuffix(version, commit) && !slices.Contains(strings.Fields(tags), version) {
		return fmt.Errorf("%s has the version %s, which is not commit %s: run make build", server, version, commit)
	}
	return nil
}

// output runs a program, and returns its standard output without surrounding space.
func output(program string, args ...string) (string, error) {
	out, err := exec.Command(program, args...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s %s: %w: %s", program, strings.Join(args, " "), err, exit.Stderr)
	}
	return strings.TrimSpace(string(out)), err
}
