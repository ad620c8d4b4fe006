package workload

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/bench/dataset"
)

// ApplicationServer is a server that was started for the application workloads. Its databases are
// identified by number.
type ApplicationServer interface {
	CreateDatabase(database int) error
	// Connect returns a connection to database 0.
	Connect() (ApplicationConn, error)
	// Encode converts a document to the form that ApplicationConn sends.
	Encode(doc dataset.Document) ([]byte, error)
	// PID returns the ID of the server's main process.
	PID() int
	// Memory is like LocalDatabase.Memory.
	Memory() (bytes int64, ok bool)
	// Stop shuts the server down cleanly, and Start starts it again.
	Stop() error
	Start() error
	Close() error
}

// ApplicationConn is the connection of one client to one database. Writes are durable when their
// method returns. Only Answer decodes documents.
type ApplicationConn interface {
	// Use switches the connection to another database.
	Use(database int)
	// Load stores the documents 0 to count-1, which belong to one collection, in bulk.
	Load(count int, generate func(number int) dataset.Document) error
	// CreateIndexes creates indexes on the orders, and waits until they are built.
	CreateIndexes(indexes []dataset.Index) error
	// IndexShapes is like CreateIndexes, for the indexes that the system needs for the shapes.
	// Indexes that are defined in advance cover all of dataset.Shapes, so that the cost of a write
	// does not depend on the selected workloads.
	IndexShapes(shapes []dataset.Shape) error
	// WaitForIndexes waits until the defined indexes include all completed writes.
	WaitForIndexes() error
	// Query runs a query and discards the response.
	Query(q dataset.Query) error
	// Answer runs a query as Query does, and decodes the response.
	Answer(q dataset.Query) (dataset.Answer, error)
	Get(order int) error
	// Put inserts or replaces an order.
	Put(order int, encoded []byte) error
	// Patch sets the field Employee of an order on the server.
	Patch(order int, employee string) error
	// GetAndPut reads an order, and replaces it unless another client has changed it meanwhile.
	GetAndPut(order int, encoded []byte) (saved bool, err error)
	Close()
}

// An ApplicationStarter starts a server in cgroup, with its data in the new directory dir.
type ApplicationStarter func(dir string, cgroup Cgroup) (ApplicationServer, error)

// ApplicationOptions holds the options of the application workloads.
type ApplicationOptions struct {
	Orders    int           // orders in the database; 0 means the default of each scenario
	Duration  time.Duration // of each measurement; 0 means the default of Config
	Pages     int           // the number of generated shapes
	PageSeed  uint64
	PerfDir   string // directory for CPU profiles of the server; empty means no profiles
	CgroupDir string // an existing cgroup with a memory limit, for the group "beyond"
}

// ApplicationFlags defines the flags of the application workloads. The returned options are filled
// in when the flag set is parsed.
func ApplicationFlags(set *flag.FlagSet) *ApplicationOptions {
	o := &ApplicationOptions{}
	set.IntVar(&o.Orders, "orders", 0, "orders in the application workloads (0: 500,000 for queries, or 2,000 with -short)")
	set.DurationVar(&o.Duration, "time", 0, "duration of each application workload (0: 3s, or 200ms with -short)")
	set.IntVar(&o.Pages, "pages", 200, "generated shapes, for -only pages")
	set.Uint64Var(&o.PageSeed, "page-seed", 1, "seed of the generated shapes")
	set.StringVar(&o.PerfDir, "perf", "", "folder in which perf records the server during each application workload")
	set.StringVar(&o.CgroupDir, "cgroup", "", "folder of a cgroup with a memory limit, for -only beyond")
	return o
}

// Args returns the flags that pass the options on to another process.
func (o *ApplicationOptions) Args() []string {
	return []string{
		fmt.Sprint("-orders=", o.Orders), "-time=" + o.Duration.String(), "-perf=" + o.PerfDir, "-cgroup=" + o.CgroupDir,
		fmt.Sprint("-pages=", o.Pages), fmt.Sprint("-page-seed=", o.PageSeed),
	}
}

const (
	applicationOrdersMin = 100 // gives each concurrent writer orders of its own
	shortOrders          = 2000
	shortDuration        = 200 * time.Millisecond
)

// scenario is a set of application workloads that share a server and its data.
type scenario struct {
	workloads []string
	run       func(*applicationRound) error
	orders    int  // the default of ApplicationOptions.Orders
	optional  bool // runs only if -only selects it, because it is slow
	limited   bool // the server runs in the cgroup
}

func scenarios() []scenario {
	return []scenario{
		{workloads: queryWorkloads(), run: (*applicationRound).measureQueries, orders: 500_000},
		{workloads: []string{MixA, MixF}, run: (*applicationRound).measureMixes, orders: 200_000},
		{workloads: []string{LargePut, LargeGet, LargePatch, LargeResize}, run: (*applicationRound).measureLargeDocuments},
		{workloads: []string{Pages, ExportCSV}, run: (*applicationRound).measurePages, orders: 500_000, optional: true},
		{
			workloads: []string{StorageLoad, StorageSize, StorageDelete},
			run:       (*applicationRound).measureStorage,
			orders:    300_000,
			optional:  true,
		},
		{workloads: []string{SeriesSums, SeriesLast, SeriesAppend}, run: (*applicationRound).measureSeries, optional: true},
		{workloads: transactionWorkloads(), run: (*applicationRound).measureTransactions, optional: true},
		{
			workloads: []string{DatabasesCPU, DatabasesMemory, DatabasesFiles, DatabasesStart},
			run:       (*applicationRound).measureManyDatabases,
			optional:  true,
		},
		{
			workloads: []string{IndexesBuild, IndexesPut1, IndexesPut32, IndexesMemory},
			run:       (*applicationRound).measureManyIndexes,
			orders:    50_000,
			optional:  true,
		},
		{
			workloads: []string{BeyondGet, BeyondBuild, BeyondQuery, BeyondPut},
			run:       (*applicationRound).measureBeyondMemory,
			orders:    1_500_000,
			optional:  true,
			limited:   true,
		},
	}
}

// applicationWorkloads returns the names that -only accepts: the workloads and their groups.
func applicationWorkloads() []string {
	var names []string
	for _, s := range scenarios() {
		for _, name := range s.workloads {
			names = append(names, workloadGroup(name), name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// workloadGroup returns the part of a workload's name before the first slash.
func workloadGroup(name string) string {
	group, _, _ := strings.Cut(name, "/")
	return group
}

// RunApplication measures the workloads of a typical application: filtered and sorted pages,
// updates, large documents, many databases and indexes, and data beyond memory. Config.Only may
// name a whole group of workloads, such as "idle" for all names that start with "idle/". After an
// error, RunApplication also returns the results that it has measured.
//
// Plain gets, puts and bulk loads are measured by RunDatabase, and many subscriptions by
// RunSubscriptions.
func RunApplication(c *Config, o ApplicationOptions, subject string, start ApplicationStarter) ([]Result, error) {
	if o.Orders != 0 && o.Orders < applicationOrdersMin {
		return nil, fmt.Errorf("-orders must be at least %d", applicationOrdersMin)
	}
	if o.Duration < 0 || o.Pages < 0 {
		return nil, errors.New("-time and -pages must not be negative")
	}
	if c.Short {
		o.Orders = cmp.Or(o.Orders, shortOrders)
		o.Duration = cmp.Or(o.Duration, shortDuration)
	}
	c.durationOverride = o.Duration
	dir, err := c.prepare(applicationWorkloads())
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	data, err := filepath.Abs(filepath.Join(dir, "data"))
	if err != nil {
		return nil, err
	}

	collected := results{subject: subject}
	for n := range c.Rounds {
		for _, s := range scenarios() {
			r := &applicationRound{config: c, options: o, results: &collected, dir: data}
			if !r.wants(s.workloads...) || s.optional && len(c.Only) == 0 {
				continue
			}
			if err := r.run(s, start); err != nil {
				return collected.list, fmt.Errorf("%s, round %d: %w", subject, n+1, err)
			}
		}
	}
	return collected.list, nil
}

// applicationRound is one pass over the workloads of one scenario.
type applicationRound struct {
	config  *Config
	options ApplicationOptions
	results *results
	dir     string

	server ApplicationServer
	orders int // the number of orders to load
	model  *dataset.Model
}

// run runs a scenario on a new server, which has the empty database 0.
func (r *applicationRound) run(s scenario, start ApplicationStarter) (err error) {
	var cgroup Cgroup
	if s.limited {
		if cgroup, err = loadCgroup(r.options.CgroupDir); err != nil {
			return err
		}
	}
	if r.server, err = start(r.dir, cgroup); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.server.Close(), os.RemoveAll(r.dir)) }()
	if err := r.server.CreateDatabase(0); err != nil {
		return err
	}
	r.orders = cmp.Or(r.options.Orders, s.orders)
	r.model = dataset.NewModel(r.orders)
	return s.run(r)
}

// wants reports whether any of the workloads is selected, by its name or by its group.
func (r *applicationRound) wants(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return r.config.wants(name, workloadGroup(name)) })
}

// withConn calls fn with a new connection to a database.
func (r *applicationRound) withConn(database int, fn func(ApplicationConn) error) error {
	c, err := r.server.Connect()
	if err != nil {
		return err
	}
	defer c.Close()
	c.Use(database)
	return fn(c)
}

func (r *applicationRound) load(database, count int, generate func(int) dataset.Document) error {
	return r.withConn(database, func(c ApplicationConn) error { return c.Load(count, generate) })
}

// measureBuild records how long build takes. It runs even if the workload is not selected, because
// other workloads need the indexes.
func (r *applicationRound) measureBuild(name string, build func(ApplicationConn) error) error {
	return r.profile(name, func() error {
		began := time.Now()
		if err := r.withConn(0, build); err != nil {
			return err
		}
		r.results.add(name, "ms", milliseconds(time.Since(began)))
		return nil
	})
}

// applicationClient is one of the concurrent clients of database 0.
type applicationClient struct {
	ApplicationConn
	server ApplicationServer
	rng    *rand.Rand
}

func (c applicationClient) putOrder(o dataset.Order) error {
	encoded, err := c.server.Encode(o.Document())
	if err != nil {
		return err
	}
	return c.Put(o.Number, encoded)
}

// connect returns count clients, whose random numbers depend on the name of the workload. The
// caller must call closeClients.
func (r *applicationRound) connect(name string, count int) ([]applicationClient, error) {
	nameSeed := uint64(seed)
	for _, char := range name {
		nameSeed = mix(nameSeed + uint64(char))
	}
	var clients []applicationClient
	for g := range count {
		c, err := r.server.Connect()
		if err != nil {
			closeClients(clients)
			return nil, err
		}
		clients = append(clients, applicationClient{c, r.server, rand.New(rand.NewPCG(nameSeed, uint64(g)))})
	}
	return clients, nil
}

func closeClients(clients []applicationClient) {
	for _, c := range clients {
		c.Close()
	}
}

// stepStats describes one run of runSteps.
type stepStats struct {
	began     time.Time // the start of the warm-up
	rate      float64   // steps per second after the warm-up
	latencies latencies
}

// runSteps calls step in a closed loop for each of count clients.
func (r *applicationRound) runSteps(name string, count int, step func(applicationClient) error) (stats stepStats, err error) {
	clients, err := r.connect(name, count)
	if err != nil {
		return stats, err
	}
	defer closeClients(clients)
	newStep := func(g int) (func() error, int) {
		return func() error { return step(clients[g]) }, 1
	}
	stats.began = time.Now()
	stats.rate, err = measure(r.config, count, newStep, &stats.latencies)
	return stats, err
}

// measureRate records the rate of runSteps, if the workload is selected.
func (r *applicationRound) measureRate(name string, clients int, step func(applicationClient) error) error {
	if !r.wants(name) {
		return nil
	}
	return r.profile(name, func() error {
		stats, err := r.runSteps(name, clients, step)
		if err == nil {
			r.results.add(name, "1/s", stats.rate)
		}
		return err
	})
}

// profile calls run, and adds the workload's name to its error. With the option PerfDir, it records
// the server meanwhile, in a file such as rookery-idle-prefix.data.
func (r *applicationRound) profile(name string, run func() error) error {
	var err error
	if r.options.PerfDir == "" {
		err = run()
	} else {
		file := r.results.subject + "-" + strings.ReplaceAll(name, "/", "-") + ".data"
		err = recordProfile(r.server.PID(), filepath.Join(r.options.PerfDir, file), run)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}
