// Command rookery-bench measures the storage engine, or a server over HTTP, with fixed and seeded
// workloads.
//
//	rookery-bench engine [-encrypted] [-nomapping] [-short] [-json] [-dir DIR] [-only names] [-rounds N]
//	rookery-bench http   [same flags] (-url http://host:port | -bin path/to/rookery)
//	rookery-bench application [same flags] [-orders N] [-time 3s] [-auto] [-skip-statistics] [-perf DIR] [-cgroup DIR]
//	rookery-bench text   [same flags]
//	rookery-bench tls    [same flags]
//	rookery-bench overload [same flags]
//	rookery-bench echo   [same flags] (-url tcp://host:port | -bin path/to/rookery-net)
//	rookery-bench cluster [same flags]
//	rookery-bench catch-up [same flags]
//	rookery-bench subscriptions [same flags]
//	rookery-bench backups [same flags]
//	rookery-bench etl    [same flags]
//	rookery-bench growth [same flags] [-from 100000] [-to 10000000]
//	rookery-bench regress [same flags] -bin path/to/rookery -base path/to/another [-time 5m] [-interleaved]
//
// The subcommand growth repeats the same requests on a growing database. For each kind of request,
// it reports what share of the throughput at the first size remains at the last size.
//
// The workloads are defined in package bench/workload. The command bench/peers runs them on other
// engines and servers, and "make bench-peers" measures Rookery and those peers in turn. Results go
// to standard output, and everything else to standard error.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/rookerydb/rookery/bench/workload"
)

const usage = `usage: rookery-bench engine [flags]   measure the storage engine in this process
       rookery-bench http [flags]     measure a server over HTTP
       rookery-bench application [flags] measure sorted pages, updates, and many databases and indexes
       rookery-bench text [flags]     measure the full-text search of a server
       rookery-bench overload [flags] offer a server five times its peak load, and fail if it misses a goal
       rookery-bench cluster [flags]  measure three nodes: writes, replication and failover
       rookery-bench catch-up [flags] measure what filling a new replica costs the clients of its mentor
       rookery-bench subscriptions [flags] measure latency and throughput of workers
       rookery-bench backups [flags]  measure backups and restores, and what they cost clients
       rookery-bench etl [flags]      measure ETL to a second server, and what it costs clients
       rookery-bench tls [flags]      measure a secured server with TLS and without
       rookery-bench echo [flags]     measure round trips to rookery-net echo, the network baseline
       rookery-bench growth [flags]   measure a server whose database grows, to ten million documents
       rookery-bench regress [flags]  compare two builds in turn, and fail if the new one is slower

Add -h after the command to see its flags.
`

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "rookery-bench:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) == 0 {
		fmt.Fprint(os.Stderr, usage)
		os.Exit(2)
	}
	switch args[0] {
	case "engine":
		return runEngine(args[1:])
	case "http":
		return runServerWorkload("http", workload.RunHTTP, args[1:])
	case "application":
		return runApplication(args[1:])
	case "text":
		return runServerWorkload("text", workload.RunHTTPText, args[1:])
	case "overload":
		return runServerWorkload("overload", workload.RunOverload, args[1:])
	case "cluster":
		return runServerWorkload("cluster", workload.RunHTTPCluster, args[1:])
	case "catch-up":
		return runServerWorkload("catch-up", workload.RunCatchUp, args[1:])
	case "subscriptions":
		return runServerWorkload("subscriptions", workload.RunSubscriptions, args[1:])
	case "backups":
		return runServerWorkload("backups", workload.RunServerBackups, args[1:])
	case "etl":
		return runServerWorkload("etl", workload.RunETL, args[1:])
	case "echo":
		return runServerWorkload("echo", workload.RunEcho, args[1:])
	case "tls":
		return runServerWorkload("tls", workload.RunTLS, args[1:])
	case "growth":
		return runGrowth(args[1:])
	case "regress":
		return runRegress(args[1:])
	}
	return fmt.Errorf("unknown benchmark %q; the benchmarks are engine, http, application, text, overload, cluster, catch-up, subscriptions, backups, etl, echo, tls, growth and regress",
		args[0])
}

func runEngine(args []string) error {
	flags := flag.NewFlagSet("rookery-bench engine", flag.ExitOnError)
	config := workload.Flags(flags)
	profile := flags.String("cpuprofile", "", "write a CPU profile for go tool pprof to this file")
	var kind engineKind
	flags.BoolVar(&kind.encrypted, "encrypted", false, "measure an encrypted environment")
	flags.BoolVar(&kind.unmapped, "nomapping", false, "measure an environment that reads pages into memory, as 32-bit programs do")
	if err := flags.Parse(args); err != nil {
		return err
	}
	stop, err := startProfile(*profile)
	if err != nil {
		return err
	}
	results, err := workload.RunEngine(config, kind.subject(), kind.open)
	if err := errors.Join(err, stop()); err != nil {
		return err
	}
	return workload.Print(os.Stdout, results, config.JSON)
}

// runServerWorkload runs the named subcommand, which measures a server by calling measure. The
// string that measure receives is the server's name in the results.
func runServerWorkload(name string, measure func(*workload.Config, string, workload.Server) ([]workload.Result, error), args []string) error {
	flags := flag.NewFlagSet("rookery-bench "+name, flag.ExitOnError)
	config, server, subject := workload.Flags(flags), &workload.Server{}, ""
	defineServerFlags(flags, server, &subject)
	if name == "http" {
		flags.BoolVar(&server.Secured, "secured", false, "start -bin with TLS and client certificates")
		flags.BoolVar(&server.Followers, "followers", false, "start -bin with two more nodes that replicate the database")
	}
	if err := flags.Parse(args); err != nil {
		return err
	}
	results, err := measure(config, subject, *server)
	if err != nil && len(results) == 0 {
		return err
	}
	return errors.Join(err, workload.Print(os.Stdout, results, config.JSON))
}

func runApplication(args []string) error {
	flags := flag.NewFlagSet("rookery-bench application", flag.ExitOnError)
	config := workload.Flags(flags)
	options := workload.ApplicationFlags(flags)
	var app workload.HTTPApplication
	var subject string
	defineServerFlags(flags, &app.Server, &subject)
	flags.BoolVar(&app.AutoIndexes, "auto", false, "query with auto-indexes instead of one static index")
	flags.BoolVar(&app.SkipStatistics, "skip-statistics", false, "do not request the total number of results of a page")
	if err := flags.Parse(args); err != nil {
		return err
	}
	results, err := workload.RunApplication(config, *options, subject, app.Start)
	if err != nil && len(results) == 0 {
		return err
	}
	return errors.Join(err, workload.Print(os.Stdout, results, config.JSON))
}

func runGrowth(args []string) error {
	flags := flag.NewFlagSet("rookery-bench growth", flag.ExitOnError)
	config, server, subject := workload.Flags(flags), &workload.Server{}, ""
	defineServerFlags(flags, server, &subject)
	var growth workload.Growth
	flags.Uint64Var(&growth.From, "from", 100_000, "documents at the first measurement; each takes about 1.3 KB of memory and disk")
	flags.Uint64Var(&growth.To, "to", 10_000_000, "documents at the last measurement; each step multiplies the number by ten")
	if err := flags.Parse(args); err != nil {
		return err
	}
	results, err := workload.RunHTTPGrowth(config, subject, *server, growth)
	if err != nil {
		return err
	}
	return workload.Print(os.Stdout, results, config.JSON)
}

// runRegress compares two builds of the server. workload.PrintChanges returns an error if the new
// one is slower, so runRegress calls it even with -json, and discards its table.
func runRegress(args []string) error {
	flags := flag.NewFlagSet("rookery-bench regress", flag.ExitOnError)
	config := workload.Flags(flags)
	bin := flags.String("bin", "", "the server binary to measure")
	base := flags.String("base", "", "the server binary to compare it with")
	duration := flags.Duration("time", 5*time.Minute, "how long to measure; longer shows smaller changes")
	binArgs := flags.String("args", "", "additional arguments for -bin, separated by spaces")
	interleaved := flags.Bool("interleaved", false, "alternate short bursts of gets, queries and puts; shows smaller changes")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if *bin == "" || *base == "" {
		return errors.New("-bin and -base must name the two programs to compare")
	}
	workload.PrintMachine(os.Stderr, config.Dir)
	compare := workload.RunRegress
	if *interleaved {
		compare = workload.RunInterleaved
	}
	candidate := workload.Server{Bin: *bin, Args: strings.Fields(*binArgs)}
	changes, err := compare(config, candidate, workload.Server{Bin: *base}, *duration)
	if err != nil {
		return err
	}
	if config.JSON {
		return errors.Join(json.NewEncoder(os.Stdout).Encode(changes), workload.PrintChanges(io.Discard, changes))
	}
	return workload.PrintChanges(os.Stdout, changes)
}

// defineServerFlags defines the flags that select the server to measure. subject receives the
// server's name in the results.
func defineServerFlags(flags *flag.FlagSet, server *workload.Server, subject *string) {
	flags.StringVar(&server.URL, "url", "", "address of a running server")
	flags.StringVar(&server.Bin, "bin", "", "server program to start for each round, with its data below -dir")
	flags.StringVar(&server.CPUs, "cpus", "", "processors for -bin, such as 0 or 0-3; needs taskset")
	flags.Func("args", "additional server arguments, separated by spaces", func(text string) error {
		server.Args = strings.Fields(text)
		return nil
	})
	flags.StringVar(subject, "subject", "rookery", "name of the server in the results")
}
