package workload

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"
)

// pollInterval is the time between two checks while the benchmark waits for an operation or another
// condition.
const pollInterval = 10 * time.Millisecond

// Server selects the server that RunHTTP measures: either a running server, or a program to start
// for each round.
type Server struct {
	URL string // "http://host:port" of a running server; the benchmark's database is deleted afterwards
	// instead of URL: a program that prints "Server available on: URL" when it is ready, and exits
	// on SIGTERM
	Bin  string
	Args []string // arguments for Bin, in addition to the address and the data directory
	CPUs string   // the processors for Bin, in the syntax of "taskset -c"; empty for any

	// These options select how RunHTTP sets up Bin. At most one may be set.
	Secured   bool // with TLS and client certificates
	Followers bool // with two more nodes that replicate the database

	cgroup Cgroup // limits the memory of Bin
}

// RunHTTP measures a server that speaks Rookery's protocol, and returns a Result for each workload.
func RunHTTP(c *Config, subject string, s Server) ([]Result, error) {
	if err := s.validate(); err != nil {
		return nil, err
	}
	return RunDatabase(c, subject, s.open)
}

// RunHTTPGrowth calls RunGrowth for a server that speaks Rookery's protocol.
func RunHTTPGrowth(c *Config, subject string, s Server, growth Growth) ([]Result, error) {
	if err := s.validate(); err != nil {
		return nil, err
	}
	return RunGrowth(c, subject, growth, s.open)
}

func (s Server) validate() error {
	if (s.URL == "") == (s.Bin == "") {
		return errors.New("exactly one of -url (a running server) and -bin (a program to start) is required")
	}
	if s.Secured && s.Followers || (s.Secured || s.Followers) && s.Bin == "" {
		return errors.New("-secured and -followers require -bin, and cannot be combined")
	}
	return nil
}

// open creates a database. If s.Bin is set, it first starts a server for it.
func (s Server) open(dir string, orders OrderGenerator) (Database, error) {
	switch {
	case s.URL != "":
		return createHTTPDatabase(s.URL, orders)
	case s.Followers:
		return startWithFollowers(s, dir, orders)
	}
	return startHTTPDatabase(s, dir, orders)
}

// httpDatabase is a database on a running server.
type httpDatabase struct {
	host       string // host:port
	base       string // URL path of the database; empty in a value that is used for server-wide routes
	name       string
	orders     OrderGenerator
	tls        *tls.Config  // nil for plain HTTP
	httpClient *http.Client // used by doJSON with TLS; created on first use

	indexQueries []string // one query for each user-defined index, which WaitForIndexes runs to wait for that index
}

// createHTTPDatabase creates a database with a generated name on the running server at address.
func createHTTPDatabase(address string, orders OrderGenerator) (*httpDatabase, error) {
	return createHTTPDatabaseWithTLS(address, nil, orders)
}

// createHTTPDatabaseWithTLS is like createHTTPDatabase, but takes credentials for a secured server.
// They may be nil.
func createHTTPDatabaseWithTLS(address string, credentials *tls.Config, orders OrderGenerator) (*httpDatabase, error) {
	host, err := parseServerHost(address, credentials)
	if err != nil {
		return nil, err
	}
	name := fmt.Sprintf("bench-%d-%d", os.Getpid(), time.Now().UnixNano()%1_000_000)
	d := &httpDatabase{host: host, name: name, base: "/databases/" + name, orders: orders, tls: credentials}
	return d, d.doOnNewConn("PUT", "/admin/databases?name="+name+"&replicationFactor=1", fmt.Appendf(nil, `{"DatabaseName":%q}`, name))
}

// Close deletes the database and its files.
func (d *httpDatabase) Close() error {
	return d.doOnNewConn("DELETE", "/admin/databases", fmt.Appendf(nil, `{"DatabaseNames":[%q],"HardDelete":true}`, d.name))
}

// parseServerHost is like parseHost, but also accepts an https URL if there are credentials.
func parseServerHost(address string, credentials *tls.Config) (string, error) {
	if credentials != nil {
		address = strings.Replace(address, "https://", "http://", 1)
	}
	return parseHost(address)
}

// dial connects to the server. It completes the TLS handshake, so that no workload measures it.
func (d *httpDatabase) dial() (*client, error) {
	c, err := dial(d.host)
	if err == nil && d.tls != nil {
		err = c.startTLS(d.tls).Handshake()
	}
	return c, err
}

// doOnNewConn sends one request on a new connection. target is the full path and query: unlike
// doJSON, doOnNewConn does not prepend d.base. It returns an error unless the response status is
// 2xx.
func (d *httpDatabase) doOnNewConn(method, target string, body []byte) error {
	c, err := d.dial()
	if err != nil {
		return err
	}
	defer c.close()
	return c.doExpectSuccess(method, target, body)
}

func (d *httpDatabase) Connect() (Conn, error) {
	c, err := d.dial()
	if err != nil {
		return nil, err
	}
	return &httpConn{client: c, db: d, etags: map[uint64]string{}}, nil
}

// CreateIndex runs a query that makes the server create an auto-index on field, and waits until the
// index is up to date. The query looks for a value that no order has, because its results are not
// needed.
func (d *httpDatabase) CreateIndex(field string) error {
	return d.queryNonStale("from Orders where " + field + " = 'nobody' limit 1")
}

// mapTemplates holds, for each language, a format string for the map of an index on one field. Its
// argument is the name of the field.
var mapTemplates = map[Language]string{
	LINQ:       "from o in docs.Orders select new { o.%[1]s }",
	JavaScript: "map('Orders', o => ({ %[1]s: o.%[1]s }))",
}

func (d *httpDatabase) DefineIndex(field string) error { return d.DefineScriptedIndex(LINQ, field) }

// DefineScriptedIndex creates the index from a definition in the form that RavenDB's official
// clients send, and waits until the index is up to date.
func (d *httpDatabase) DefineScriptedIndex(language Language, field string) error {
	name := "Orders/By" + field + "/" + string(language)
	query, err := d.putIndex(name, language, field)
	if err != nil {
		return err
	}
	d.indexQueries = append(d.indexQueries, query)
	return d.queryNonStale(query)
}

func (d *httpDatabase) BuildIndex(field string) (func() error, error) {
	const name = "Rebuilt"
	query, err := d.putIndex(name, LINQ, field)
	if err != nil {
		return nil, err
	}
	deleteIndex := func() error { return d.doOnNewConn("DELETE", d.base+"/indexes?name="+name, nil) }
	return deleteIndex, d.queryNonStale(query)
}

// putIndex defines an index on field, and returns a query that uses it.
func (d *httpDatabase) putIndex(name string, language Language, field string) (query string, err error) {
	definition := fmt.Appendf(nil, `{"Indexes":[{"Name":%q,"Maps":[%q]}]}`, name, fmt.Sprintf(mapTemplates[language], field))
	query = "from index '" + name + "' where " + field + " = 'nobody' limit 1"
	return query, d.doOnNewConn("PUT", d.base+"/admin/indexes", definition)
}

func (d *httpDatabase) EnableRevisions() error {
	return d.doOnNewConn("POST", d.base+"/admin/revisions/config", []byte(`{"Default":{"Disabled":false}}`))
}

func (d *httpDatabase) PatchAll() error {
	return d.runOperation("PATCH", "/queries", `{"Query":{"Query":"from Orders update { this.Freight += 1 }"}}`)
}

// runOperation starts an operation with a request to d.base+path, and polls its state until it has
// finished.
func (d *httpDatabase) runOperation(method, path, body string) error {
	var started struct{ OperationId int64 } //nolint:revive // the protocol's spelling
	if err := d.doJSON(method, path, body, &started); err != nil {
		return err
	}
	for {
		var operation struct {
			Status string
			Result json.RawMessage
		}
		if err := d.doJSON("GET", fmt.Sprintf("/operations/state?id=%d", started.OperationId), "", &operation); err != nil {
			return err
		}
		switch operation.Status {
		case "Completed":
			return nil
		case "InProgress":
			<-time.After(pollInterval)
		default:
			return fmt.Errorf("the operation is %s: %s", operation.Status, operation.Result)
		}
	}
}

// doJSON sends a request to d.base+path, and decodes the response into result. It is for requests
// whose latency is not measured.
func (d *httpDatabase) doJSON(method, path, body string, result any) error {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	scheme, httpClient := "http://", http.DefaultClient
	if d.tls != nil {
		scheme = "https://"
		if d.httpClient == nil {
			d.httpClient = &http.Client{Transport: &http.Transport{TLSClientConfig: d.tls}}
		}
		httpClient = d.httpClient
	}
	request, err := http.NewRequestWithContext(ctx, method, scheme+d.host+d.base+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	response, err := httpClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("%s %s: %s", method, path, response.Status)
	}
	return json.NewDecoder(response.Body).Decode(result)
}

// WaitForIndexes waits for the user-defined indexes, and for the two auto-indexes that serve Find
// and Group.
func (d *httpDatabase) WaitForIndexes() error {
	for _, query := range append(d.indexQueries, "from Orders where Company = 'nobody' limit 1", groupQuery+" limit 1") {
		if err := d.queryNonStale(query); err != nil {
			return err
		}
	}
	return nil
}

// groupQuery counts the orders of each company.
const groupQuery = "from Orders group by Company select key() as Company, count() as Count"

// queryNonStale waits for the index of a query. It asks twice, because a new report scans instead.
func (d *httpDatabase) queryNonStale(query string) error {
	body := fmt.Appendf(nil, `{"Query":%q,"WaitForNonStaleResults":true,"WaitForNonStaleResultsTimeout":"00:10:00"}`, query)
	return errors.Join(d.doOnNewConn("POST", d.base+"/queries", body), d.doOnNewConn("POST", d.base+"/queries", body))
}

// localHTTPDatabase is a database on a server that was started for it.
type localHTTPDatabase struct {
	*httpDatabase
	server      Server
	dir         string
	process     *process
	startupTime time.Duration
}

func startHTTPDatabase(s Server, dir string, orders OrderGenerator) (*localHTTPDatabase, error) {
	if s.Secured {
		s.Args = slices.Concat(s.Args, securedArgs)
	}
	began := time.Now()
	p, err := startServer(s, dir)
	if err != nil {
		return nil, err
	}
	d := &localHTTPDatabase{server: s, dir: dir, process: p, startupTime: time.Since(began)}
	var credentials *tls.Config
	if s.Secured {
		credentials, err = loadAdminCredentials(dir)
	}
	if err == nil {
		d.httpDatabase, err = createHTTPDatabaseWithTLS(p.url, credentials, orders)
	}
	if err != nil {
		p.stop()
		return nil, err
	}
	return d, nil
}

func (d *localHTTPDatabase) StartupTime() time.Duration { return d.startupTime }

func (d *localHTTPDatabase) Memory() (int64, bool) { return MemoryOf(d.process.cmd.Process.Pid) }

func (d *localHTTPDatabase) DiskUsage() (int64, error) { return AllocatedBytes(d.dir) }

func (d *localHTTPDatabase) Restart() (time.Duration, error) {
	d.process.kill()
	began := time.Now()
	p, err := startServer(d.server, d.dir)
	if err != nil {
		return 0, err
	}
	d.process = p
	if d.host, err = parseServerHost(p.url, d.tls); err != nil {
		return 0, err
	}
	c, err := d.Connect()
	if err != nil {
		return 0, err
	}
	defer c.Close()
	err = c.Get(0)
	return time.Since(began), err
}

func (d *localHTTPDatabase) Close() error {
	defer d.process.stop()
	return d.httpDatabase.Close()
}
