package main

import "time"

// part is a group of tests that can be run alone. The part counts as changed, and runs earlier
// under -within, if a file that it covers has changed recently.
type part struct {
	name        string
	description string   // what a successful run shows; printed by -list
	packages    []string // the part covers these packages and everything that they import
	paths       []string // other files and directories that it covers
	targets     []string // the arguments for make; the commands are in deep.mk

	// duration is the usual time on two cores after "make test-more", including the builds that
	// only this part needs.
	duration time.Duration
	// needsInstall is set if the part downloads servers, or needs root or an idle machine. -within
	// never selects such a part.
	needsInstall bool
	// briefTarget, if set, is the target that -within runs when the whole part does not fit.
	briefTarget string
}

// briefDuration is the usual time of a brief variant. With the margin of fitsBefore, it is three
// minutes.
const briefDuration = 144 * time.Second

// binaryPackage is the main package of the rookery binary. A part that tests the whole program
// lists it, and so covers every package that the binary imports.
const binaryPackage = "./cmd/rookery"

// parts lists the parts in the order in which they run without -within. The linter is first because
// every change affects it. The parts that have found the most bugs follow.
var parts = []part{
	{
		name:        "lint",
		description: "the slow linter rules find nothing",
		packages:    []string{"./..."},
		paths:       []string{"tools/lint"},
		targets:     []string{"lint-deep"},
		duration:    100 * time.Second,
	},
	{
		name: "crash",
		description: "100,000 power cuts lose no acknowledged write; random sequences of operations give the same " +
			"result with every storage option",
		packages: []string{"./internal/storage/...", "./internal/database/...", "./test/model"},
		targets:  []string{"crash"},
		duration: 440 * time.Second,
	},
	{
		name:        "backups",
		description: "every restore point gives the database as it was, whatever happens to nodes and targets; damaged files are found",
		packages:    []string{"./internal/tasks/backup/...", "./test/backup"},
		targets:     []string{"backups"},
		duration:    90 * time.Second,
	},
	{
		name:        "answers",
		description: "200,000 queries get the results that a scan without indexes gives",
		packages:    []string{"./internal/query", "./internal/server/api/queryapi"},
		targets:     []string{"answers"},
		duration:    250 * time.Second,
	},
	{
		name:         "oracles",
		description:  "C# expressions agree with .NET, full-text functions with Lucene 3, and reports with PostgreSQL",
		packages:     []string{"./test/oracles"},
		targets:      []string{"oracles"},
		duration:     60 * time.Second,
		needsInstall: true,
	},
	{
		name:        "simulation",
		description: "2,000 simulated clusters lose no acknowledged write, whatever happens to their nodes",
		packages:    []string{"./test/simulation/..."},
		targets:     []string{"simulation", "damage", "etl-failovers"},
		duration:    40 * time.Minute,
	},
	{
		name:        "metamorphic",
		description: "2,000 seeds give the same data in every configuration, on every replica and in a restored backup",
		packages:    []string{"./test/metamorphic"},
		targets:     []string{"metamorphic"},
		duration:    15 * time.Minute,
	},
	{
		name:        "histories",
		description: "clients of three real nodes see no anomalies while the nodes are killed, paused and partitioned",
		packages:    []string{binaryPackage, "./test/histories", "./test/isolation"},
		paths:       []string{"test/e2e/session_driver.mjs"},
		targets:     []string{"histories"},
		duration:    6 * time.Minute,
	},
	{
		name:        "nettools",
		description: "the proxy and the tunnel lose no data; a node trusts only named proxies, and survives broken TLS",
		packages:    []string{binaryPackage, "./cmd/rookery-net", "./test/replication"},
		paths:       []string{"test/nettools"},
		targets:     []string{"nettools"},
		duration:    2 * time.Minute,
	},
	{
		name: "external",
		description: "clusters replicate both ways without sending changes back, also through a firewall or a tunnel, and while " +
			"nodes fail; sinks get only what their hub allows",
		packages: []string{binaryPackage, "./test/replication"},
		paths:    []string{"docs/operate/network.md"},
		targets:  []string{"external"},
		duration: 2 * time.Minute,
	},
	{
		name:        "upgrade",
		description: "nodes of this build and of older ones work together under load, and lose nothing in upgrades and rollbacks",
		packages:    []string{binaryPackage, "./test/upgrade"},
		targets:     []string{"upgrade"},
		briefTarget: "upgrade-brief",
		duration:    12 * time.Minute,
	},
	{
		name:        "chaos",
		description: "after a minute of kills, pauses and partitions, replicas are equal, no acknowledged write is lost, and each task has one owner",
		packages:    []string{binaryPackage, "./test/chaos"},
		targets:     []string{"chaos", "MINUTES=1"},
		duration:    100 * time.Second,
	},
	{
		name:         "soak",
		description:  "ten minutes of kills and packet faults lose no write, and leak no memory, descriptors or disk space",
		packages:     []string{binaryPackage, "./test/chaos", "./test/lab"},
		targets:      []string{"links", "soak", "MINUTES=10"},
		duration:     13 * time.Minute,
		needsInstall: true,
	},
	{
		name:        "faults",
		description: "each of 26 faults raises its alert once, and the doctor names it; a healthy cluster under load raises no warning",
		packages:    []string{binaryPackage, "./test/faults", "./test/nodes"},
		targets:     []string{"faults", "healthy", "MINUTES=1"},
		duration:    8 * time.Minute,
	},
	{
		name:        "subscriptions",
		description: "workers miss no document and repeat no confirmed one in 2,000 simulated failovers and 30 real ones",
		packages:    []string{binaryPackage, "./test/simulation/...", "./test/chaos"},
		targets:     []string{"subscription-failovers", "subscription-kills"},
		duration:    4 * time.Minute,
	},
	{
		name:        "clients",
		description: "the real binary works with both official Node.js clients and the CLI, and survives 30 kills",
		packages:    []string{binaryPackage, "./test/e2e"},
		targets:     []string{"e2e", "KILL_LOOPS=30"},
		duration:    450 * time.Second,
	},
	{
		name:        "released",
		description: "programs, commands and settings of earlier releases still work",
		packages:    []string{binaryPackage, "./test/released/..."},
		targets:     []string{"released"},
		duration:    220 * time.Second,
	},
	{
		name:        "examples",
		description: "the sample applications work, and the blog keeps serving while one of three nodes is killed",
		packages:    []string{binaryPackage, "./examples/...", "./test/nodes"},
		paths:       []string{"examples"},
		targets:     []string{"examples"},
		duration:    time.Minute,
	},
	{
		name:        "acme",
		description: "public certificates are ordered, resumed after a stop at each step, and renewed, against a test authority",
		packages:    []string{binaryPackage, "./internal/server/security/acme/...", "./internal/server/security", "./test/e2e"},
		paths:       []string{"tools/pebble", "studio/ui/src/setup"},
		targets:     []string{"acme"},
		duration:    90 * time.Second,
	},
	{
		name:         "targets",
		description:  "backups reach real S3, Azure and SFTP servers despite dropped connections, and are restored from each",
		packages:     []string{binaryPackage, "./test/targets"},
		paths:        []string{"tools/targets.sh"},
		targets:      []string{"targets"},
		duration:     3 * time.Minute,
		needsInstall: true,
	},
	{
		name:         "operations",
		description:  "real monitoring systems read the metrics and traces, and the Helm chart and Compose file form a cluster",
		packages:     []string{binaryPackage},
		paths:        []string{"tools/operations.sh", "test/operations", "deploy"},
		targets:      []string{"operations"},
		duration:     6 * time.Minute,
		needsInstall: true,
	},
	{
		name:         "etl",
		description:  "ETL keeps its guarantees with real servers, through lost commits, outages and a killed owner",
		packages:     []string{binaryPackage, "./test/etl"},
		paths:        []string{"tools/etl.sh", "test/etl"},
		targets:      []string{"etl"},
		duration:     7 * time.Minute,
		needsInstall: true,
	},
	{
		// "whole" means that the unit tests run at full size. It does not run the other parts.
		name:        "whole",
		description: "the unit tests pass at full size",
		packages:    []string{"./internal/...", "./client/...", "./cmd/...", ".", "./examples/...", "./test/failover"},
		targets:     []string{"unit"},
		duration:    10 * time.Minute,
	},
	{
		name:        "sim",
		description: "each model test passes 1,000 random histories",
		packages:    []string{"./internal/...", "./client/...", "./test/model"},
		targets:     []string{"sim"},
		duration:    15 * time.Minute,
	},
	{
		name:        "race",
		description: "no data races in any package",
		packages:    []string{"./internal/...", "./client/...", "."},
		targets:     []string{"race"},
		duration:    25 * time.Minute,
	},
	{
		name:        "studio",
		description: "all views of the Studio work in a browser",
		packages:    []string{binaryPackage},
		paths:       []string{"studio/ui"},
		targets:     []string{"studio-test"},
		duration:    700 * time.Second,
	},
	{
		name:        "variants",
		description: "storage works without memory mappings, and encrypted",
		packages:    []string{"./internal/storage/...", "./internal/documents/docstore", "./internal/database", "./internal/query"},
		targets:     []string{"variants"},
		duration:    200 * time.Second,
	},
	{
		name:        "words32",
		description: "32-bit programs read and write the same data",
		packages:    []string{"./internal/storage/...", "./internal/documents/...", "./internal/database"},
		targets:     []string{"test32"},
		duration:    4 * time.Minute,
	},
	{
		name:        "limits",
		description: "no request kills a node with 512 MB or 2 GiB of memory",
		packages:    []string{binaryPackage, "./test/limits"},
		targets:     []string{"limits"},
		duration:    4 * time.Hour,
	},
	{
		name:        "small",
		description: "storage and a server under load work in 256 MB of memory",
		packages:    []string{binaryPackage, "./test/e2e", "./internal/storage/..."},
		targets:     []string{"small"},
		duration:    2 * time.Minute,
	},
	{
		name: "sdcard",
		description: "with one core, 512 MB and a slow disk, twelve nodes form a cluster and three meet their " +
			"latency limits; the official client works on that disk",
		packages:     []string{binaryPackage, "./test/small", "./test/nodes", "./internal/base/vfs/slowfs"},
		paths:        []string{"docs/reference/tested.md"},
		targets:      []string{"small-cluster", "small-clients"},
		needsInstall: true,
		duration:     12 * time.Minute,
	},
	{
		name:         "arm",
		description:  "storage and a server work on emulated arm64 and 32-bit arm, and share their data with amd64",
		packages:     []string{binaryPackage, "./test/e2e", "./internal/storage/..."},
		targets:      []string{"arm"},
		duration:     12 * time.Minute,
		needsInstall: true,
	},
	{
		name:        "fuzz",
		description: "decoders and parsers withstand 5 s of random input each",
		packages:    []string{"./internal/...", "./client/..."},
		targets:     []string{"fuzz", "FUZZTIME=5s"},
		briefTarget: "fuzz-brief",
		duration:    1000 * time.Second,
	},
	{
		name:        "cross",
		description: "the code builds for the other operating systems and architectures",
		packages:    []string{"./cmd/..."},
		targets:     []string{"cross"},
		briefTarget: "cross-brief",
		duration:    12 * time.Minute,
	},
	{
		name:         "packages",
		description:  "the Debian package, the tar file, the image and the systemd unit install, serve and are reproducible; every build knows its version",
		packages:     []string{binaryPackage, "./test/packages"},
		paths:        []string{"packaging", ".github"},
		targets:      []string{"lint-workflows", "packages-test"},
		duration:     10 * time.Minute,
		needsInstall: true,
	},
	{
		name:         "peers",
		description:  "the benchmarks run, both Rookery's own and the comparisons with other databases",
		packages:     []string{"./cmd/..."},
		paths:        []string{"bench/peers"},
		targets:      []string{"peers", "bench-smoke"},
		duration:     400 * time.Second,
		needsInstall: true,
	},
}
