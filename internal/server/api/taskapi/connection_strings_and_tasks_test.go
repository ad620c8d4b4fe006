package taskapi_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

const (
	connectionStringsPath = "/databases/db1/admin/connection-strings"
	warehouseConnection   = `{"Name":"dw","Type":"Sql","FactoryName":"Npgsql","ConnectionString":"Host=db;Database=dw;Password=hunter2"}`
	warehouseTask         = `{"Name":"orders","EtlType":"Sql","ConnectionStringName":"dw","Novel":{"a":1},"SqlTables":[{"TableName":"Orders","DocumentIdColumn":"Id"}],
		"Transforms":[{"Name":"t","Collections":["Orders"],"Script":"loadToOrders({})"}]}`
)

// leakyDestination is an ETL destination that connects to nothing, and includes its secret in every
// error and report, so that tests can check that the server redacts it.
//
// Check reports the destination as reachable only if it was given the real password, "hunter2". The
// Note of its report shows whether it was given the node's own certificate, and whether it must use
// TLS. Begin always fails, and sends the connection string with which it was called to the channel
// attempts.
type leakyDestination struct {
	load.Destination
	options  load.Options
	attempts chan<- string
}

func (d leakyDestination) Check(context.Context) load.Report {
	text := d.options.Connection.ConnectionString
	return load.Report{
		Reachable: strings.HasSuffix(text, "=hunter2"), Error: text, Missing: []string{text},
		Note: fmt.Sprint("own certificate ", d.options.Certificate != nil, ", TLS ", d.options.RequireTLS),
	}
}

func (d leakyDestination) Begin(context.Context, uint64) (load.Resume, error) {
	select {
	case d.attempts <- d.options.Connection.ConnectionString:
	default:
	}
	return load.Resume{}, errors.New("cannot connect to " + d.options.Connection.ConnectionString)
}

func (leakyDestination) Close() {}

func startWithLeakyDestination(t *testing.T, settings ...string) (n *apitest.Node, attempts <-chan string) {
	t.Helper()
	cfg, _, err := config.Parse(append(settings, "--DataDir=data"), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	texts := make(chan string, 64) // more than the number of attempts in any test
	driver := func(o load.Options) (load.Destination, error) {
		return leakyDestination{options: o, attempts: texts}, nil
	}
	o := server.Options{Config: cfg, FS: memfs.New(memfs.WithoutCrashTracking()), Drivers: load.Drivers{load.PostgreSQL: driver, load.Rookery: driver}}
	return apitest.StartWithOptions(t, apitest.NewHandler, o), texts
}

// wantNoSecret fails the test if resp contains one of the passwords of this file, "hunter2" and
// "hunter3". It returns resp.
func wantNoSecret(t *testing.T, resp apitest.Response) apitest.Response {
	t.Helper()
	if strings.Contains(resp.Body, "hunter") {
		t.Errorf("the response contains a secret: %s", resp.Body)
	}
	return resp
}

// Neither responses nor errors contain the password, which is shown as "***". A client can send
// that mask back in place of the stored password, even with another database name. With another
// host, the mask is rejected, so that a caller cannot have the password sent to a host of its
// choice.
func TestConnectionStrings_NeverRevealSecrets(t *testing.T) {
	t.Parallel()
	n, _ := startWithLeakyDestination(t)
	n.Want(http.StatusBadRequest, "DELETE", connectionStringsPath+"?connectionString=dw&type=Sql", "")
	wantNoSecret(
		t, n.Want(http.StatusBadRequest, "PUT", connectionStringsPath, strings.Replace(warehouseConnection, "=hunter2", "=a;hunter2", 1))).
		WantError(t, "BadRequestException", "at byte 32")
	if v := n.Server.Cluster().State().ClusterVersion(); v != state.FirstVersion {
		t.Errorf("cluster version after rejected requests = %d, want it unchanged at state.FirstVersion", v)
	}
	n.Want(http.StatusOK, "PUT", connectionStringsPath, warehouseConnection)
	n.Want(http.StatusOK, "GET", connectionStringsPath+"?connectionStringName=dw&type=Sql", "").WantField(t,
		"Host=db;Database=dw;Password=***", "SqlConnectionStrings", "dw", "ConnectionString")
	n.Want(http.StatusOK, "GET", connectionStringsPath+"?connectionStringName=dw&type=Raven", "").WantField(t, nil, "SqlConnectionStrings", "dw")

	masked := strings.Replace(warehouseConnection, "hunter2", "***", 1)
	n.Want(http.StatusOK, "PUT", connectionStringsPath, strings.Replace(masked, "=dw", "=other", 1))
	wantNoSecret(t, n.Want(http.StatusOK, "POST", connectionStringsPath+"/test?name=dw", "")).WantField(t, true, "Reachable")
	wantNoSecret(t, n.Want(http.StatusOK, "POST", connectionStringsPath+"/test", masked)).WantField(t, true, "Reachable")
	otherHost := strings.Replace(masked, "=db", "=elsewhere", 1)
	n.Want(http.StatusBadRequest, "PUT", connectionStringsPath, otherHost).WantError(t, "BadRequestException", "send the secret itself")
	n.Want(http.StatusBadRequest, "POST", connectionStringsPath+"/test", otherHost)
	n.Want(http.StatusBadRequest, "POST", connectionStringsPath+"/test",
		strings.Replace(warehouseConnection, "Npgsql", "System.Data.SqlClient", 1)).WantError(t, "BadRequestException", "does not include")
	n.Want(http.StatusBadRequest, "POST", connectionStringsPath+"/test?name=d&type=Sql", "").WantError(t,
		"BadRequestException", `no connection string "d" of type Sql; there is "dw"`)
	n.Want(http.StatusOK, "DELETE", connectionStringsPath+"?connectionString=dw", "")
}

// The property "Novel" in warehouseTask is unknown to the server, which must keep it. The update
// and the delete are each sent twice with the same raft-request-id, as a client would retry them,
// and must return the same result both times.
func TestOngoingTasks_AreCreatedChangedAndDeleted(t *testing.T) {
	t.Parallel()
	const db = "/databases/db1"
	n, attempts := startWithLeakyDestination(t)
	n.Want(http.StatusBadRequest, "PUT", db+"/admin/etl", warehouseTask).WantError(t, "BadRequestException", `no connection string "dw"`)
	n.Want(http.StatusOK, "PUT", connectionStringsPath, warehouseConnection)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=o", `{"@metadata":{"@collection":"Orders"}}`)
	first := n.Do("PUT", db+"/admin/etl", warehouseTask).Get(t, "TaskId")
	<-attempts
	n.Want(http.StatusOK, "PUT", connectionStringsPath, strings.Replace(warehouseConnection, "hunter2", "hunter3", 1))
	for text := range attempts { // the task restarts with the new password
		if strings.HasSuffix(text, "hunter3") {
			break
		}
	}
	n.Want(http.StatusConflict, "DELETE", connectionStringsPath+"?connectionString=dw&type=Sql", "").WantError(t, "ConcurrencyException", `is used by "orders"`)

	update, renamed := fmt.Sprint(db, "/admin/etl?raft-request-id=r1&id=", first), strings.Replace(warehouseTask, `"orders"`, `"sales"`, 1)
	id := n.Do("PUT", update, renamed).Get(t, "TaskId")
	if retriedID := n.Do("PUT", update, renamed).Get(t, "TaskId"); id == nil || id == first || retriedID != id {
		t.Fatalf("task IDs = %v (created), %v (updated), %v (update retried); want a new ID for the update and the same ID for its retry", first, id, retriedID)
	}
	n.Want(http.StatusNotFound, "GET", fmt.Sprint(db, "/task?type=SqlEtl&key=", first), "")
	n.Want(http.StatusNotFound, "GET", db+"/task?type=RavenEtl&taskName=sales", "")
	n.Want(http.StatusOK, "POST", db+"/admin/tasks/state?type=SqlEtl&key=undefined&taskName=sales&disable=true", "").WantField(t, id, "TaskId")
	info := wantNoSecret(t, n.Want(http.StatusOK, "GET", fmt.Sprint(db, "/task?type=SqlEtl&key=", id), ""))
	info.WantField(t, "Disabled", "TaskState")
	info.WantField(t, 1.0, "Configuration", "Novel", "a")
	wantNoSecret(t, n.Want(http.StatusOK, "GET", db+"/tasks", "")).WantField(t, "db:5432", "OngoingTasks", 0, "DestinationServer")
	status := wantNoSecret(t, n.Want(http.StatusOK, "GET", db+"/tasks/status", ""))
	status.WantField(t, "db:5432/dw", "Tasks", 0, "Target", "Location")
	status.WantField(t, "Paused", "Tasks", 0, "Details", "Status")
	n.Want(http.StatusOK, "POST", db+"/admin/tasks/restart?name=sales", "").WantField(t, id, "Task", "TaskId")
	n.Want(http.StatusOK, "GET", db+"/admin/tasks/history?name=sales", "").WantField(t, "orders", "Results", 1, "Definition", "Name")

	remove := fmt.Sprint(db, "/admin/tasks?type=SqlEtl&id=", id)
	for range 2 {
		n.Want(http.StatusOK, "DELETE", remove+"&raft-request-id=r2", "").WantField(t, id, "TaskId")
	}
	n.Want(http.StatusBadRequest, "DELETE", remove, "")
}

// A client can read the database record and write it back without changing its ongoing tasks and
// connection strings, although the secrets in the record are masked. Writing the record can add a
// connection string, but cannot change a task, or reuse a masked password for another host.
func TestRecord_RoundTripsOngoingTasks(t *testing.T) {
	t.Parallel()
	const record = "/admin/databases?name=db1"
	n, _ := startWithLeakyDestination(t)
	legacy := state.PutRecordFields{
		Name: "db1", Fields: []byte(`{"SqlEtls":[{"Name":"old"}],"SqlConnectionStrings":{"old":{"FactoryName":"Npgsql","ConnectionString":"Password=of old"}}}`),
	}
	// Store the fields directly in the record, as an earlier release did.
	if _, err := n.Server.PutRecordFields(t.Context(), "", legacy); err != nil {
		t.Fatal(err)
	}
	replaceInRecord := func(status int, from, to string) (stored *state.Database) {
		t.Helper()
		read := wantNoSecret(t, n.Want(http.StatusOK, "GET", record, ""))
		if !strings.Contains(read.Body, from) {
			t.Fatalf("the text to replace, %s, is not in the record %s", from, read.Body)
		}
		n.Want(status, "PUT", record, strings.Replace(read.Body, from, to, 1), "ETag", read.DatabaseRecordETag(t))
		stored, _ = n.Server.Cluster().State().Database("db1")
		return stored
	}
	d := replaceInRecord(http.StatusCreated, `"SqlConnectionStrings":{`, `"SqlConnectionStrings":{"dw":`+warehouseConnection+`,`)
	if len(d.ConnectionStrings) != 1 || strings.Contains(string(d.AppendRecord(nil, nil)), "hunter") {
		t.Fatalf("record = %s, want one connection string, with its password moved out of the record", d.AppendRecord(nil, nil))
	}
	n.Do("PUT", "/databases/db1/admin/etl", warehouseTask)
	before := replaceInRecord(http.StatusConflict, "loadToOrders({})", "loadToOrders(this)")
	replaceInRecord(http.StatusBadRequest, "Host=db", "Host=elsewhere")
	// Clients that decode the record into their own classes drop the properties that they do not
	// know, and add others as null. Neither counts as a change of the task.
	replaceInRecord(http.StatusCreated, `"Novel":{"a":1}`, `"MentorName":null`)
	after := replaceInRecord(http.StatusCreated, "", "")
	if got, want := state.MustMarshal([]any{after.Ongoing, after.ConnectionStrings}), state.MustMarshal([]any{before.Ongoing, before.ConnectionStrings}); string(got) != string(want) {
		t.Errorf("tasks and connection strings after writing the record back = %s, want them unchanged: %s", got, want)
	}
	read := n.Want(http.StatusOK, "GET", record, "")
	read.WantField(t, "old", "SqlEtls", 1, "Name")
	read.WantField(t, "Password=of old", "SqlConnectionStrings", "old", "ConnectionString")
	if tasks, _ := n.Want(http.StatusOK, "GET", "/databases/db1/tasks/status", "").Get(t, "Tasks").([]any); len(tasks) != 1 || len(read.Get(t, "SqlEtls").([]any)) != 2 {
		t.Errorf("tasks = %v, SqlEtls of the record = %v; want 1 task and 2 entries", tasks, read.Get(t, "SqlEtls"))
	}

	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{"SqlConnectionStrings":{"dw":`+warehouseConnection+`}}`)
	n.Want(http.StatusOK, "POST", "/databases/db2/admin/connection-strings/test?name=dw", "").WantField(t, true, "Reachable")
}

func TestTransfer_ImportsOngoingTasksDisabled(t *testing.T) {
	t.Parallel()
	n, _ := startWithLeakyDestination(t)
	n.Want(http.StatusOK, "PUT", connectionStringsPath, warehouseConnection)
	n.Do("PUT", "/databases/db1/admin/etl", warehouseTask)
	file := wantNoSecret(t, n.Want(http.StatusOK, "POST", "/databases/db1/smuggler/export?compression=none", "")).Body
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{}`)
	for _, want := range []string{"was imported disabled", "already exists"} {
		if result := n.Want(http.StatusOK, "POST", "/databases/db2/smuggler/import", file); !strings.Contains(result.Body, want) {
			t.Errorf("import report = %s, want a note with %q", result.Body, want)
		}
	}
	info := n.Want(http.StatusOK, "GET", "/databases/db2/task?type=SqlEtl&taskName=orders", "")
	info.WantField(t, "Disabled", "TaskState")
	if message, _ := info.Get(t, "Error").(string); !strings.HasPrefix(message, `no connection string "dw" of type Sql`) {
		t.Errorf("error of the task = %q, want a missing connection string", message)
	}
}

// A connection string may use the node's own resources, such as its certificate, folders and Unix
// sockets, only if an operator has saved it. The approval survives if a database administrator
// ("admin") saves the connection string unchanged. It is lost if the administrator changes the
// connection string, and does not return when the change is undone.
func TestConnectionStrings_UsingNodeResourcesRequiresOperator(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("starting a secured node is slow")
	}
	n, _ := startWithLeakyDestination(t, "--ServerUrl=https://127.0.0.1:0;http://127.0.0.1:0",
		"--Security.UnsecuredAccessAllowed=Local", "--Security.AllowedHosts=h;node;other",
		"--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true", "--Outgoing.AllowLoopback=true")
	callers := map[string]func(*http.Request){}
	for _, c := range n.CallerKinds(t) {
		callers[c.Name] = c.Authenticate
	}
	requestAs := func(caller string, status int, method, path, body string) apitest.Response {
		t.Helper()
		resp := n.DoTLS(n.Handler, callers[caller], method, path, body)
		if resp.Status != status {
			t.Fatalf("%s: %s %s: status %d, want %d: %s", caller, method, path, resp.Status, status, resp.Body)
		}
		return resp
	}
	const raven, lake = `{"Name":"b","Type":"Raven","Database":"db2","TopologyDiscoveryUrls":["https://b"]}`, `{"Name":"lake","Type":"Olap","LocalSettings":{"FolderPath":"/lake"}}`
	wantNodeCertificate := func(caller, body string, usesNodeCertificate bool) {
		t.Helper()
		want := fmt.Sprint("own certificate ", usesNodeCertificate, ", TLS false")
		requestAs(caller, 200, "POST", connectionStringsPath+"/test", body).WantField(t, want, "Note")
		requestAs(caller, 200, "PUT", connectionStringsPath, body)
		requestAs("admin", 200, "POST", connectionStringsPath+"/test?name=b", "").WantField(t, want, "Note")
	}
	wantNodeCertificate("admin", raven, false)
	wantNodeCertificate("operator", raven, true)
	wantNodeCertificate("admin", raven, true)
	wantNodeCertificate("admin", strings.Replace(raven, "db2", "db3", 1), false)
	wantNodeCertificate("admin", raven, false)

	requestAs("admin", 403, "PUT", connectionStringsPath, lake)
	requestAs("admin", 403, "POST", connectionStringsPath+"/test", lake)
	requestAs("admin", 403, "PUT", connectionStringsPath, strings.Replace(warehouseConnection, "Host=db", "Host=/run/postgresql", 1))
	requestAs("admin", 200, "PUT", connectionStringsPath, warehouseConnection)
	if d, _ := n.Server.Cluster().State().Database("db1"); strings.Contains(string(d.ConnectionStrings[1].Secrets), "hunter") {
		t.Error("the cluster state contains the password in plaintext")
	}
	if log := wantNoSecret(t, requestAs("cluster admin", 200, "GET", "/admin/audit", "")).Body; !strings.Contains(log, "db:5432/dw") {
		t.Errorf("the audit log does not contain the destination db:5432/dw: %.500s", log)
	}
}

func TestOfficialClients_StoreIncompleteDefinitionsWithWarning(t *testing.T) {
	t.Parallel()
	n, attempts := startWithLeakyDestination(t)
	official := []string{"Raven-Client-Version", "5.4.0"}
	wantWarning := func(path, body, want string) apitest.Response {
		t.Helper()
		n.Want(400, "PUT", path, body)
		resp := wantNoSecret(t, n.Want(200, "PUT", path, body, official...))
		if got := fmt.Sprint(resp.Get(t, "Warnings", 0)); !strings.Contains(got, want) {
			t.Errorf("%s: warning = %q, want %q in it", body, got, want)
		}
		return resp
	}
	for typ, settings := range map[string]string{
		"Sql": `,"FactoryName":"Npgsql","ConnectionString":"hunter2"`, "Queue": `,"BrokerType":"Kafka"`,
		"Olap": "", "Raven": "", "ElasticSearch": "",
	} {
		wantWarning(connectionStringsPath, `{"Name":"dw","Type":"`+typ+`"`+settings+`}`, "cannot use")
		n.Want(400, "POST", connectionStringsPath+"/test?name=dw&type="+typ, "")
	}
	wantNoSecret(t, n.Want(200, "GET", connectionStringsPath, ""))
	const exposed = `{"Name":"r","Type":"Raven","TopologyDiscoveryUrls":["http://u:hunter2@db"]}`
	n.Want(400, "PUT", connectionStringsPath, exposed, official...)

	const etlPath = "/databases/db1/admin/etl"
	task := wantWarning(etlPath, strings.Replace(warehouseTask, "loadToOrders", "loadToBills", 1), `SqlTables has no "Bills"`)
	n.Want(200, "GET", "/databases/db1/tasks", "")
	n.Want(200, "PUT", fmt.Sprint(etlPath, "?id=", task.Get(t, "TaskId")), warehouseTask)
	n.Want(200, "PUT", connectionStringsPath, warehouseConnection)
	if got := <-attempts; !strings.HasPrefix(got, "Host=db") {
		t.Errorf("the task first connected to %q, want the complete connection string", got)
	}
}
