//go:build operations

package operations_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/test/thirdparty"
)

// exporterNode is a secured node that also has an open HTTP port.
type exporterNode struct {
	*nodetest.Node
	t        *testing.T
	plainURL string
}

func startExporterNode(t *testing.T, dir string, settings ...string) exporterNode {
	t.Helper()
	plain := thirdparty.Listen(t)
	settings = append(settings,
		"--ServerUrl=https://127.0.0.1:0;http://127.0.0.1:0", "--Security.UnsecuredAccessAllowed=Local")
	n, err := nodetest.TryStart(t, dir, func(o *node.Options) {
		o.Listeners = append(o.Listeners, plain)
		o.Machine = new(memory.Detect(os.DirFS("/")))
	}, settings...)
	if err != nil {
		t.Fatal(err)
	}
	return exporterNode{Node: n, t: t, plainURL: "http://" + plain.Addr().String()}
}

// addDatabase creates a database with two documents and an index.
func (n exporterNode) addDatabase(name string) {
	put := func(path, body string) { n.WantStatus(n.Admin, 201, "PUT", path, body) }
	put("/admin/databases?name="+name, `{"DatabaseName":"`+name+`"}`)
	put("/databases/"+name+"/docs?id=a", `{"Name":"Ann","@metadata":{"@collection":"Users"}}`)
	put("/databases/"+name+"/docs?id=b", `{"@metadata":{"@collection":"é \"odd\"} \\"}}`)
	put("/databases/"+name+"/admin/indexes",
		`{"Indexes":[{"Name":"Users/ByName","Maps":["from u in docs.Users select new { u.Name }"]}]}`)
	n.Server.Monitor().Sampler().SampleNow(n.t.Context())
}

// awaitOutput waits until the result of read contains all substrings.
func (n exporterNode) awaitOutput(read func() string, substrings ...string) {
	n.t.Helper()
	thirdparty.Await(n.t, "the output", func() error {
		output := read()
		for _, want := range substrings {
			if !strings.Contains(output, want) {
				return fmt.Errorf("%s is missing from:\n%s", want, output)
			}
		}
		return nil
	})
}

func TestMetrics_PassPromtool(t *testing.T) {
	n := startExporterNode(t, t.TempDir())
	n.addDatabase("Shop")
	check := func(path string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "promtool", "check", "metrics")
		cmd.Stdin = strings.NewReader(n.WantStatus(n.Admin, 200, "GET", path, ""))
		output, err := cmd.CombinedOutput()
		return string(output), err
	}
	if output, err := check("/metrics"); err != nil {
		t.Errorf("%v: %s", err, output)
	}
	output, _ := check("/admin/monitoring/v1/prometheus")
	for line := range strings.Lines(output) {
		if !strings.Contains(line, `should not have "_count" suffix`) { // RavenDB chose these names
			t.Error(line)
		}
	}
}

func TestPrometheus_ScrapesNativeHistogramsWithToken(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	write("scraper-token", "first-token-0123456789")
	n := startExporterNode(t, t.TempDir(), "--Monitoring.TokenFile="+write("token", "first-token-0123456789"))
	n.addDatabase("Shop")
	config := write("prometheus.yml", fmt.Sprintf(`
scrape_configs:
- job_name: rookery
  scrape_interval: 1s
  scheme: https
  tls_config: {ca_file: %q}
  authorization: {credentials_file: scraper-token}
  static_configs: [{targets: [%q]}]
`, n.Server.Security().FilePath(security.AuthoritiesFile), strings.TrimPrefix(n.URL, "https://")))
	address, _ := thirdparty.Start(t, func(port string) *exec.Cmd {
		return exec.Command("prometheus", "--config.file="+config, "--storage.tsdb.path="+filepath.Join(dir, "data"),
			"--web.listen-address=127.0.0.1:"+port, "--enable-feature=native-histograms")
	})
	awaitResult := func(query string) {
		t.Helper()
		n.awaitOutput(func() string {
			response, err := http.Get("http://" + address + "/api/v1/query?query=" + url.QueryEscape(query))
			if err != nil {
				return err.Error()
			}
			defer response.Body.Close()
			body, _ := io.ReadAll(response.Body)
			return string(body)
		}, `"value"`)
	}
	awaitResult(`histogram_quantile(0.5, rookery_database_commit_duration_seconds{database="Shop"}) > 0 < 60`)
	awaitResult(`time() - process_start_time_seconds > 0 < 7200`)
	write("token", "second-token-0123456789")
	awaitResult("up == 0")
	write("scraper-token", "second-token-0123456789")
	awaitResult("up == 1")
}

// The program telegraf-ravendb is built from the directory telegraf.
func TestTelegraf_DecodesAllRoutes(t *testing.T) {
	n := startExporterNode(t, t.TempDir())
	for _, name := range []string{"Other", "Shop", "Stock"} {
		n.addDatabase(name)
	}
	output, err := exec.CommandContext(t.Context(), "telegraf-ravendb", n.plainURL, "Shop", "Stock").CombinedOutput()
	var measurements []struct {
		Name   string
		Tags   map[string]string
		Fields map[string]any
	}
	if err != nil || json.Unmarshal(output, &measurements) != nil {
		t.Fatalf("%v: %s", err, output)
	}
	got := map[string]any{}
	for _, m := range measurements {
		for field, value := range m.Fields {
			got[m.Name+"/"+m.Tags["database_name"]+"/"+field] = value
		}
	}
	for key, want := range map[string]any{
		"server//cluster_node_state":       "Leader",
		"server//databases_loaded_count":   3.0,
		"server//server_process_id":        float64(os.Getpid()),
		"databases/Shop/counts_documents":  2.0,
		"databases/Stock/indexes_count":    1.0,
		"databases/Other/counts_documents": nil,
		"indexes/Shop/type":                "Map",
		"collections/Shop/documents_count": 1.0,
	} {
		if got["ravendb_"+key] != want {
			t.Errorf("%s: got %v, want %v", key, got["ravendb_"+key], want)
		}
	}
	for _, key := range []string{
		"server//memory_allocated_in_mb", "server//disk_total_free_space_in_mb", "server//network_total_requests",
		"server//certificate_server_certificate_expiration_left_in_sec",
	} {
		if value, _ := got["ravendb_"+key].(float64); value <= 0 {
			t.Errorf("%s: got %v, want a positive number", key, got["ravendb_"+key])
		}
	}
}

const ravenOID = ".1.3.6.1.4.1.45751.1.1"

func snmpSettings(settings string) (args []string) {
	const common = "Enabled=true Port=0 Community=secret-community PrivacyPassword=secret-privacy "
	for setting := range strings.FieldsSeq(common + settings) {
		args = append(args, "--Monitoring.Snmp."+setting)
	}
	return args
}

// snmp returns a function that runs a command of Net-SNMP against the node, and returns its output.
func (n exporterNode) snmp(command string, operands ...string) func() string {
	log := n.Log.Await(n.t, "started the SNMP agent")
	address := regexp.MustCompile(`SNMP agent" address=(\S+)`).FindStringSubmatch(log)[1]
	args := append(strings.Fields(command+" -On -r 1 -t 0.5 "+address), operands...)
	return func() string {
		cmd := exec.CommandContext(n.t.Context(), args[0], args[1:]...)
		cmd.Env = append(os.Environ(), "MIBS=", "SNMP_PERSISTENT_DIR="+n.t.TempDir())
		output, err := cmd.CombinedOutput()
		return fmt.Sprintf("%s\nerror: %v", output, err)
	}
}

func TestSNMP_RespondsOnlyToCorrectCredentials(t *testing.T) {
	n := startExporterNode(t, t.TempDir(), snmpSettings("AuthenticationProtocol=SHA256 PrivacyProtocol=AES")...)
	n.addDatabase("Shop")
	n.WantStatus(n.Admin, 201, "PUT", "/databases/Shop/admin/indexes",
		`{"Indexes":[{"Name":"Users/Failing","Maps":["map('Users', u => ({ Name: u.Name.missing() }))"]}]}`)
	const v2c = " -v2c -c secret-community"
	const v3 = " -v3 -u ravendb -l authPriv -a SHA-256 -A secret-community -x AES -X secret-privacy"
	for _, command := range []string{"snmpwalk" + v2c, "snmpbulkwalk -Cr1000" + v2c, "snmpwalk" + v3, "snmpbulkwalk" + v3} {
		n.awaitOutput(n.snmp(command, ".1.3"), "error: <nil>", ".1.3.6.1.2.1.1.3.0 = Timeticks",
			ravenOID+".5.2.1.1.4 = Gauge32: 2\n", ravenOID+`.5.2.1.4.1.2 = STRING: "Users/ByName"`)
	}
	n.awaitOutput(n.snmp("snmpwalk"+v3, ".1.3.6.1.4.1.8072.9999.9999.2"), `"IndexErrors"`, `"Users/Failing"`)
	n.awaitOutput(n.snmp("snmpset"+v2c, ravenOID+".3.1.1", "s", "B"), "noAccess")
	for _, wrong := range []string{
		" -v2c -c ravendb", " -v1 -c secret-community", v3 + " -u other", v3 + " -A wrong-password",
		v3 + " -X wrong-password", v3 + " -l authNoPriv", v3 + " -l noAuthNoPriv",
	} {
		if got := n.snmp("snmpwalk"+wrong, ".1.3")(); !strings.Contains(got, "Timeout") || strings.Contains(got, " = ") {
			t.Errorf("snmpwalk%s: got %s, want a timeout", wrong, got)
		}
	}
}

func TestSNMP_SupportsEveryProtocol(t *testing.T) {
	for settings, flags := range map[string]string{
		"SHA1":                          "SHA -l authNoPriv",
		"MD5 PrivacyProtocol=DES":       "MD5 -l authPriv -x DES",
		"SHA1 PrivacyProtocol=AES256":   "SHA -l authPriv -x AES-256",
		"SHA224 PrivacyProtocol=AES":    "SHA-224 -l authPriv -x AES",
		"SHA384 PrivacyProtocol=AES192": "SHA-384 -l authPriv -x AES-192",
		"SHA512 PrivacyProtocol=AES256": "SHA-512 -l authPriv -x AES-256",
	} {
		t.Run(settings, func(t *testing.T) {
			n := startExporterNode(t, t.TempDir(), snmpSettings("SupportedVersions=V3 AuthenticationProtocol="+settings)...)
			command := "snmpget -v3 -u ravendb -A secret-community -X secret-privacy -a " + flags
			n.awaitOutput(n.snmp(command, ravenOID+".3.1.1"), `STRING: "A"`)
		})
	}
}

func TestSNMP_KeepsNumbersAfterRestart(t *testing.T) {
	const walk = "snmpbulkwalk -v2c -c secret-community"
	n := startExporterNode(t, t.TempDir(), snmpSettings("SupportedVersions=V2C")...)
	n.addDatabase("Stock")
	n.awaitOutput(n.snmp(walk, ravenOID), `.5.2.1.1.1 = STRING: "Stock"`)
	n.addDatabase("Archive")
	n.awaitOutput(n.snmp(walk, ravenOID), `.5.2.2.1.1 = STRING: "Archive"`)
	n.Close()
	n = startExporterNode(t, n.Dir, snmpSettings("")...)
	n.awaitOutput(n.snmp(walk, ravenOID), `.5.2.1.1.1 = STRING: "Stock"`, `.5.2.2.1.1 = STRING: "Archive"`)
}

func TestSNMP_BusyPortStopsOnlyANodeWithAnExplicitAddress(t *testing.T) {
	busy, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	port := fmt.Sprint("Port=", busy.LocalAddr().(*net.UDPAddr).Port)
	nodetest.Start(t, t.TempDir(), snmpSettings(port)...).Log.Await(t, "failed to start the SNMP agent")
	_, err = nodetest.TryStart(t, t.TempDir(), nil, snmpSettings(port+" Address=127.0.0.1")...)
	if err == nil || !strings.Contains(err.Error(), "Monitoring.Snmp.Port") {
		t.Errorf("got %v, want an error that names the setting", err)
	}
}

// The MIB imports standard modules, which Debian has in the package erlang-snmp. On other systems,
// set SMIPATH to their directory.
func TestMIB_PassesSmilint(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "smilint", "-l", "4", "../../deploy/snmp/ROOKERY-MIB.txt")
	if dirs, _ := filepath.Glob("/usr/lib/erlang/lib/snmp-*/mibs"); len(dirs) > 0 && os.Getenv("SMIPATH") == "" {
		cmd.Env = append(os.Environ(), "SMIPATH="+dirs[0])
	}
	if output, err := cmd.CombinedOutput(); err != nil || len(output) > 0 {
		t.Errorf("%v: %s", err, output)
	}
}
