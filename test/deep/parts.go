package main

import "time"

// part is a group of tests that can be run alone.
type part struct {
	name     string
	proves   string        // for the list
	packages []string      // whose sources, with all that they import, it covers
	folders  []string      // what else it covers
	run      []string      // its command
	compiles time.Duration // how much longer it may take than last time, as it compiles everything for itself, which a build cache may have saved then
}

// binary is what tests of the whole program cover, besides themselves.
const binary = "./cmd/rookery"

// parts are in the order in which they are run: where time is short, those that have found most come first. "lint" is before them, as every change concerns it.
var parts = []part{
	{
		name: "lint", proves: "the slow rules of the linters find nothing",
		packages: []string{"./..."}, folders: []string{"tools/lint"},
		run: []string{"make", "lint-deep"}, compiles: time.Minute,
	},
	{
		name: "crash", proves: "nothing acknowledged is lost in 100,000 power cuts; histories end alike under every option",
		packages: []string{"./internal/storage/...", "./internal/database/..."},
		run:      []string{"make", "crash"},
	},
	{
		name: "backups", proves: "every restore point gives the database as it was, whatever happens to nodes and targets; damaged files are found",
		packages: []string{"./internal/tasks/backup/...", "./test/backup"},
		run:      []string{"make", "backups"},
	},
	{
		name: "answers", proves: "200,000 queries get the results that a scan without indexes gives",
		packages: []string{"./internal/query", "./internal/server/api"},
		run:      []string{"make", "answers"},
	},
	{
		name: "simulation", proves: "2,000 simulated clusters keep what was confirmed, whatever happens to their nodes",
		packages: []string{"./test/simulation/..."},
		run:      []string{"make", "simulation", "etl-failovers"}, compiles: time.Minute,
	},
	{
		name: "histories", proves: "clients of three real nodes see no anomalies while these are killed, paused and cut off",
		packages: []string{binary, "./test/histories", "./test/isolation"},
		run:      []string{"make", "histories"},
	},
	{
		name: "external", proves: "clusters replicate both ways without echo, also through a firewall or a tunnel, and while nodes fail; sinks get only what their hub allows",
		packages: []string{binary, "./test/replication"}, folders: []string{"docs/firewall.md"},
		run: []string{"make", "external"},
	},
	{
		name: "upgrade", proves: "nodes of this build and of older ones work together under load, and lose nothing in upgrades and rollbacks",
		packages: []string{binary, "./test/upgrade"},
		run:      []string{"make", "upgrade"}, compiles: 6 * time.Minute,
	},
	{
		name: "chaos", proves: "after a minute of kills, pauses and cuts, replicas are equal, no acknowledged write is lost, and each task has one owner",
		packages: []string{binary, "./test/chaos"},
		run:      []string{"make", "chaos", "MINUTES=1"},
	},
	{
		name: "subscriptions", proves: "workers miss nothing, and get nothing again that was confirmed, in 2,000 simulated failovers and 30 real ones",
		packages: []string{binary, "./test/simulation/...", "./test/chaos"},
		run:      []string{"make", "subscription-failovers", "subscription-kills"}, compiles: time.Minute,
	},
	{
		name: "clients", proves: "both official Node.js clients, servers killed 30 times, and the commands work with the real binary",
		packages: []string{binary, "./test/e2e"},
		run:      []string{"make", "e2e", "KILL_LOOPS=30"},
	},
	{
		name: "released", proves: "programs, commands and settings of earlier releases still work",
		packages: []string{binary, "./test/released/..."},
		run:      []string{"make", "released"},
	},
	{
		name: "acme", proves: "public certificates are ordered, resumed after a stop at each step, and renewed, against a test authority",
		packages: []string{binary, "./internal/server/acme/...", "./internal/server/security", "./test/e2e"}, folders: []string{"tools/pebble"},
		run: []string{"make", "acme"},
	},
	{
		name: "targets", proves: "backups reach real S3, Azure and SFTP servers through cut connections, and are restored from each",
		packages: []string{binary, "./test/targets"}, folders: []string{"tools/targets.sh"},
		run: []string{"make", "targets"}, compiles: time.Minute, // and it installs the servers
	},
	{
		name: "etl", proves: "ETL keeps its guarantees with real servers, through lost commits, outages and a killed owner",
		packages: []string{binary, "./test/etl"}, folders: []string{"tools/etl.sh", "test/etl"},
		run: []string{"make", "etl"}, compiles: 2 * time.Minute, // and it installs the servers
	},
	{
		name: "whole", proves: "unit tests at their whole size",
		packages: []string{"./internal/...", "./client/...", "./cmd/...", ".", "./examples/...", "./test/failover"},
		run:      []string{"make", "unit"},
	},
	{
		name: "race", proves: "no data races in any package",
		packages: []string{"./internal/...", "./client/...", "."},
		run:      []string{"make", "race"},
	},
	{
		name: "studio", proves: "all views of the Studio work in a browser",
		packages: []string{binary}, folders: []string{"studio/ui"},
		run: []string{"make", "studio-test"},
	},
	{
		name: "variants", proves: "storage works without memory mappings, and encrypted",
		packages: []string{"./internal/storage/...", "./internal/documents/docstore", "./internal/database", "./internal/query"},
		run:      []string{"make", "variants"}, compiles: time.Minute,
	},
	{
		name: "words32", proves: "32-bit programs read and write the same data",
		packages: []string{"./internal/storage/...", "./internal/documents/...", "./internal/database"},
		run:      []string{"make", "test32"}, compiles: time.Minute,
	},
	{
		name: "small", proves: "storage and a server under load work in 256 MB of memory",
		packages: []string{binary, "./test/e2e", "./internal/storage/..."},
		run:      []string{"make", "small"},
	},
	{
		name: "fuzz", proves: "decoders and parsers withstand 5 s of random input each",
		packages: []string{"./internal/...", "./client/..."},
		run:      []string{"make", "fuzz", "FUZZTIME=5s"},
	},
	{
		name: "cross", proves: "it builds for the other systems",
		packages: []string{"./cmd/..."},
		run:      []string{"make", "cross"}, compiles: 6 * time.Minute,
	},
	{
		name: "packages", proves: "the Debian package, the tar file, the image and the systemd unit install, serve and are reproducible; every build knows its version",
		packages: []string{binary, "./test/packages"}, folders: []string{"packaging"},
		run: []string{"make", "packages-test"}, compiles: 4 * time.Minute, // and it installs a Debian
	},
	{
		name: "peers", proves: "the benchmarks run, of Rookery and of its peers",
		packages: []string{"./cmd/..."}, folders: []string{"bench/peers"},
		run: []string{"make", "peers", "bench-smoke"}, compiles: 3 * time.Minute,
	},
}
