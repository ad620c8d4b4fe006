package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/bench/report"
	"github.com/rookerydb/rookery/bench/workload"
)

// writeProgram creates a program in dir that prints text, and returns its path.
func writeProgram(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte("#!/bin/sh\necho '"+text+"'\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestPublishableCommit_NeedsCleanTreeItsBuildAndThreeRounds(t *testing.T) {
	root := t.TempDir()
	git := func(args ...string) string {
		t.Helper()
		settings := []string{"-C", root, "-c", "user.name=Test", "-c", "user.email=test@example.org"}
		out, err := output("git", append(settings, args...)...)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	git("init")
	git("commit", "--allow-empty", "--no-gpg-sign", "-m", "first")
	git("tag", "v1.2.3")
	commit := git("rev-parse", "HEAD")[:12]
	check := func(version string, rounds int, wantErr string) {
		t.Helper()
		got, err := publishableCommit(root, writeProgram(t, t.TempDir(), "rookery", version), rounds)
		if wantErr == "" && (err != nil || got != commit) {
			t.Errorf("version %s: got %q, %v, want %q", version, got, err, commit)
		}
		if wantErr != "" && (err == nil || !strings.Contains(err.Error(), wantErr)) {
			t.Errorf("version %s: got the error %v, want one with %q", version, err, wantErr)
		}
	}
	check("v0.0.0-20260131120000-"+commit, 3, "")
	check("v1.2.3", 3, "")
	check("v1.2.3", 2, "at least 3 rounds")
	check("v0.0.0-20260131120000-"+commit+"+dirty", 3, "run make build")
	check("v1.2.2", 3, "run make build")
	writeProgram(t, root, "untracked", "")
	check("v1.2.3", 3, "uncommitted changes")
}

func TestPeerVersions_NeedBothPeersOnPath(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	writeProgram(t, dir, "mongod", "db version v8.3.7")
	_, err := peerVersions()
	if _, missing := errors.AsType[*notInstalledError](err); !missing {
		t.Errorf("without PostgreSQL: got the error %v, want a notInstalledError", err)
	}
	writeProgram(t, dir, "initdb", "initdb (PostgreSQL) 18.1")
	got, err := peerVersions()
	if err != nil || got[report.Postgres] != "18.1" || got[report.MongoDB] != "8.3.7" {
		t.Errorf("got %v, %v, want 18.1 and 8.3.7", got, err)
	}
}

func TestSubjects_SupportEveryRowOfReport(t *testing.T) {
	all := allSubjects("peers", "rookery-bench", "rookery", &workload.ApplicationOptions{})
	for _, section := range report.Sections() {
		for _, name := range section.Subjects() {
			i := slices.IndexFunc(all, func(s subject) bool { return s.kind == section.Kind && s.name == name })
			for _, row := range section.Rows {
				if i < 0 || all[i].onlyFlag([]string{row.Workload}) == "" {
					t.Errorf("no subject %s %s runs %s", section.Kind, name, row.Workload)
				}
			}
		}
	}
}

func TestMeasureReport_KeepsEveryRound(t *testing.T) {
	program := writeProgram(t, t.TempDir(), "bench", `{"subject":"rookery","name":"put/1","rounds":[7]}`)
	subjects := []subject{{kind: "http", name: "rookery", command: []string{program}}}
	run := &report.Run{}
	if err := measureReport(run, subjects, &workload.Config{Rounds: 3}); err != nil {
		t.Fatal(err)
	}
	if len(run.Results) != 1 || run.Results[0].Kind != "http" || !slices.Equal(run.Results[0].Rounds, []float64{7, 7, 7}) {
		t.Errorf("got %+v, want one result of the kind http with three rounds", run.Results)
	}
}
