package main

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"text/tabwriter"

	"github.com/rookerydb/rookery/bench/workload"
)

// goal is a performance target for Rookery in the workload that kind and name identify, such as
// "http" and "put/32". It bounds either the ratio to a baseline that is measured in the same run,
// or an absolute value in the workload's unit.
type goal struct {
	kind, name string
	// peer is the subject to compare with. If peer and baselineWorkload are both empty, the bounds
	// apply to Rookery's absolute value instead of a ratio.
	peer             string
	baselineWorkload string  // another workload of Rookery to compare with, instead of a peer
	atLeast          float64 // lower bound; 0 means none
	atMost           float64 // upper bound; 0 means none, unless mustBeZero is set
	mustBeZero       bool
}

// goals lists all goals except applicationGoals, in the order in which they are printed.
var goals = []goal{
	{kind: "engine", name: workload.Put1, peer: "limit", atLeast: 0.85},
	{kind: "engine", name: workload.Put1, peer: "bbolt", atLeast: 2.2},
	{kind: "engine", name: workload.Put1, peer: "pebble", atLeast: 1.0},
	{kind: "engine", name: workload.Put64, peer: "limit", atLeast: 0.55},
	{kind: "engine", name: workload.Put64, peer: "bbolt", atLeast: 5},
	{kind: "engine", name: workload.Put64, peer: "pebble", atLeast: 1.25},
	{kind: "engine", name: workload.Put64, peer: "rocksdb", atLeast: 1.25},
	{kind: "engine", name: workload.Put512, peer: "pebble", atLeast: 1.2},
	{kind: "engine", name: workload.P99Put64, atMost: 3},
	{kind: "engine", name: workload.Bulk, peer: "bbolt", atLeast: 5},
	{kind: "engine", name: workload.Bulk, peer: "pebble", atLeast: 0.6},
	{kind: "engine", name: workload.WrittenBulk, atMost: 5},
	{kind: "engine", name: workload.BulkInOrder, peer: "bbolt", atLeast: 1.25},
	{kind: "engine", name: workload.BulkInOrder, peer: "lmdb", atLeast: 0.55},
	{kind: "engine", name: workload.Read1, peer: "bbolt", atLeast: 1.0},
	{kind: "engine", name: workload.Read8, peer: "bbolt", atLeast: 1.2},
	{kind: "engine", name: workload.Read8, peer: "lmdb", atLeast: 0.75},
	{kind: "engine", name: workload.Scan, peer: "bbolt", atLeast: 0.8},
	{kind: "engine", name: workload.Bytes64, atMost: 1000},
	{kind: "engine", name: workload.FileLoad, atMost: 1.4},
	{kind: "engine", name: workload.Memory, peer: "pebble", atMost: 1.1},
	{kind: "engine", name: workload.Open1, atMost: 100},
	{kind: "engine", name: workload.Open64, atMost: 100},
	{kind: "engine", name: workload.OpenAllocs, mustBeZero: true},
	{kind: "engine", name: workload.Recovery, atLeast: 500},
	{kind: "engine", name: workload.Check, atLeast: 300},
	{kind: "http", name: workload.HTTPPut1, peer: "postgres", atLeast: 1.15},
	{kind: "http", name: workload.HTTPPut1, peer: "durable", atLeast: 0.85},
	{kind: "http", name: workload.HTTPPut32, peer: "durable", atLeast: 0.85},
	{kind: "http", name: workload.HTTPPut128, peer: "durable", atLeast: 0.85},
	{kind: "http", name: workload.HTTPP99, peer: "durable", atMost: 2},
	{kind: "http", name: workload.HTTPStall, atMost: 100},
	{kind: "http", name: workload.HTTPGet32, peer: "nethttp", atLeast: 0.92},
	{kind: "http", name: workload.HTTPFind32, peer: "postgres", atLeast: 3},
	{kind: "http", name: workload.HTTPBulk1, peer: "postgres", atLeast: 3},
	{kind: "http", name: workload.HTTPBulk1, peer: "mongodb", atLeast: 3},
	{kind: "http", name: workload.HTTPBulk4, peer: "postgres", atLeast: 3},
	{kind: "http", name: workload.HTTPBulk4, peer: "mongodb", atLeast: 3},
	{kind: "http", name: workload.HTTPIndex1M, peer: "postgres", atLeast: 0.6},
	{kind: "http", name: workload.HTTPPatchAll, peer: "postgres", atLeast: 2},
	{kind: "http", name: workload.HTTPPutRevisions, baselineWorkload: workload.HTTPPut32},
	{kind: "http", name: workload.HTTPPut32, peer: "postgres", atLeast: 1.5},
	{kind: "http", name: workload.HTTPPut32, peer: "mariadb", atLeast: 1.2},
	{kind: "http", name: workload.HTTPGet32, peer: "postgres", atLeast: 1.1},
	{kind: "http", name: workload.HTTPGet304, baselineWorkload: workload.HTTPGet32, atLeast: 1.0},
	{kind: "http", name: workload.HTTPGet1M, peer: "postgres", atLeast: 1.7},
	{kind: "http", name: workload.HTTPBulk1M, peer: "postgres", atLeast: 2.5},
	{kind: "http", name: workload.HTTPBatch100, baselineWorkload: workload.HTTPBulk1, atLeast: 0.6},
	{kind: "http", name: workload.HTTPIndexLINQ, baselineWorkload: workload.HTTPIndex1M, atLeast: 0.7},
	{kind: "http", name: workload.HTTPIndexJS, baselineWorkload: workload.HTTPIndex1M, atLeast: 0.35},
	{kind: "text", name: workload.TextIndex, peer: "bleve", atLeast: 5},
	{kind: "text", name: workload.TextSearch, peer: "bleve"},
	{kind: "http", name: workload.HTTPGroup, peer: "postgres", atMost: 1.0 / 40},
	{kind: "http", name: workload.HTTPGroup1M, peer: "postgres", atMost: 1.0 / 400},
	{kind: "http", name: workload.HTTPPatch100, atLeast: 15_000},
	{kind: "http", name: workload.HTTPPatchAll, atLeast: 30_000},
	{kind: "http", name: workload.MemoryAfter, peer: "postgres", atMost: 0.3},
	{kind: "http", name: workload.MemoryIdle, atMost: 62.9}, // in MB; equals 60 MiB
	{kind: "http", name: workload.ServerDisk, peer: "postgres", atMost: 1.0},
	{kind: "http", name: workload.ServerStart, atMost: 100},
	{kind: "http", name: workload.Restart, atMost: 2000},
	{kind: "http", name: workload.HTTPPutIndexed, baselineWorkload: workload.HTTPPut32, atLeast: 0.6},
	{kind: "http", name: workload.HTTPFresh, atMost: 100},
	{kind: "cluster", name: workload.KillGap, atMost: 100},
	{kind: "cluster", name: workload.KillErrors, mustBeZero: true},
	{kind: "cluster", name: workload.StopGap, atMost: 1000},
	{kind: "cluster", name: workload.StopErrors, mustBeZero: true},
	{kind: "cluster", name: workload.Raft32, peer: "etcd", atLeast: 1.5},
	{kind: "cluster", name: workload.Raft256, peer: "etcd", atLeast: 1.5},
	{kind: "cluster", name: workload.PutLocal, peer: "mongodb", atLeast: 1.5},
	{kind: "cluster", name: workload.PutMajority, peer: "mongodb", atLeast: 1.5},
	{kind: "cluster", name: workload.StrictPut32, peer: "mongodb", atLeast: 2},
	{kind: "cluster", name: workload.StrictPut256, peer: "mongodb", atLeast: 2},
	{kind: "cluster", name: workload.StrictPut32, peer: "etcd", atLeast: 1},
	{kind: "cluster", name: workload.StrictPut256, peer: "etcd", atLeast: 1},
	{kind: "cluster", name: workload.StrictGet, peer: "mongodb", atLeast: 2},
	{kind: "cluster", name: workload.StrictBulk, baselineWorkload: workload.BulkReplicated, atLeast: 0.5},
	{kind: "cluster", name: workload.StrictGap, atMost: 1000},
	{kind: "cluster", name: workload.LagMedian, baselineWorkload: workload.LagBaselineMedian, atMost: 1},
	{kind: "cluster", name: workload.LagP99, baselineWorkload: workload.LagBaselineP99, atMost: 1},
	{kind: "cluster", name: workload.CatchUp, baselineWorkload: workload.BulkUnreplicated, atLeast: 0.8},
	{kind: "cluster", name: workload.PutSlowMember, baselineWorkload: workload.PutMajority, atLeast: 0.95},
	{kind: "subscriptions", name: workload.CommitMedian, atMost: 5},
	{kind: "subscriptions", name: workload.CommitP99, atMost: 25},
	{kind: "subscriptions", name: workload.WriteMedian, atMost: 5},
	{kind: "subscriptions", name: workload.WriteP99, atMost: 25},
	{kind: "subscriptions", name: workload.ReadRaw, peer: "mongodb", atLeast: 2},
	{kind: "subscriptions", name: workload.ReadDecoded, peer: "mongodb", atLeast: 2},
	{kind: "subscriptions", name: workload.Workers4, baselineWorkload: workload.Workers1, atLeast: 3},
	{kind: "subscriptions", name: workload.BacklogSteady, atLeast: 0.7},
	{kind: "subscriptions", name: workload.PutMany, baselineWorkload: workload.PutBaseline},
	{kind: "subscriptions", name: workload.PutManyWorkers, baselineWorkload: workload.PutBaseline, atLeast: 0.7},
	{kind: "subscriptions", name: workload.PutManyRanges, baselineWorkload: workload.PutBaseline, atLeast: 0.7},
	{kind: "backups", name: workload.BackupSnapshot, baselineWorkload: workload.CopyFiles, atLeast: 0.8},
	{kind: "backups", name: workload.RestoreSnapshot, baselineWorkload: workload.CopyFiles, atLeast: 0.8},
	{kind: "backups", name: workload.BackupLogical, peer: "postgres", atLeast: 2},
	{kind: "backups", name: workload.RestoreLogical, peer: "postgres", atLeast: 2},
	{kind: "backups", name: workload.BackupP99During, baselineWorkload: workload.BackupP99Baseline, atMost: 1.2},
	{kind: "backups", name: workload.BackupP99Log, baselineWorkload: workload.BackupP99Baseline, atMost: 1.2},
	{kind: "etl", name: workload.ETLPostgres, baselineWorkload: workload.ETLCopy},
	{kind: "etl", name: workload.ETLPostgresJS, baselineWorkload: workload.ETLCopy},
	{kind: "etl", name: workload.ETLPostgresReplace, baselineWorkload: workload.ETLCopy},
	{kind: "etl", name: workload.ETLRookery, baselineWorkload: workload.ETLBulk},
	{kind: "etl", name: workload.ETLP99Running, baselineWorkload: workload.ETLControl + workload.ETLP99Running},
	{kind: "etl", name: workload.ETLP99CatchUp, baselineWorkload: workload.ETLControl + workload.ETLP99CatchUp},
	{kind: "etl", name: workload.ETLP99Outage, baselineWorkload: workload.ETLControl + workload.ETLP99Outage},
}

// unavailablePeers lists the peers that this program cannot run: two libraries that would need cgo,
// and a server that only one goal refers to.
var unavailablePeers = []string{"lmdb", "rocksdb", "mariadb"}

// zeroThreshold is the value below which a measurement satisfies a goal with mustBeZero. The
// measurement may be an average, so it need not be exactly zero.
const zeroThreshold = 0.01

// goalResult is the outcome of one goal. Against names the peer or
// workload that Rookery is compared with. Verdict is "reached", "missed", "not on this machine" for
// one of unavailablePeers, or empty if the goal has no bound.
type goalResult struct {
	Kind    string  `json:"kind"`
	Name    string  `json:"name"`
	Against string  `json:"against,omitempty"`
	Figure  float64 `json:"figure"`           // the ratio, or Rookery's absolute value if Against is empty
	Wanted  string  `json:"wanted,omitempty"` // such as ">= 1.25"
	Verdict string  `json:"verdict,omitempty"`
}

// evaluateGoals compares the measurements with the goals. It omits a goal if either side was not
// measured, except that goals against unavailablePeers are listed as such.
func evaluateGoals(measurements []measurement) []goalResult {
	var results []goalResult
	for _, g := range slices.Concat(goals, applicationGoals()) {
		result := goalResult{Kind: g.kind, Name: g.name, Against: g.peer, Wanted: g.formatBound()}
		rookeryRounds := usableRounds(measurements, g.kind, g.name, "rookery")
		if len(rookeryRounds) == 0 {
			continue
		}
		result.Figure = workload.Median(rookeryRounds)
		if slices.Contains(unavailablePeers, g.peer) {
			result.Figure, result.Verdict = 0, "not on this machine"
		} else if against, name, subject := g.baseline(); against != "" {
			result.Against = against
			baselineMedian := workload.Median(usableRounds(measurements, g.kind, name, subject))
			if baselineMedian == 0 {
				continue
			}
			result.Figure /= baselineMedian
		}
		if result.Verdict == "" {
			result.Verdict = g.evaluate(result.Figure)
		}
		results = append(results, result)
	}
	return results
}

// baseline returns the divisor of the goal's ratio: its display name, its workload and its subject.
// All are empty for a goal that bounds an absolute value.
func (g goal) baseline() (displayName, name, subject string) {
	switch {
	case g.baselineWorkload != "":
		return "own " + g.baselineWorkload, g.baselineWorkload, "rookery"
	case g.peer != "":
		return g.peer, g.name, g.peer
	}
	return "", "", ""
}

// formatBound formats the goal's bound, such as ">= 1.25". It returns "" if there is none.
func (g goal) formatBound() string {
	number := func(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
	switch {
	case g.mustBeZero:
		return "0"
	case g.atLeast > 0:
		return ">= " + number(g.atLeast)
	case g.atMost > 0:
		return "<= " + number(g.atMost)
	default:
		return ""
	}
}

// evaluate returns "reached" or "missed" for a measured value, or "" if the goal has no bound.
func (g goal) evaluate(value float64) string {
	switch {
	case g.formatBound() == "":
		return ""
	case g.mustBeZero && value >= zeroThreshold, g.atLeast > 0 && value < g.atLeast, g.atMost > 0 && value > g.atMost:
		return "missed"
	default:
		return "reached"
	}
}

// printGoalResults prints a table with one row per goal.
func printGoalResults(w io.Writer, results []goalResult) error {
	fmt.Fprintln(w)
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "rookery\tagainst\tfigure\twanted\t\t")
	for _, result := range results {
		figure := workload.FormatNumber(result.Figure)
		if result.Figure == 0 && result.Verdict != "reached" {
			figure = ""
		}
		fmt.Fprintf(table, "%s %s\t%s\t%s\t%s\t%s\t\n", result.Kind, result.Name, result.Against, figure, result.Wanted, result.Verdict)
	}
	return table.Flush()
}

// printGoalResultsJSON prints one JSON object per goal. The objects follow the workload results in
// the output.
func printGoalResultsJSON(w io.Writer, results []goalResult) error {
	e := json.NewEncoder(w)
	for _, result := range results {
		if err := e.Encode(result); err != nil {
			return err
		}
	}
	return nil
}
