package workload

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/bench/dataset"
)

// applicationTimeout limits a bulk load or a request, which may wait for an index build over
// millions of orders. indexingTimeout is the same duration in the protocol's format.
const (
	applicationTimeout = time.Hour
	indexingTimeout    = "01:00:00"
)

// HTTPApplication selects how the application workloads run on Rookery. By default, the queries use
// one static index with all fields, and request the total number of results.
type HTTPApplication struct {
	Server         Server
	AutoIndexes    bool // queries name the collection, so that the server creates the indexes
	SkipStatistics bool // queries for a page do not request the total number of results
}

// Start is the ApplicationStarter for a server that speaks Rookery's protocol.
func (a HTTPApplication) Start(dir string, cgroup Cgroup) (ApplicationServer, error) {
	if a.Server.Bin == "" || a.Server.URL != "" {
		return nil, errors.New("the application workloads restart the server, so they require -bin instead of -url")
	}
	a.Server.cgroup = cgroup
	s := &httpApplicationServer{options: a, dir: dir}
	if err := s.Start(); err != nil {
		return nil, err
	}
	return s, nil
}

type httpApplicationServer struct {
	options HTTPApplication
	dir     string
	process *process
	host    string

	// indexCount is the number of static indexes in each database. They are named Orders/0,
	// Orders/1 and so on, and queries use the first.
	indexCount int
	// dynamic is set once IndexShapes has left the indexes to the server.
	dynamic bool
}

func (s *httpApplicationServer) Start() error {
	p, err := startServer(s.options.Server, s.dir)
	if err != nil {
		return err
	}
	s.process = p
	if s.host, err = parseHost(p.url); err != nil {
		p.kill()
	}
	return err
}

func (s *httpApplicationServer) Stop() error {
	s.process.stop()
	return s.process.err
}

func (s *httpApplicationServer) Close() error {
	s.process.kill()
	return nil
}

func (s *httpApplicationServer) PID() int { return s.process.cmd.Process.Pid }

func (s *httpApplicationServer) Memory() (int64, bool) { return MemoryOf(s.PID()) }

// DatabaseName returns the name of a database of an ApplicationServer.
func DatabaseName(database int) string { return "bench" + strconv.Itoa(database) }

func (s *httpApplicationServer) CreateDatabase(database int) error {
	name := DatabaseName(database)
	body := fmt.Appendf(nil, `{"DatabaseName":%q}`, name)
	return (&httpDatabase{host: s.host}).doOnNewConn("PUT", "/admin/databases?replicationFactor=1&name="+name, body)
}

func (s *httpApplicationServer) Connect() (ApplicationConn, error) {
	c, err := dial(s.host)
	if err != nil {
		return nil, err
	}
	if err := c.conn.SetDeadline(time.Now().Add(applicationTimeout)); err != nil {
		c.close()
		return nil, err
	}
	conn := &httpApplicationConn{client: c, server: s}
	conn.Use(0)
	return conn, nil
}

func (s *httpApplicationServer) Encode(doc dataset.Document) ([]byte, error) {
	text, err := json.Marshal(doc.Body)
	if err != nil {
		return nil, err
	}
	return fmt.Appendf(text[:len(text)-1], `,"@metadata":{"@collection":%q}}`, doc.Collection), nil
}

type httpApplicationConn struct {
	*client
	server *httpApplicationServer
	base   string // URL path of the database
}

func (c *httpApplicationConn) Close() { c.close() }

func (c *httpApplicationConn) Use(database int) { c.base = "/databases/" + DatabaseName(database) }

// send sends a request to the database, and returns an error unless the status is 2xx.
func (c *httpApplicationConn) send(method, path string, body []byte) error {
	c.startRequest(method)
	c.out = append(append(c.out, c.base...), path...)
	status, err := c.finishRequest(body)
	if err == nil && status/100 != 2 {
		err = fmt.Errorf("%s %s %.200s: status %d", method, path, body, status)
	}
	return err
}

// sendJSON marshals request and sends it. It decodes the response into result, unless that is nil.
func (c *httpApplicationConn) sendJSON(method, path string, request, result any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	if result == nil {
		return c.send(method, path, body)
	}
	c.responseBody = &bytes.Buffer{}
	defer func() { c.responseBody = nil }()
	if err := c.send(method, path, body); err != nil {
		return fmt.Errorf("%w: %.600s", err, c.responseBody)
	}
	return json.Unmarshal(c.responseBody.Bytes(), result)
}

func (c *httpApplicationConn) Load(count int, generate func(int) dataset.Document) error {
	const chunkBytes = 256 << 10
	var encodeErr error
	separator := '['
	i := 0
	err := c.stream("POST", c.base+"/bulk_insert", func(part []byte) (_ []byte, more bool) {
		for ; i < count && len(part) < chunkBytes; i++ {
			doc := generate(i)
			text, err := c.server.Encode(doc)
			encodeErr = cmp.Or(encodeErr, err)
			part = fmt.Appendf(part, `%c{"Id":%q,"Type":"PUT","Document":%s}`, separator, doc.ID, text)
			separator = ','
		}
		if i < count {
			return part, true
		}
		return append(part, ']'), false
	})
	return cmp.Or(encodeErr, err)
}

func (c *httpApplicationConn) CreateIndexes(indexes []dataset.Index) error {
	var definitions []any
	for i, index := range indexes {
		definitions = append(definitions, indexDefinition(i, index))
	}
	if err := c.sendJSON("PUT", "/admin/indexes", map[string]any{"Indexes": definitions}, &struct{}{}); err != nil {
		return err
	}
	c.server.indexCount = len(indexes)
	return c.WaitForIndexes()
}

func indexDefinition(number int, index dataset.Index) map[string]any {
	var members []string
	for _, key := range index {
		if key.Field == dataset.Product {
			members = append(members, "Product = o.Lines.Select(l => l.Product)")
		} else {
			members = append(members, "o."+key.Field.String())
		}
	}
	definition := map[string]any{
		"Name": "Orders/" + strconv.Itoa(number),
		"Maps": []string{"from o in docs.Orders select new { " + strings.Join(members, ", ") + " }"},
	}
	if index.Has(dataset.Comment) {
		definition["Fields"] = json.RawMessage(`{"Comment":{"Indexing":"Search"}}`)
	}
	return definition
}

func (c *httpApplicationConn) IndexShapes(shapes []dataset.Shape) error {
	if c.server.options.AutoIndexes {
		return c.createAutoIndexes(shapes)
	}
	var all dataset.Index
	for _, index := range dataset.AllIndexes() {
		for _, key := range index {
			if !all.Has(key.Field) {
				all = append(all, key)
			}
		}
	}
	return c.CreateIndexes([]dataset.Index{all})
}

// createAutoIndexes runs each query once, and waits for the index that the server creates for it.
func (c *httpApplicationConn) createAutoIndexes(shapes []dataset.Shape) error {
	c.server.dynamic = true
	rng := rand.New(rand.NewPCG(seed, 0))
	for _, shape := range shapes {
		if err := c.waitForIndex(shape.NewQuery(rng)); err != nil {
			return err
		}
	}
	return nil
}

// waitForIndex waits until the index of q is up to date. It requests a page instead of a stream,
// which cannot wait.
func (c *httpApplicationConn) waitForIndex(q dataset.Query) error {
	if q.Output == dataset.Stream {
		q.Shape = new(*q.Shape)
		q.Output = dataset.Page
	}
	q.NonStale = true
	return c.query(q, &struct{}{})
}

func (c *httpApplicationConn) WaitForIndexes() error {
	for i := range c.server.indexCount {
		request := queryRequest{Query: fmt.Sprintf("from index 'Orders/%d' limit 1", i)}
		request.waitForNonStaleResults()
		if err := c.sendJSON("POST", "/queries", request, &struct{}{}); err != nil {
			return err
		}
	}
	return nil
}

// awaitCompounds waits until all compounds are complete, and returns their number.
func (c *httpApplicationConn) awaitCompounds() (int, error) {
	type compound struct{ IsComplete bool }
	for {
		<-time.After(100 * time.Millisecond) // A new compound is listed after its first step.
		var stats struct {
			Results []struct{ Compounds []compound }
		}
		err := c.sendJSON("GET", "/indexes/stats", nil, &stats)
		var all []compound
		for _, index := range stats.Results {
			all = append(all, index.Compounds...)
		}
		if err != nil || !slices.Contains(all, compound{IsComplete: false}) {
			return len(all), err
		}
	}
}

func (c *httpApplicationConn) Query(q dataset.Query) error { return c.query(q, nil) }

func (c *httpApplicationConn) query(q dataset.Query, result any) error {
	request := newQueryRequest(q, c.server.dynamic)
	if q.Output == dataset.Stream {
		if q.NonStale {
			if err := c.waitForIndex(q); err != nil {
				return err
			}
		}
		return c.sendJSON("POST", "/streams/queries", request, result)
	}
	request.SkipStatistics = c.skipsStatistics(q)
	if q.NonStale {
		request.waitForNonStaleResults()
	}
	return c.sendJSON("POST", "/queries", request, result)
}

func (c *httpApplicationConn) skipsStatistics(q dataset.Query) bool {
	return c.server.options.SkipStatistics && q.Limit() > 0
}

func (c *httpApplicationConn) Answer(q dataset.Query) (dataset.Answer, error) {
	if q.Output == dataset.Facet {
		return c.answerFacet(q)
	}
	var response struct {
		Results      []dataset.Row
		TotalResults int
	}
	err := c.query(q, &response)
	answer := dataset.Answer{Rows: response.Results}
	if q.Output != dataset.Stream && !c.skipsStatistics(q) {
		answer.Total = &response.TotalResults
	}
	return answer, err
}

func (c *httpApplicationConn) answerFacet(q dataset.Query) (answer dataset.Answer, err error) {
	var response struct {
		Results []struct {
			Values []struct {
				Range string
				Count int
				Sum   float64
			}
		}
	}
	err = c.query(q, &response)
	for _, facet := range response.Results {
		for _, v := range facet.Values {
			answer.Rows = append(answer.Rows, dataset.Row{Country: v.Range, Count: v.Count, Sum: v.Sum})
		}
	}
	return answer, err
}

const orderPathPrefix = "/docs?id=orders%2F"

func (c *httpApplicationConn) Get(order int) error {
	return c.send("GET", orderPathPrefix+strconv.Itoa(order), nil)
}

func (c *httpApplicationConn) Put(order int, encoded []byte) error {
	return c.send("PUT", orderPathPrefix+strconv.Itoa(order), encoded)
}

// Patch sends a batch, as a session of the official clients does.
func (c *httpApplicationConn) Patch(order int, employee string) error {
	const format = `{"Commands":[{"Type":"PATCH","Id":%q,"Patch":{"Script":"this.Employee = args.e","Values":{"e":%q}}}]}`
	return c.send("POST", "/bulk_docs", fmt.Appendf(nil, format, dataset.OrderID(order), employee))
}

func (c *httpApplicationConn) GetAndPut(order int, encoded []byte) (bool, error) {
	if err := c.Get(order); err != nil {
		return false, err
	}
	c.extraHeader = append([]byte("If-Match: "), c.etag...)
	status, err := c.do("PUT", c.base, orderPathPrefix, uint64(order), encoded)
	c.extraHeader = nil
	if err == nil && status != http.StatusCreated && status != http.StatusConflict {
		err = fmt.Errorf("PUT %s: status %d", dataset.OrderID(order), status)
	}
	return status == http.StatusCreated, err
}
