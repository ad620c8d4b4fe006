// Command peers runs the workloads of rookery-bench on the peers: the other storage engines and
// servers that Rookery is compared with. Its subcommand compare runs Rookery and all peers in turn.
//
//	peers engine  -subject bbolt|pebble|limit [-short] [-json] [-dir DIR] [-only names] [-rounds N]
//	peers postgres [-short] [-json] [-dir DIR] [-only names] [-rounds N]
//	peers pg-dump|bleve|etcd|mongodb|mongodb-standalone|change-stream [same flags]
//	peers application -subject postgres|mongodb [same flags] [-orders N] [-time 3s] [-cgroup DIR]
//	peers rates -bin bin/rookery [flags of application] [-subjects names]
//	peers reports -bin bin/rookery [same flags] [-orders N] [-subjects names]
//	peers etl     -bin bin/rookery [same flags]
//	peers vectors -pgvector DIR [same flags] [-subjects names] [-data NAME] [-vectors N] [-cgroup DIR]
//	peers serve   [--durable]
//	peers compare -bench bin/rookery-bench -rookery bin/rookery [-rounds N] [-only names] [-json] [-dir DIR]
//	              [-kind KIND] [-subjects names] [-history bench/history.tsv [-tolerance 0.3] [-record COMMIT]]
//	peers report  -bench bin/rookery-bench -rookery bin/rookery [-rounds N] [-short] [-dir DIR]
//
// As in package workload, a subject is a system under test, a round measures each selected workload
// once, and an order is a generated JSON document that describes a purchase and is identified by
// its number.
//
// The subcommands measure the following:
//   - engine: a storage engine. The subject "limit" is a minimal engine that shows how fast any
//     engine could be on this machine.
//   - postgres: requests to a PostgreSQL server.
//   - application: sorted pages, updates, and many databases and indexes, on PostgreSQL or MongoDB.
//   - rates: application workloads on Rookery and its peers, with the ratios of their rates.
//   - reports: the first answers of reports in Rookery, PostgreSQL, MongoDB and DuckDB.
//   - pg-dump: backups and restores of PostgreSQL.
//   - bleve: full-text indexing and search.
//   - etcd and mongodb: writes to a cluster of three nodes.
//   - mongodb-standalone: bulk loads, puts, gets and patches on a single MongoDB server.
//   - change-stream: reading a MongoDB change stream, for comparison with subscriptions.
//   - etl: ETL from Rookery to PostgreSQL, against a plain COPY.
//   - vectors: vector search in Rookery and pgvector.
//
// The subcommand serve is a bare net/http server, which "rookery-bench http -subject nethttp -bin
// peers" starts.
//
// The subcommand compare divides Rookery's results by the peers' results, and checks these ratios
// against the goals in goals.go. With -history, it also checks them against the ratios of earlier
// runs.
//
// The subcommand report runs the subjects of compare on the workloads that package report selects,
// and rewrites the published figures.
//
// The command is a separate module, so that the peers do not become dependencies of Rookery.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/bench/workload"
)

// engines lists the storage engines to compare with, by subject name.
var engines = []struct {
	subject string
	open    func(dir string) (workload.Engine, error)
}{
	{"bbolt", openBbolt},
	{"pebble", openPebble},
	{"limit", openLimit},
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "peers:", err)
		if _, missing := errors.AsType[*notInstalledError](err); missing {
			os.Exit(exitNotInstalled)
		}
		os.Exit(1)
	}
}

// exitNotInstalled is the exit code for a subject that is not installed. compare skips such a
// subject.
const exitNotInstalled = 3

// notInstalledError reports that a subject is not installed, and how to install it.
type notInstalledError struct{ message string }

func (e *notInstalledError) Error() string { return strings.TrimSpace(e.message) }

func run(args []string) error {
	if len(args) == 0 {
		return fmt.Errorf("missing subcommand: engine, postgres, application, rates, reports, pg-dump, etl, bleve, etcd, mongodb, mongodb-standalone, change-stream, vectors, serve, compare or report")
	}
	switch args[0] {
	case "engine":
		return runEngine(args[1:])
	case "postgres":
		return runPostgres(args[1:])
	case "application":
		return runApplication(args[1:])
	case "rates":
		return runRates(args[1:])
	case "reports":
		return runReports(args[1:])
	case "pg-dump":
		return runPgDump(args[1:])
	case "etl":
		return runETL(args[1:])
	case "bleve":
		return runBleve(args[1:])
	case "etcd":
		return runCluster("etcd", "etcd", openEtcd, args[1:])
	case "mongodb":
		return runCluster("mongodb", "mongod", openMongoDB, args[1:])
	case "mongodb-standalone":
		return runInstalled("mongodb", "mongod", args[1:], runStandalone)
	case "change-stream":
		return runInstalled("mongodb", "mongod", args[1:], func(c *workload.Config) ([]workload.Result, error) {
			return workload.RunFeed(c, "mongodb", openChangeStream)
		})
	case "vectors":
		return runVectors(args[1:])
	case "serve":
		return serve(args[1:])
	case "compare":
		return compare(args[1:])
	case "report":
		return runReport(args[1:])
	}
	return fmt.Errorf("unknown subcommand %q; the subcommands are engine, postgres, application, rates, reports, pg-dump, etl, bleve, etcd, mongodb, mongodb-standalone, change-stream, vectors, serve, compare and report",
		args[0])
}

func runEngine(args []string) error {
	flags := flag.NewFlagSet("peers engine", flag.ExitOnError)
	config := workload.Flags(flags)
	subject := flags.String("subject", "bbolt", "engine to measure")
	if err := flags.Parse(args); err != nil {
		return err
	}
	var subjects []string
	for _, e := range engines {
		if e.subject == *subject {
			list, err := workload.RunEngine(config, e.subject, e.open)
			if err != nil {
				return err
			}
			return workload.Print(os.Stdout, list, config.JSON)
		}
		subjects = append(subjects, e.subject)
	}
	slices.Sort(subjects)
	return fmt.Errorf("-subject %q: there are %s", *subject, strings.Join(subjects, ", "))
}

func runPostgres(args []string) error {
	flags := flag.NewFlagSet("peers postgres", flag.ExitOnError)
	config := workload.Flags(flags)
	if err := flags.Parse(args); err != nil {
		return err
	}
	list, err := workload.RunDatabase(config, "postgres", openPostgres)
	if err != nil {
		return err
	}
	return workload.Print(os.Stdout, list, config.JSON)
}

func runBleve(args []string) error {
	flags := flag.NewFlagSet("peers bleve", flag.ExitOnError)
	config := workload.Flags(flags)
	if err := flags.Parse(args); err != nil {
		return err
	}
	list, err := workload.RunText(config, "bleve", openBleve)
	if err != nil {
		return err
	}
	return workload.Print(os.Stdout, list, config.JSON)
}
