//go:build operations

package operations_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/rookerydb/rookery/test/nodes"
	"github.com/rookerydb/rookery/test/thirdparty"
)

// The test needs Debian's packages of Zabbix, whose paths it knows.
func TestZabbix_TemplateDiscoversDatabasesAndFiresTriggers(t *testing.T) {
	t.Parallel()
	t.Cleanup(thirdparty.StopAll) // no other test of this package uses thirdparty.Server
	dbPort := startZabbixDatabase(t)
	api := startZabbixFrontend(t, dbPort)
	c := nodes.Start(t, nodes.Options{Binary: rookeryBinary()})

	create := nodes.Object{"createMissing": true}
	api.call("configuration.import", nodes.Object{
		"format": "yaml",
		"source": readText(t, deployPath(t, "zabbix/rookery.yaml")),
		"rules":  nodes.Object{"groups": create, "templates": create, "items": create, "triggers": create, "discoveryRules": create},
	}, nil)
	var templates, groups []nodes.Object
	api.call("template.get", nodes.Object{"output": []string{"templateid"}, "filter": nodes.Object{"host": "Rookery"}}, &templates)
	api.call("hostgroup.get", nodes.Object{"output": []string{"groupid"}, "limit": 1}, &groups)
	api.call("host.create", nodes.Object{"host": "A", "templates": templates, "groups": groups, "macros": []nodes.Object{
		{"macro": "{$ROOKERY.URL}", "value": c.PublicURLs()[0]},
		{"macro": "{$ROOKERY.INTERVAL}", "value": "2s"},
	}}, nil)
	startZabbixServer(t, dbPort)

	thirdparty.Await(t, "the database is discovered, and all items are supported", func() error {
		type item struct{ Name, LastValue, Error string }
		var items []item
		api.call("item.get", nodes.Object{"host": "A", "output": []string{"name", "lastvalue", "error"}}, &items)
		if slices.ContainsFunc(items, func(i item) bool { return i.Error != "" }) ||
			!slices.Contains(items, item{Name: "db: database_members", LastValue: "3"}) {
			return fmt.Errorf("got the items %q", items)
		}
		return nil
	})
	api.awaitTrigger("RookeryDown", "0")
	api.awaitTrigger("RookeryNodeDown", "0")
	c.Kill(2)
	api.awaitTrigger("RookeryNodeDown", "1")
	c.Restart(2)
	api.awaitTrigger("RookeryNodeDown", "0")
	c.Kill(0)
	api.awaitTrigger("RookeryDown", "1")
}

// startZabbixDatabase starts PostgreSQL with Zabbix's schema. It disables the hosts in the initial
// data, so that Zabbix polls nothing but the test's node.
func startZabbixDatabase(t *testing.T) (port string) {
	t.Helper()
	postgres := &thirdparty.Server{
		Name: "postgres", Signal: syscall.SIGQUIT,
		Prepare: func(t *testing.T, dir string) {
			t.Helper()
			runToSuccess(t, thirdparty.Unprivileged(t, dir,
				exec.Command("initdb", "-D", "data", "-U", "postgres", "-E", "UTF8", "--no-locale", "--no-sync", "-A", "trust")))
		},
		Command: func(t *testing.T, dir, port string) *exec.Cmd {
			t.Helper()
			return thirdparty.Unprivileged(t, dir, exec.Command("postgres", "-D", "data", "-h", "127.0.0.1", "-p", port, "-k", "", "-F"))
		},
	}
	_, port, _ = net.SplitHostPort(postgres.Address(t))
	thirdparty.Await(t, "PostgreSQL is ready", func() error { return exec.Command("pg_isready", "-h", "127.0.0.1", "-p", port).Run() })
	runToSuccess(t, exec.Command("bash", "-o", "pipefail", "-c", `zcat /usr/share/zabbix-server-pgsql/{schema,images,data}.sql.gz |
		psql -q -h 127.0.0.1 -p "$0" -U postgres -v ON_ERROR_STOP=1 -f - -c 'update hosts set status = 1 where status = 0'`, port))
	return port
}

// startZabbixServer starts a server without trappers, which therefore listens on no port.
func startZabbixServer(t *testing.T, dbPort string) {
	t.Helper()
	dir := t.TempDir()
	writeText(t, dir+"/zabbix.conf", strings.Join([]string{
		"StartTrappers=0", "LogType=console", "DebugLevel=2", "AllowRoot=1", "CacheUpdateFrequency=3",
		"PidFile=pid", "SocketDir=.", "TmpDir=.", // the full path would be too long for a socket
		"DBHost=127.0.0.1", "DBPort=" + dbPort, "DBName=postgres", "DBUser=postgres",
	}, "\n"))
	cmd := exec.CommandContext(t.Context(), "zabbix_server", "--foreground", "--config", dir+"/zabbix.conf")
	cmd.Dir = dir
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
}

// zabbixAPI is a session of the JSON-RPC API of Zabbix's frontend.
type zabbixAPI struct {
	t       *testing.T
	url     string
	session *string
}

// startZabbixFrontend serves a copy of the frontend, changed to read the test's configuration.
func startZabbixFrontend(t *testing.T, dbPort string) *zabbixAPI {
	t.Helper()
	dir := t.TempDir()
	runToSuccess(t, exec.Command("cp", "-r", "/usr/share/zabbix", dir))
	loader := dir + "/zabbix/include/classes/core/CConfigFile.php"
	before, after, ok := strings.Cut(readText(t, loader), "/etc/zabbix/zabbix.conf.php")
	if !ok {
		t.Fatalf("%s does not have the expected path of the configuration", loader)
	}
	writeText(t, loader, before+dir+"/conf.php"+after)
	writeText(t, dir+"/conf.php", `<?php $DB = ['TYPE' => 'POSTGRESQL', 'SERVER' => '127.0.0.1', 'PORT' => '`+dbPort+
		`', 'DATABASE' => 'postgres', 'USER' => 'postgres', 'PASSWORD' => '', 'DOUBLE_IEEE754' => true];`)
	address := startMonitoringProgram(t, func(port string) *exec.Cmd {
		return exec.Command("php", "-S", "127.0.0.1:"+port, "-t", dir+"/zabbix")
	})
	api := &zabbixAPI{t: t, url: "http://" + address + "/api_jsonrpc.php"}
	api.call("user.login", nodes.Object{"username": "Admin", "password": "zabbix"}, &api.session)
	return api
}

func (z *zabbixAPI) call(method string, params nodes.Object, result any) {
	z.t.Helper()
	body, _ := json.Marshal(nodes.Object{"jsonrpc": "2.0", "id": 1, "method": method, "params": params, "auth": z.session})
	resp, err := http.Post(z.url, "application/json-rpc", bytes.NewReader(body))
	if err != nil {
		z.t.Fatal(err)
	}
	defer resp.Body.Close()
	reply := struct{ Result, Error any }{Result: result}
	if err := json.NewDecoder(resp.Body).Decode(&reply); err != nil || reply.Error != nil {
		z.t.Fatalf("%s: %v, %v", method, err, reply.Error)
	}
}

// awaitTrigger waits until a trigger has the value "0" (OK) or "1" (problem).
func (z *zabbixAPI) awaitTrigger(name, value string) {
	z.t.Helper()
	thirdparty.Await(z.t, name+" is "+value, func() error {
		var triggers []struct{ Value, Error string }
		z.call("trigger.get", nodes.Object{"host": "A", "filter": nodes.Object{"description": name}}, &triggers)
		if len(triggers) != 1 || triggers[0].Value != value {
			return fmt.Errorf("got %q", triggers)
		}
		return nil
	})
}
