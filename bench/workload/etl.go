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

// Names of the workloads of ETL. Rates are orders per second, from the definition of a task until the destination has all of them.
const (
	ETLBulk        = "bulk"         // a bulk insert into the source
	ETLRookery     = "to/rookery"   // to a database of another server, without a script
	ETLP99Alone    = "p99/without"  // microseconds, of 1,000 puts per second
	ETLP99Running  = "p99/running"  // the same while a task with a script sends each of them
	ETLP99CatchUp  = "p99/catch-up" // while it sends all orders
	ETLP99Absent   = "p99/absent"   // while its destination is down
	ETLControl     = "control/"     // before one of the last three: the same period on a server without a task
	ETLCopy        = "copy"         // the rows of all orders, made ahead, by one COPY
	ETLPostgres    = "to/postgres"  // without a script
	ETLPostgresJS  = "to/postgres/script"
	ETLPostgresOld = "to/postgres/replace" // without a script, and all rows exist
)

// ETLToRookery returns the workloads that RunETL measures.
func ETLToRookery() []string {
	return []string{ETLBulk, ETLRookery, ETLP99Alone, ETLP99Running, ETLP99CatchUp, ETLP99Absent, ETLControl + ETLP99Running, ETLControl + ETLP99CatchUp, ETLControl + ETLP99Absent}
}

// ETLToPostgres returns those of RunETLToWarehouse.
func ETLToPostgres() []string { return []string{ETLCopy, ETLPostgres, ETLPostgresJS, ETLPostgresOld} }

func etlWorkloads() []string { return slices.Concat(ETLToRookery(), ETLToPostgres()) }

// etlScript names each member of an order. The call keeps it from being a mere choice of members, which needs no engine.
const etlScript = `loadToOrders({No: this.No, Company: this.Company.trim(), Employee: this.Employee, OrderedAt: this.OrderedAt, Freight: this.Freight, Lines: this.Lines, Note: this.Note})`

// RunETL measures ETL from s.Bin to a second server.
func RunETL(c *Config, subject string, s Server) ([]Result, error) {
	list, err := runETL(c, subject, s, ETLToRookery(), (*etlRound).toRookery)
	if err != nil || !c.wants(ETLControl+ETLP99Running, ETLControl+ETLP99CatchUp, ETLControl+ETLP99Absent) {
		return list, err
	}
	// The source's own flushes and syncs differ from period to period, by more than a task costs.
	control, err := runETL(c, subject, s, ETLToRookery(), func(r *etlRound) error {
		r.isControl = true
		return r.toRookery()
	})
	return append(list, slices.DeleteFunc(control, func(r Result) bool { return !strings.HasPrefix(r.Name, ETLControl) })...), err
}

type etlRound struct {
	config  *Config
	results *results
	server  Server
	dir     string
	count   uint64 // of orders
	source  *localHTTPDatabase
	loaded  time.Duration // how long the bulk insert took
	tasks   int

	isControl bool // the clients get no task beside them
}

func runETL(c *Config, subject string, s Server, known []string, measure func(*etlRound) error) ([]Result, error) {
	if s.Bin == "" {
		return nil, errors.New("give -bin of the program to start")
	}
	dir, err := c.begin(known)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if dir, err = filepath.Abs(dir); err != nil { // servers have another working directory
		return nil, err
	}
	s.Args = append(slices.Clone(s.Args), "--Outgoing.AllowLoopback=true")
	all := results{subject: subject}
	for n := range c.Rounds {
		r := &etlRound{config: c, results: &all, server: s, dir: filepath.Join(dir, fmt.Sprint(n)), count: c.bulkCount() / 10}
		if r.source, err = startHTTPDatabase(s, r.dir+"-source", distinctOrder); err != nil {
			return nil, err
		}
		if err = r.fill(); err == nil {
			err = measure(r)
		}
		if err := errors.Join(err, r.source.Close(), os.RemoveAll(r.source.dir), os.RemoveAll(r.dir)); err != nil {
			return nil, fmt.Errorf("%s, round %d: %w", subject, n+1, err)
		}
	}
	return all.list, nil
}

// fill makes the orders ahead, or making them would be a part of the bulk insert.
func (r *etlRound) fill() error {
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
	r.loaded = time.Since(began)
	<-time.After(r.config.span()) // the load reaches the data file, and the database counts as idle
	return err
}

func (r *etlRound) rate(name string, work func() error) error {
	syncDisks()
	began := time.Now()
	if err := work(); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	r.results.add(name, "1/s", float64(r.count)/time.Since(began).Seconds())
	return nil
}

// define puts a connection string with these members, and a task that uses it. It returns what deletes the task.
func (r *etlRound) define(kind, connection, script, more string) (remove func() error, _ error) {
	r.tasks++
	name := fmt.Sprint("task-", r.tasks)
	if err := r.source.json("PUT", "/admin/connection-strings", fmt.Sprintf(`{"Name":%q,"Type":%q,%s}`, name, kind, connection), &struct{}{}); err != nil {
		return nil, err
	}
	var task struct {
		ID int64 `json:"TaskId"`
	}
	err := r.source.json("PUT", "/admin/etl", fmt.Sprintf(`{"Name":%q,"EtlType":%q,"ConnectionStringName":%[1]q,"Transforms":[{"Name":"orders","Collections":["Orders"],"Script":%[3]q}]%s}`,
		name, kind, script, more), &task)
	return func() error {
		return r.source.admin("DELETE", fmt.Sprintf("%s/admin/tasks?id=%d&type=%sEtl", r.source.base, task.ID, kind), nil)
	}, err
}

// sendTo defines a task to a database, and returns when that has all orders.
func (r *etlRound) sendTo(to *httpDatabase, script string) (remove func() error, _ error) {
	remove, err := r.define("Raven", fmt.Sprintf(`"Database":%q,"TopologyDiscoveryUrls":["http://%s"]`, to.name, to.host), script, "")
	if err != nil {
		return nil, err
	}
	return remove, r.until("the destination has all orders", func() bool {
		var stats struct{ Collections struct{ Orders uint64 } }
		return to.json("GET", "/collections/stats", "", &stats) == nil && stats.Collections.Orders == r.count
	})
}

// until adds to its error what the tasks say.
func (r *etlRound) until(what string, is func() bool) error {
	err := Until(what, is)
	var stats struct {
		Results []struct {
			Transforms []struct{ Status, Reason string }
		}
	}
	if err != nil && r.source.json("GET", "/etl/stats", "", &stats) == nil {
		return fmt.Errorf("%w: %v", err, stats.Results)
	}
	return err
}

func (r *etlRound) toRookery() error {
	r.results.add(ETLBulk, "1/s", float64(r.count)/r.loaded.Seconds())
	to, err := startHTTPDatabase(r.server, r.dir, nil)
	if err != nil {
		return err
	}
	defer to.process.stop()
	if r.config.wants(ETLRookery) {
		var remove func() error
		err := r.rate(ETLRookery, func() (err error) {
			remove, err = r.sendTo(to.httpDatabase, "")
			return err
		})
		if err != nil {
			return err
		}
		if err := errors.Join(remove(), to.httpDatabase.Close()); err != nil {
			return err
		}
	}
	if !r.config.wantsOtherThan(ETLBulk, ETLRookery) {
		return nil
	}
	return r.beside(to.process)
}

// beside measures puts alone, during a catch-up, beside a task that is up to date, and with its destination gone.
func (r *etlRound) beside(destination *process) error {
	to, err := newHTTPDatabase(destination.url, nil)
	if err != nil {
		return err
	}
	clients, span := &steadyClients{count: r.count, onlyPuts: true}, r.config.span()
	period := span
	if !r.config.Short {
		period *= 10 // the data file is synced every 30 seconds, and a period without that would look better than the others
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
	var without, catchUp, running, absent latencies
	var remove func() error
	send := func() (err error) {
		remove, err = r.sendTo(to, etlScript)
		return err
	}
	prefix := ""
	if r.isControl {
		prefix, remove = ETLControl, func() error { return nil }
		send = func() error { <-time.After(span * 5 / 3); return nil } // about as long as a catch-up
	}
	for _, step := range []func() error{
		func() error { return clients.serve(span/2, &latencies{}) },
		func() error { return clients.serve(period, &without) },
		func() error { return clients.during(send, &catchUp) },
		func() error { syncDisks(); return clients.serve(span/2, &latencies{}) },
		func() error { return clients.serve(period, &running) },
		func() error { destination.kill(); syncDisks(); return clients.serve(period, &absent) },
		func() error { return remove() },
	} {
		if err := step(); err != nil {
			return fmt.Errorf("clients beside a task: %w", err)
		}
	}
	r.results.add(ETLP99Alone, "µs", float64(without.percentile(99).Microseconds()))
	r.results.add(prefix+ETLP99Running, "µs", float64(running.percentile(99).Microseconds()))
	r.results.add(prefix+ETLP99CatchUp, "µs", float64(catchUp.percentile(99).Microseconds()))
	r.results.add(prefix+ETLP99Absent, "µs", float64(absent.percentile(99).Microseconds()))
	return nil
}
