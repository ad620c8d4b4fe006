package workload

import (
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/query/index/vector/vectortest"
)

// VectorServer is a server that was started for the vector workloads.
type VectorServer interface {
	Load(rows []VectorRow) error
	// CreateIndex and Update return when queries see their effect.
	CreateIndex() error
	Update(rows []VectorRow) error
	IndexBytes() (int64, error)
	// Connect returns a connection whose searches use the given multiple of the default effort.
	Connect(effort float64, filter VectorFilter) (VectorConn, error)
	// Encode converts a query to the form that VectorConn sends.
	Encode(query []float32) []byte
	PID() int
	Close() error
}

// VectorConn is a connection to a VectorServer.
type VectorConn interface {
	// Search finds VectorResults neighbors. It appends their numbers to found, unless that is nil.
	Search(query []byte, found *[]int) error
	Close()
}

// VectorSubject is a system that RunVectors measures.
type VectorSubject struct {
	Name  string
	Start func(dir string, cgroup Cgroup) (VectorServer, error)
}

// VectorOptions selects the data and the environment of the vector workloads.
type VectorOptions struct {
	data, cgroup, perf  string
	count, replacements int
}

// VectorFlags defines the flags of the vector workloads.
func VectorFlags(set *flag.FlagSet) *VectorOptions {
	o := &VectorOptions{}
	set.StringVar(&o.data, "data", "clustered", "clustered, unclustered, fashion, or a .fvecs file")
	set.IntVar(&o.count, "vectors", 100_000, "maximum number of vectors")
	set.IntVar(&o.replacements, "replacements", 3, "how often the workload replace replaces all vectors")
	set.StringVar(&o.cgroup, "cgroup", "", "folder of a cgroup that limits the memory of the servers")
	set.StringVar(&o.perf, "perf", "", "folder for CPU profiles of the workloads")
	return o
}

const vectorClients = 4

// vectorRun holds the state of the workloads on one subject.
type vectorRun struct {
	results
	config  *Config
	options *VectorOptions
	server  VectorServer
	data    vectorData
	filters []namedFilter
	truth   map[VectorFilter][]vectortest.Neighbors
}

type namedFilter struct {
	name string
	VectorFilter
}

// RunVectors runs each workload on all subjects in turn. The workload replace runs only on the first.
func RunVectors(c *Config, o *VectorOptions, subjects []VectorSubject) (list []Result, err error) {
	dir, err := c.prepare([]string{"build", "default", "sweep", "filter", "update", "replace"})
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	var cgroup Cgroup
	if o.cgroup != "" {
		if cgroup, err = loadCgroup(o.cgroup); err != nil {
			return nil, err
		}
	}
	shared := vectorRun{config: c, options: o}
	if err := shared.prepareData(); err != nil {
		return nil, err
	}
	runs := slices.Repeat([]vectorRun{shared}, len(subjects))
	for i, subject := range subjects {
		runs[i].subject = subject.Name
		if runs[i].server, err = subject.Start(filepath.Join(dir, subject.Name), cgroup); err != nil {
			return nil, err
		}
		defer runs[i].server.Close()
	}
	step := func(name string, runs []vectorRun, run func(*vectorRun) error) {
		for i := 0; i < len(runs) && err == nil && (name == "build" || c.wants(name)); i++ {
			fmt.Fprintln(os.Stderr, time.Now().Format(time.TimeOnly), runs[i].subject, name)
			syncDisks()
			err = run(&runs[i])
		}
	}
	step("build", runs, (*vectorRun).build)
	step("default", runs, (*vectorRun).measureDefault)
	step("sweep", runs, (*vectorRun).sweep)
	step("filter", runs, (*vectorRun).measureFilters)
	step("update", runs, (*vectorRun).update)
	step("replace", runs[:1], (*vectorRun).replace)
	for _, r := range runs {
		list = append(list, r.list...)
	}
	return list, err
}

func (r *vectorRun) prepareData() (err error) {
	if r.data, err = loadVectorData(r.options.data, r.options.count, 1); err != nil {
		return err
	}
	for _, percent := range []float64{50, 10, 1, 0.1, 0.01} {
		r.filters = append(r.filters, namedFilter{fmt.Sprintf("filter/%v%%", percent), r.data.filter(TagField, percent/100)})
	}
	r.filters = append(r.filters, namedFilter{"filter/correlated", r.data.filter(AxisField, 0.1)})
	filters := []VectorFilter{{}}
	for _, f := range r.filters {
		filters = append(filters, f.VectorFilter)
	}
	r.truth = r.data.neighbors(filters...)
	return nil
}

// profile runs work, with a CPU profile if that was requested.
func (r *vectorRun) profile(name string, work func() error) error {
	if r.options.perf == "" {
		return work()
	}
	return recordProfile(r.server.PID(), filepath.Join(r.options.perf, r.subject+"-"+strings.ReplaceAll(name, "/", "-")+".data"), work)
}

// vectorRate is a number of operations per second of real time, and of the server's CPU time.
type vectorRate struct{ real, cpu float64 }

func (r *vectorRun) measure(work func() (operations int, err error)) (vectorRate, error) {
	before, beforeErr := usageOf(r.server.PID())
	start := time.Now()
	n, err := work()
	elapsed := time.Since(start)
	after, afterErr := usageOf(r.server.PID())
	cpu := max(after.cpu-before.cpu, time.Millisecond)
	return vectorRate{float64(n) / elapsed.Seconds(), float64(n) / cpu.Seconds()}, errors.Join(err, beforeErr, afterErr)
}

func (r *vectorRun) addRate(name string, rate vectorRate) {
	r.add(name, "1/s", rate.real)
	r.add(name+"/cpu", "1/CPU s", rate.cpu)
}

func (r *vectorRun) addSize(name string) error {
	size, err := r.server.IndexBytes()
	r.add(name, "B/vector", float64(size)/float64(len(r.data.rows)))
	return err
}

func (r *vectorRun) build() error {
	if err := r.server.Load(r.data.rows); err != nil {
		return err
	}
	rate, err := r.measure(func() (int, error) { return len(r.data.rows), r.profile("build", r.server.CreateIndex) })
	r.addRate("build", rate)
	return errors.Join(err, r.addSize("size"))
}

// recall returns the percentage of the true neighbors that searches find. To bound its time, it may
// use only a fifth of the queries.
func (r *vectorRun) recall(effort float64, filter VectorFilter) (float64, error) {
	conn, err := r.server.Connect(effort, filter)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	sum, n := 0.0, 0
	for start := time.Now(); n < recallQueries && (n < recallQueries/5 || filter.Field == "" || time.Since(start) < r.config.duration()); n++ {
		var found []int
		if err := conn.Search(r.server.Encode(r.data.queries[n]), &found); err != nil {
			return 0, err
		}
		sum += r.truth[filter][n].Recall(found)
	}
	return 100 * sum / float64(n), nil
}

// queryRate returns the median rate of queries over all rounds.
func (r *vectorRun) queryRate(name string, effort float64, filter VectorFilter) (vectorRate, error) {
	var queries [][]byte
	for _, q := range r.data.queries {
		queries = append(queries, r.server.Encode(q))
	}
	var conns []VectorConn
	for range vectorClients {
		conn, err := r.server.Connect(effort, filter)
		if err != nil {
			return vectorRate{}, err
		}
		defer conn.Close()
		conns = append(conns, conn)
	}
	var next atomic.Int64
	round := func() (int, error) {
		var clients sync.WaitGroup
		first, errs, end := next.Load(), make([]error, len(conns)), time.Now().Add(r.config.duration())
		for i, conn := range conns {
			clients.Go(func() {
				for errs[i] == nil && time.Now().Before(end) {
					errs[i] = conn.Search(queries[next.Add(1)%vectorQueries], nil)
				}
			})
		}
		clients.Wait()
		return int(next.Load() - first), errors.Join(errs...)
	}
	// The warm-up sends each query once, unless that takes too long.
	for i := 0; i == 0 || i < 5 && next.Load() < vectorQueries && filter.Field == ""; i++ {
		if _, err := round(); err != nil {
			return vectorRate{}, err
		}
	}
	var reals, cpus []float64
	err := r.profile(name, func() error {
		for range r.config.Rounds {
			rate, err := r.measure(round)
			if err != nil {
				return err
			}
			reals, cpus = append(reals, rate.real), append(cpus, rate.cpu)
		}
		return nil
	})
	if err != nil {
		return vectorRate{}, err
	}
	return vectorRate{Median(reals), Median(cpus)}, nil
}

// measureQueries records the recall and the rate with default settings.
func (r *vectorRun) measureQueries(name string, filter VectorFilter) error {
	recall, recallErr := r.recall(1, filter)
	rate, err := r.queryRate(name, 1, filter)
	r.add(name+"/recall", "%", recall)
	r.addRate(name, rate)
	return errors.Join(recallErr, err)
}

func (r *vectorRun) measureDefault() error {
	err := r.measureQueries("default", VectorFilter{})
	if bytes, ok := MemoryOf(r.server.PID()); ok {
		r.add("memory", "MiB", float64(bytes>>20))
	}
	return err
}

func (r *vectorRun) measureFilters() (err error) {
	for _, f := range r.filters {
		err = errors.Join(err, r.measureQueries(f.name, f.VectorFilter))
	}
	return err
}

// sweep measures the rate at the lowest effort that reaches each recall. It doubles the effort, and
// then bisects the last step. If no effort is enough, it uses the highest.
func (r *vectorRun) sweep() error {
	const effortMin, effortMax, precision = 1.0 / 64, 32, 1.1
	low := effortMin / 2
	for _, target := range []float64{95, 99} {
		high, reached := math.Inf(1), 0.0
		for high > low*precision && high > effortMin {
			effort := min(2*low, math.Sqrt(low*high))
			recall, err := r.recall(effort, VectorFilter{})
			if err != nil {
				return err
			}
			if recall >= target || effort >= effortMax {
				high, reached = effort, recall
			} else {
				low = effort
			}
		}
		name := fmt.Sprint("sweep/", target)
		rate, err := r.queryRate(name, high, VectorFilter{})
		if err != nil {
			return err
		}
		r.add(name+"/effort", "× default", high)
		r.add(name+"/recall", "%", reached)
		r.addRate(name, rate)
	}
	return nil
}

// update gives scattered rows new vectors, in transactions of 100.
func (r *vectorRun) update() error {
	var rows []VectorRow
	for i, x := range r.data.queries {
		rows = append(rows, VectorRow{i * 7919 % len(r.data.rows), x})
	}
	return r.profile("update", func() error {
		rate, err := r.measure(func() (int, error) { return len(rows), r.updateInBatches(rows, 100) })
		r.addRate("update", rate)
		return err
	})
}

func (r *vectorRun) updateInBatches(rows []VectorRow, size int) error {
	for batch := range slices.Chunk(rows, size) {
		if err := r.server.Update(batch); err != nil {
			return err
		}
	}
	return nil
}

// replace replaces all vectors, each time with vectors of other topics. The third replacement restores
// the original vectors, so that the results can be compared with a new index. The vectors of a file
// move to other rows instead.
func (r *vectorRun) replace() (err error) {
	for n := range r.options.replacements {
		seed := 3 - n%3
		if r.data, err = loadVectorData(r.options.data, r.options.count, uint64(seed)); err != nil {
			return err
		}
		rows := r.data.rows
		for i := range rows {
			rows[i].Number = (i + (seed-1)*len(rows)/3) % len(rows)
		}
		if err := r.updateInBatches(rows, 4000); err != nil {
			return err
		}
	}
	r.truth = r.data.neighbors(VectorFilter{})
	return errors.Join(r.measureQueries("replaced", VectorFilter{}), r.addSize("replaced/size"))
}
