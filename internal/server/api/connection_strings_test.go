package api_test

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
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

const (
	connectionStrings = "/databases/db1/admin/connection-strings"
	warehouse         = `{"Name":"dw","Type":"Sql","FactoryName":"Npgsql","ConnectionString":"Host=db;Database=dw;Password=hunter2"}`
	warehouseTask     = `{"Name":"orders","EtlType":"Sql","ConnectionStringName":"dw","Novel":{"a":1},"SqlTables":[{"TableName":"Orders","DocumentIdColumn":"Id"}],
		"Transforms":[{"Name":"t","Collections":["Orders"],"Script":"loadToOrders({})"}]}`
)

// telltale is a destination that connects to nothing, and repeats its secret in all that it says.
type telltale struct {
	load.Destination
	o     load.Options
	begun chan<- string
}

func (d telltale) Check(context.Context) load.Report {
	text := d.o.Connection.ConnectionString
	return load.Report{Reachable: strings.HasSuffix(text, "=hunter2"), Error: text, Missing: []string{text}, Note: fmt.Sprint("own certificate ", d.o.Certificate != nil, ", TLS ", d.o.RequireTLS)}
}

func (d telltale) Begin(context.Context, uint64) (load.Resume, error) {
	select {
	case d.begun <- d.o.Connection.ConnectionString:
	default:
	}
	return load.Resume{}, errors.New("cannot connect to " + d.o.Connection.ConnectionString)
}

func (telltale) Close() {}

func startWithTelltale(t *testing.T, settings ...string) (n *node, begun <-chan string) {
	t.Helper()
	cfg, _, err := config.Parse(append(settings, "--DataDir=data"), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	texts := make(chan string, 64) // more than a test makes attempts
	driver := func(o load.Options) (load.Destination, error) { return telltale{o: o, begun: texts}, nil }
	o := server.Options{Config: cfg, FS: memfs.New(memfs.WithoutCrashes()), Drivers: load.Drivers{load.PostgreSQL: driver, load.Rookery: driver}}
	return startNodeOf(t, api.New, o), texts
}

func (a answer) wantNoSecret(t *testing.T) answer {
	t.Helper()
	if strings.Contains(a.body, "hunter") {
		t.Errorf("a secret is in %s", a.body)
	}
	return a
}

func TestConnectionStrings_KeepTheirSecrets(t *testing.T) {
	n, _ := startWithTelltale(t)
	n.want(http.StatusBadRequest, "DELETE", connectionStrings+"?connectionString=dw&type=Sql", "")
	n.want(http.StatusBadRequest, "PUT", connectionStrings, strings.Replace(warehouse, "=hunter2", "=a;hunter2", 1)).wantNoSecret(t).wantError(t, "BadRequestException", "at byte 32")
	if v := n.server.Cluster().State().ClusterVersion(); v != state.FirstVersion {
		t.Errorf("mistakes have raised the cluster version to %d", v)
	}
	n.want(http.StatusOK, "PUT", connectionStrings, warehouse)
	n.want(http.StatusOK, "GET", connectionStrings+"?connectionStringName=dw&type=Sql", "").wantMember(t, "Host=db;Database=dw;Password=***", "SqlConnectionStrings", "dw", "ConnectionString")
	n.want(http.StatusOK, "GET", connectionStrings+"?connectionStringName=dw&type=Raven", "").wantMember(t, nil, "SqlConnectionStrings", "dw")

	masked := strings.Replace(warehouse, "hunter2", "***", 1)
	n.want(http.StatusOK, "PUT", connectionStrings, strings.Replace(masked, "=dw", "=other", 1))
	n.want(http.StatusOK, "POST", connectionStrings+"/test?name=dw", "").wantNoSecret(t).wantMember(t, true, "Reachable")
	n.want(http.StatusOK, "POST", connectionStrings+"/test", masked).wantNoSecret(t).wantMember(t, true, "Reachable")
	elsewhere := strings.Replace(masked, "=db", "=elsewhere", 1)
	n.want(http.StatusBadRequest, "PUT", connectionStrings, elsewhere).wantError(t, "BadRequestException", "send the secret itself")
	n.want(http.StatusBadRequest, "POST", connectionStrings+"/test", elsewhere)
	n.want(http.StatusBadRequest, "POST", connectionStrings+"/test", strings.Replace(warehouse, "Npgsql", "System.Data.SqlClient", 1)).wantError(t, "BadRequestException", "does not include")
	n.want(http.StatusBadRequest, "POST", connectionStrings+"/test?name=d&type=Sql", "").wantError(t, "BadRequestException", `no connection string "d" of type Sql; there is "dw"`)
	n.want(http.StatusOK, "DELETE", connectionStrings+"?connectionString=dw", "")
}

func TestOngoingTasks_LifeCycle(t *testing.T) {
	const db = "/databases/db1"
	n, begun := startWithTelltale(t)
	n.want(http.StatusBadRequest, "PUT", db+"/admin/etl", warehouseTask).wantError(t, "BadRequestException", `no connection string "dw"`)
	n.want(http.StatusOK, "PUT", connectionStrings, warehouse)
	n.want(http.StatusCreated, "PUT", docs+"?id=o", `{"@metadata":{"@collection":"Orders"}}`)
	first := n.ask("PUT", db+"/admin/etl", warehouseTask).get(t, "TaskId")
	<-begun
	n.want(http.StatusOK, "PUT", connectionStrings, strings.Replace(warehouse, "hunter2", "hunter3", 1))
	for text := range begun { // the task starts again with the new password
		if strings.HasSuffix(text, "hunter3") {
			break
		}
	}
	n.want(http.StatusConflict, "DELETE", connectionStrings+"?connectionString=dw&type=Sql", "").wantError(t, "ConcurrencyException", `is used by "orders"`)

	update, renamed := fmt.Sprint(db, "/admin/etl?raft-request-id=r1&id=", first), strings.Replace(warehouseTask, `"orders"`, `"sales"`, 1)
	id := n.ask("PUT", update, renamed).get(t, "TaskId")
	if again := n.ask("PUT", update, renamed).get(t, "TaskId"); id == nil || id == first || again != id {
		t.Fatalf("the IDs are %v, %v and, for the repeated request, %v", first, id, again)
	}
	n.want(http.StatusNotFound, "GET", fmt.Sprint(db, "/task?type=SqlEtl&key=", first), "")
	n.want(http.StatusNotFound, "GET", db+"/task?type=RavenEtl&taskName=sales", "")
	n.want(http.StatusOK, "POST", db+"/admin/tasks/state?type=SqlEtl&key=undefined&taskName=sales&disable=true", "").wantMember(t, id, "TaskId")
	info := n.want(http.StatusOK, "GET", fmt.Sprint(db, "/task?type=SqlEtl&key=", id), "").wantNoSecret(t)
	info.wantMember(t, "Disabled", "TaskState")
	info.wantMember(t, 1.0, "Configuration", "Novel", "a")
	n.want(http.StatusOK, "GET", db+"/tasks", "").wantNoSecret(t).wantMember(t, "db:5432", "OngoingTasks", 0, "DestinationServer")
	status := n.want(http.StatusOK, "GET", db+"/tasks/status", "").wantNoSecret(t)
	status.wantMember(t, "db:5432/dw", "Tasks", 0, "Target", "Location")
	status.wantMember(t, "Paused", "Tasks", 0, "Details", "Status")
	n.want(http.StatusOK, "POST", db+"/admin/tasks/restart?name=sales", "").wantMember(t, id, "Task", "TaskId")
	n.want(http.StatusOK, "GET", db+"/admin/tasks/history?name=sales", "").wantMember(t, "orders", "Results", 1, "Definition", "Name")

	remove := fmt.Sprint(db, "/admin/tasks?type=SqlEtl&id=", id)
	for range 2 {
		n.want(http.StatusOK, "DELETE", remove+"&raft-request-id=r2", "").wantMember(t, id, "TaskId")
	}
	n.want(http.StatusBadRequest, "DELETE", remove, "")
}

func TestRecord_ShowsOngoingTasksAndTakesThemBack(t *testing.T) {
	const record = "/admin/databases?name=db1"
	n, _ := startWithTelltale(t)
	kept := state.PutRecordFields{Name: "db1", Fields: []byte(`{"SqlEtls":[{"Name":"old"}],"SqlConnectionStrings":{"old":{"FactoryName":"Npgsql","ConnectionString":"Password=of old"}}}`)}
	if _, err := n.server.PutRecordFields(t.Context(), "", kept); err != nil { // as an earlier release did
		t.Fatal(err)
	}
	putBack := func(status int, from, to string) (stored *state.Database) {
		t.Helper()
		read := n.want(http.StatusOK, "GET", record, "").wantNoSecret(t)
		if !strings.Contains(read.body, from) {
			t.Fatalf("%s is not in %s", from, read.body)
		}
		n.want(status, "PUT", record, strings.Replace(read.body, from, to, 1), "ETag", read.etag(t))
		stored, _ = n.server.Cluster().State().Database("db1")
		return stored
	}
	d := putBack(http.StatusCreated, `"SqlConnectionStrings":{`, `"SqlConnectionStrings":{"dw":`+warehouse+`,`)
	if len(d.ConnectionStrings) != 1 || strings.Contains(string(d.AppendRecord(nil, nil)), "hunter") {
		t.Fatalf("a password that came with the record is kept there: %s", d.AppendRecord(nil, nil))
	}
	n.ask("PUT", "/databases/db1/admin/etl", warehouseTask)
	before := putBack(http.StatusConflict, "loadToOrders({})", "loadToOrders(this)")
	putBack(http.StatusBadRequest, "Host=db", "Host=elsewhere")
	putBack(http.StatusCreated, `"Novel":{"a":1}`, `"MentorName":null`) // as a client with types does
	after := putBack(http.StatusCreated, "", "")
	if got, want := state.MustMarshal([]any{after.Ongoing, after.ConnectionStrings}), state.MustMarshal([]any{before.Ongoing, before.ConnectionStrings}); string(got) != string(want) {
		t.Errorf("got %s, want %s", got, want)
	}
	read := n.want(http.StatusOK, "GET", record, "")
	read.wantMember(t, "old", "SqlEtls", 1, "Name")
	read.wantMember(t, "Password=of old", "SqlConnectionStrings", "old", "ConnectionString")
	if tasks, _ := n.want(http.StatusOK, "GET", "/databases/db1/tasks/status", "").get(t, "Tasks").([]any); len(tasks) != 1 || len(read.get(t, "SqlEtls").([]any)) != 2 {
		t.Errorf("got the tasks %v, and in the record %v", tasks, read.get(t, "SqlEtls"))
	}

	n.want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{"SqlConnectionStrings":{"dw":`+warehouse+`}}`)
	n.want(http.StatusOK, "POST", "/databases/db2/admin/connection-strings/test?name=dw", "").wantMember(t, true, "Reachable")
}

func TestTransfer_BringsOngoingTasksDisabled(t *testing.T) {
	n, _ := startWithTelltale(t)
	n.want(http.StatusOK, "PUT", connectionStrings, warehouse)
	n.ask("PUT", "/databases/db1/admin/etl", warehouseTask)
	file := n.want(http.StatusOK, "POST", "/databases/db1/smuggler/export?compression=none", "").wantNoSecret(t).body
	n.want(http.StatusCreated, "PUT", "/admin/databases?name=db2", `{}`)
	for _, want := range []string{"was imported disabled", "already exists"} {
		if done := n.want(http.StatusOK, "POST", "/databases/db2/smuggler/import", file); !strings.Contains(done.body, want) {
			t.Errorf("got %s, want %q", done.body, want)
		}
	}
	info := n.want(http.StatusOK, "GET", "/databases/db2/task?type=SqlEtl&taskName=orders", "")
	info.wantMember(t, "Disabled", "TaskState")
	if why, _ := info.get(t, "Error").(string); !strings.HasPrefix(why, `no connection string "dw" of type Sql`) {
		t.Errorf("the task says %q", why)
	}
}

func TestConnectionStrings_NeedAnOperatorToActAsTheNode(t *testing.T) {
	if testing.Short() {
		t.Skip("securing a node takes long")
	}
	n, _ := startWithTelltale(t, "--ServerUrl=https://127.0.0.1:0;http://127.0.0.1:0", "--Security.UnsecuredAccessAllowed=Local", "--Security.AllowedHosts=h;node;other",
		"--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true")
	callers := map[string]func(*http.Request){}
	for _, c := range n.callerKinds(t) {
		callers[c.name] = c.sign
	}
	as := func(who string, status int, method, path, body string) answer {
		t.Helper()
		a := n.overTLS(n.handler, callers[who], method, path, body)
		if a.status != status {
			t.Fatalf("%s: %s %s: status %d, want %d: %s", who, method, path, a.status, status, a.body)
		}
		return a
	}
	const raven, lake = `{"Name":"b","Type":"Raven","Database":"db2","TopologyDiscoveryUrls":["https://b"]}`, `{"Name":"lake","Type":"Olap","LocalSettings":{"FolderPath":"/lake"}}`
	f := func(who, body string, asNode bool) {
		t.Helper()
		want := fmt.Sprint("own certificate ", asNode, ", TLS false")
		as(who, 200, "POST", connectionStrings+"/test", body).wantMember(t, want, "Note")
		as(who, 200, "PUT", connectionStrings, body)
		as("admin", 200, "POST", connectionStrings+"/test?name=b", "").wantMember(t, want, "Note")
	}
	f("admin", raven, false)
	f("operator", raven, true)
	f("admin", raven, true)
	f("admin", strings.Replace(raven, "db2", "db3", 1), false)
	f("admin", raven, false)

	as("admin", 403, "PUT", connectionStrings, lake)
	as("admin", 403, "POST", connectionStrings+"/test", lake)
	as("admin", 403, "PUT", connectionStrings, strings.Replace(warehouse, "Host=db", "Host=/run/postgresql", 1))
	as("admin", 200, "PUT", connectionStrings, warehouse)
	if d, _ := n.server.Cluster().State().Database("db1"); strings.Contains(string(d.ConnectionStrings[1].Secrets), "hunter") {
		t.Error("the cluster's state has the password in clear")
	}
	if log := as("cluster admin", 200, "GET", "/admin/audit", "").wantNoSecret(t).body; !strings.Contains(log, "db:5432/dw") {
		t.Errorf("the audit log does not say where the data goes: %.500s", log)
	}
}
