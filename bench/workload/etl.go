package workload

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Names of the ETL workloads. Rates are in orders per second, measured from the creation of the
// task until the destination has all orders.
const (
	ETLBulk        = "bulk"         // baseline for to/rookery: rate of the bulk insert into the source
	ETLRookery     = "to/rookery"   // ETL to a database on another Rookery server, without a script
	ETLP99Baseline = "p99/without"  // p99 latency in microseconds at 1,000 puts per second, without a task
	ETLP99Running  = "p99/running"  // the same, while a task with a script sends each put
	ETLP99CatchUp  = "p99/catch-up" // the same, while the task sends all existing orders
	ETLP99Outage   = "p99/absent"   // the same, while the task's destination is down
	// ETLControl is a prefix for the names of the three latencies with a task. The prefixed result
	// is the latency in the same phase of a control run, which has no task; see RunETL.
	ETLControl = "control/"
	// baseline for ETL to PostgreSQL: one COPY of pregenerated rows for all orders
	ETLCopy     = "copy"
	ETLPostgres = "to/postgres" // ETL to PostgreSQL, without a script
	// ETLPostgresJS is ETL to PostgreSQL with etlScript.
	ETLPostgresJS      = "to/postgres/script"
	ETLPostgresReplace = "to/postgres/replace" // like to/postgres, but the rows already exist
)

// RookeryETLWorkloads returns the workloads that RunETL measures.
func RookeryETLWorkloads() []string {
	return []string{
		ETLBulk, ETLRookery, ETLP99Baseline, ETLP99Running, ETLP99CatchUp, ETLP99Outage, ETLControl + ETLP99Running,
		ETLControl + ETLP99CatchUp, ETLControl + ETLP99Outage,
	}
}

// PostgresETLWorkloads returns the workloads that RunETLToWarehouse measures.
func PostgresETLWorkloads() []string {
	return []string{ETLCopy, ETLPostgres, ETLPostgresJS, ETLPostgresReplace}
}

func etlWorkloads() []string { return slices.Concat(RookeryETLWorkloads(), PostgresETLWorkloads()) }

// etlScript copies every field of an order. The call to trim keeps it from being a plain
// projection, which would not need the script engine.
const etlScript = `loadToOrders({No: this.No, Company: this.Company.trim(), Employee: this.Employee, OrderedAt: this.OrderedAt, Freight: this.Freight, Lines: this.Lines, Note: this.Note})`

// RunETL measures ETL from s.Bin to a second server.
func RunETL(c *Config, subject string, s Server) ([]Result, error) {
	list, err := runETLRounds(c, subject, s, RookeryETLWorkloads(), (*etlRound).measureRookeryETL)
	if err != nil || !c.wants(ETLControl+ETLP99Running, ETLControl+ETLP99CatchUp, ETLControl+ETLP99Outage) {
		return list, err
	}
	// Repeat the run without a task, as a control. The source's own flushes and syncs change the
	// latency from phase to phase by more than a task does. Each phase must therefore be compared
	// with the same phase of the control, rather than with the first phase.
	control, err := runETLRounds(c, subject, s, RookeryETLWorkloads(), func(r *etlRound) error {
		r.isControl = true
		return r.measureRookeryETL()
	})
	return append(list, slices.DeleteFunc(control, func(r Result) bool { return !strings.HasPrefix(r.Name, ETLControl) })...), err
}

// etlRound is one pass over the ETL workloads on one source database.
type etlRound struct {
	config    *Config
	results   *results
	server    Server
	dir       string
	count     uint64 // number of orders
	source    *localHTTPDatabase
	loadTime  time.Duration // duration of the bulk insert
	taskCount int

	isControl bool // measure the clients without a task
}

// runETLRounds runs the rounds of an ETL benchmark. In each round, it starts a source server, loads
// the orders into it, and calls measureRound. c.Only may name only the known workloads.
func runETLRounds(c *Config, subject string, s Server, known []string, measureRound func(*etlRound) error) ([]Result, error) {
	if s.Bin == "" {
		return nil, errors.New("-bin must name the program to start")
	}
	dir, err := c.prepare(known)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if dir, err = filepath.Abs(dir); err != nil { // servers have a different working directory
		return nil, err
	}
	s.Args = append(slices.Clone(s.Args), "--Outgoing.AllowLoopback=true")
	collected := results{subject: subject}
	for n := range c.Rounds {
		r := &etlRound{config: c, results: &collected, server: s, dir: filepath.Join(dir, fmt.Sprint(n)), count: c.bulkCount() / 10}
		if r.source, err = startHTTPDatabase(s, r.dir+"-source", distinctOrder); err != nil {
			return nil, err
		}
		if err = r.loadSource(); err == nil {
			err = measureRound(r)
		}
		if err := errors.Join(err, r.source.Close(), os.RemoveAll(r.source.dir), os.RemoveAll(r.dir)); err != nil {
			return nil, fmt.Errorf("%s, round %d: %w", subject, n+1, err)
		}
	}
	return collected.list, nil
}

// loadSource loads the orders into the source database. It generates them first, so that generating
// them is not timed as part of the bulk insert.
func (r *etlRound) loadSource() error {
	texts := make([]byte, 0, r.count*orderBytes)
	for order := range r.count {
		texts = distinctOrder(texts, order+1)
	}
	r.source.orders = func(dst []byte, order uint64) []byte {
		return append(dst, texts[(order-1)*orderBytes:][:orderBytes]...)
	}
	conn, err := r.source.Connect()
	if err != nil {
		return err
	}
	defer conn.Close()
	began := time.Now()
	err = conn.Load(1, r.count)
	r.loadTime = time.Since(began)
	<-time.After(r.config.duration()) // let the source flush the loaded orders before any ETL is measured
	return err
}

// measureRate times work, which processes all orders, and records its rate under name. It first
// syncs the disks, so that earlier writes are not measured.
func (r *etlRound) measureRate(name string, work func() error) error {
	syncDisks()
	began := time.Now()
	if err := work(); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	r.results.add(name, "1/s", float64(r.count)/time.Since(began).Seconds())
	return nil
}

// createTask creates a connection string with the JSON properties in connection, and an ETL task
// that uses it. kind is the protocol's name for the type of destination: "Raven" for another
// Rookery database, or "Sql". extraProperties is appended to the task's JSON properties, and starts
// with a comma unless it is empty. createTask returns a function that deletes the task.
func (r *etlRound) createTask(kind, connection, script, extraProperties string) (deleteTask func() error, _ error) {
	r.taskCount++
	name := fmt.Sprint("task-", r.taskCount)
	if err := r.source.doJSON("PUT", "/admin/connection-strings",
		fmt.Sprintf(`{"Name":%q,"Type":%q,%s}`, name, kind, connection), &struct{}{}); err != nil {
		return nil, err
	}
	var task struct {
		ID int64 `json:"TaskId"`
	}
	err := r.source.doJSON("PUT", "/admin/etl",
		fmt.Sprintf(`{"Name":%q,"EtlType":%q,"ConnectionStringName":%[1]q,"Transforms":[{"Name":"orders","Collections":["Orders"],"Script":%[3]q}]%s}`,
			name, kind, script, extraProperties), &task)
	return func() error {
		return r.source.doOnNewConn("DELETE", fmt.Sprintf("%s/admin/tasks?id=%d&type=%sEtl", r.source.base, task.ID, kind), nil)
	}, err
}

// startTaskAndWait creates an ETL task to another Rookery database, and waits until that database
// has all orders. It returns a function that deletes the task.
func (r *etlRound) startTaskAndWait(destination *httpDatabase, script string) (deleteTask func() error, _ error) {
	deleteTask, err := r.createTask("Raven", fmt.Sprintf(`"Database":%q,"TopologyDiscoveryUrls":["http://%s"]`, destination.name, destination.host), script, "")
	if err != nil {
		return nil, err
	}
	return deleteTask, r.waitUntil("the destination has all orders", func() bool {
		var stats struct{ Collections struct{ Orders uint64 } }
		return destination.doJSON("GET", "/collections/stats", "", &stats) == nil && stats.Collections.Orders == r.count
	})
}

// waitUntil is like WaitUntil, but adds the status of the ETL tasks to its error.
func (r *etlRound) waitUntil(description string, cond func() bool) error {
	err := WaitUntil(description, cond)
	var stats struct {
		Results []struct {
			Transforms []struct{ Status, Reason string }
		}
	}
	if err != nil && r.source.doJSON("GET", "/etl/stats", "", &stats) == nil {
		return fmt.Errorf("%w: %v", err, stats.Results)
	}
	return err
}

// measureRookeryETL starts a second server as the destination. It measures the rate of ETL to that
// server, and then the effect of a task on the clients of the source.
func (r *etlRound) measureRookeryETL() error {
	r.results.add(ETLBulk, "1/s", float64(r.count)/r.loadTime.Seconds())
	destination, err := startHTTPDatabase(r.server, r.dir, nil)
	if err != nil {
		return err
	}
	defer destination.process.stop()
	if r.config.wants(ETLRookery) {
		var deleteTask func() error
		err := r.measureRate(ETLRookery, func() (err error) {
			deleteTask, err = r.startTaskAndWait(destination.httpDatabase, "")
			return err
		})
		if err != nil {
			return err
		}
		if err := errors.Join(deleteTask(), destination.httpDatabase.Close()); err != nil {
			return err
		}
	}
	if !r.config.wantsOtherThan(ETLBulk, ETLRookery) {
		return nil
	}
	return r.measureClientLatency(destination.process)
}

// measureClientLatency measures the latency of puts in four phases: without a task, while a task
// catches up, while it is up to date, and while its destination is down.
func (r *etlRound) measureClientLatency(destination *process) error {
	destinationDB, err := createHTTPDatabase(destination.url, nil)
	if err != nil {
		return err
	}
	clients, duration := &steadyClients{orderCount: r.count, onlyPuts: true}, r.config.duration()
	phaseDuration := duration
	if !r.config.Short {
		// The data file is synced every 30 seconds. Make each phase that long, because a phase
		// without a sync would look better than the others.
		phaseDuration *= 10
	}
	for range steadyConns {
		conn, err := r.source.Connect()
		if err != nil {
			return err
		}
		defer conn.Close()
		clients.conns = append(clients.conns, conn)
	}
	syncDisks()
	var baseline, catchUp, running, outage latencies
	var deleteTask func() error
	runCatchUp := func() (err error) {
		deleteTask, err = r.startTaskAndWait(destinationDB, etlScript)
		return err
	}
	prefix := ""
	if r.isControl {
		prefix, deleteTask = ETLControl, func() error { return nil }
		runCatchUp = func() error { <-time.After(duration * 5 / 3); return nil } // about as long as a catch-up
	}
	for _, action := range []func() error{
		func() error { return clients.generateLoad(duration/2, &latencies{}) },
		func() error { return clients.generateLoad(phaseDuration, &baseline) },
		func() error { return clients.runDuring(runCatchUp, &catchUp) },
		func() error { syncDisks(); return clients.generateLoad(duration/2, &latencies{}) },
		func() error { return clients.generateLoad(phaseDuration, &running) },
		func() error { destination.kill(); syncDisks(); return clients.generateLoad(phaseDuration, &outage) },
		func() error { return deleteTask() },
	} {
		if err := action(); err != nil {
			return fmt.Errorf("client load during an ETL task: %w", err)
		}
	}
	r.results.add(ETLP99Baseline, "µs", float64(baseline.percentile(99).Microseconds()))
	r.results.add(prefix+ETLP99Running, "µs", float64(running.percentile(99).Microseconds()))
	r.results.add(prefix+ETLP99CatchUp, "µs", float64(catchUp.percentile(99).Microseconds()))
	r.results.add(prefix+ETLP99Outage, "µs", float64(outage.percentile(99).Microseconds()))
	return nil
}
