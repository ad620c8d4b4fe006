//go:build operations

package operations_test

import (
	"encoding/json"
	"fmt"
	"net"
	"net/textproto"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/test/nodes"
	"github.com/rookerydb/rookery/test/thirdparty"
)

// The test configures Prometheus and Alertmanager with the files that the manual shows.
func TestPrometheus_MailsFaultsAndFillsDashboard(t *testing.T) {
	t.Parallel()
	c := nodes.Start(t, nodes.Options{Binary: rookeryBinary()})
	useEveryChartedFeature(t, c)
	mail := startMailSink(t)
	dir := t.TempDir()
	writeManualFile(t, dir, "alertmanager.yml",
		"mail.example:587", mail.address, "smtp_require_tls: true", "smtp_require_tls: false", "30s", "1s")
	alertmanager := startMonitoringProgram(t, func(port string) *exec.Cmd {
		return exec.Command("prometheus-alertmanager", "--config.file="+dir+"/alertmanager.yml", "--storage.path="+dir,
			"--cluster.listen-address=", "--web.listen-address=127.0.0.1:"+port)
	})
	writeManualFile(t, dir, "prometheus.yml",
		"a.example:8080, b.example:8080, c.example:8080", strings.ReplaceAll(strings.Join(c.PublicURLs(), ", "), "http://", ""),
		"alertmanager.example:9093", alertmanager, "rules.yml", deployPath(t, "prometheus/rules.yml"), "15s", "2s")
	prometheus := startMonitoringProgram(t, func(port string) *exec.Cmd {
		return exec.Command("prometheus", "--config.file="+dir+"/prometheus.yml", "--storage.tsdb.path="+dir+"/data",
			"--web.listen-address=127.0.0.1:"+port)
	})
	mail.await(t, "RookeryIndexErrors")

	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	if err := json.Unmarshal([]byte(readText(t, deployPath(t, "grafana/rookery.json"))), &dashboard); err != nil || len(dashboard.Panels) == 0 {
		t.Fatalf("the dashboard has no panels: %v", err)
	}
	variables := strings.NewReplacer("$namespace", ".*", "$job", ".*",
		"$instance", ".*", "$database", nodes.Database, "$__rate_interval", "1m")
	for _, panel := range dashboard.Panels {
		query := variables.Replace(panel.Targets[0].Expr)
		thirdparty.Await(t, query+" returns data", func() error {
			out, err := exec.Command("promtool", "query", "instant", "http://"+prometheus, query).CombinedOutput()
			if err != nil || !strings.Contains(string(out), "=>") {
				return fmt.Errorf("promtool printed %q", out)
			}
			return nil
		})
	}

	c.Kill(2)
	mail.await(t, "RookeryNodeDown")
	mail.await(t, "RookeryDown")
}

func TestPrometheus_HasRuleForEachAlert(t *testing.T) {
	t.Parallel()
	firing := func(series, value, at string, names ...string) nodes.Object {
		var samples []nodes.Object
		for _, name := range names {
			samples = append(samples, nodes.Object{"labels": `{alertname="` + name + `"}`, "value": 1})
		}
		return nodes.Object{
			"interval":     "5s",
			"input_series": []nodes.Object{{"series": series, "values": value + "+0x30"}},
			"promql_expr_test": []nodes.Object{
				{"expr": `count by (alertname) (ALERTS{alertstate="firing"})`, "eval_time": at, "exp_samples": samples},
			},
		}
	}
	tests := []nodes.Object{
		firing(`up{job="rookery"}`, "1", "2m"),
		firing(`up{job="rookery"}`, "0", "10s"),
		firing(`up{job="rookery"}`, "0", "15s", "RookeryDown"),
		firing(`up{job="other"}`, "0", "1m", "RookeryAbsent"),
	}
	for _, rule := range alert.Rules() {
		series := fmt.Sprintf(`rookery_alert_active{alert=%q,severity=%q}`, rule.Name, rule.Severity)
		if rule.Severity == alert.Hint {
			tests = append(tests, firing(series, "1", "5s"))
		} else {
			tests = append(tests, firing(series, "1", "5s", "Rookery"+string(rule.Name)))
		}
	}
	text, _ := json.Marshal(nodes.Object{
		"rule_files": []string{deployPath(t, "prometheus/rules.yml")}, "evaluation_interval": "5s", "tests": tests,
	})
	file := filepath.Join(t.TempDir(), "tests.yml")
	writeText(t, file, string(text))
	runToSuccess(t, exec.Command("promtool", "test", "rules", file))
}

// useEveryChartedFeature creates a document, a subscription, a backup, and an index that fails.
func useEveryChartedFeature(t *testing.T, c *nodes.Cluster) {
	t.Helper()
	var backup struct{ TaskID uint64 }
	send := func(request string, body, response any) {
		t.Helper()
		if err := c.Do(t.Context(), 0, request, body, response); err != nil {
			t.Fatalf("%s: %v", request, err)
		}
	}
	send("PUT docs?id=orders/1", nodes.Object{"@metadata": nodes.Object{"@collection": "Orders"}}, nil)
	send("PUT admin/indexes", nodes.Object{"Indexes": []nodes.Object{
		{"Name": "Failing", "Maps": []string{"map('Orders', o => { if (!o.City) throw 'no city'; return {City: o.City} })"}},
	}}, nil)
	send("PUT subscriptions", nodes.Object{"Name": "orders", "Query": "from Orders"}, nil)
	send("POST admin/periodic-backup", nodes.Object{
		"FullBackupFrequency": "0 2 * * *", "MentorNode": "A", "LocalSettings": nodes.Object{"FolderPath": t.TempDir()},
	}, &backup)
	send(fmt.Sprintf("POST admin/backup/database?isFullBackup=true&taskId=%d", backup.TaskID), nil, nil)
}

// writeManualFile copies the YAML block that starts with "# name" from the manual into dir. The
// replacements are pairs of old and new text.
func writeManualFile(t *testing.T, dir, name string, replacements ...string) {
	t.Helper()
	page := readText(t, "../../docs/operate/monitoring-systems.md")
	block := regexp.MustCompile("# " + name + "\n[^`]*").FindString(page)
	block = strings.NewReplacer(replacements...).Replace(block)
	if block == "" || strings.Contains(block, ".example:") {
		t.Fatalf("%s is missing, or still has an example address:\n%s", name, block)
	}
	writeText(t, filepath.Join(dir, name), block)
}

// mailSink is an SMTP server that records the subject of each message.
type mailSink struct {
	address string

	mu       sync.Mutex
	subjects []string
}

func startMailSink(t *testing.T) *mailSink {
	t.Helper()
	var serving sync.WaitGroup
	t.Cleanup(serving.Wait)
	listener := thirdparty.Listen(t)
	sink := &mailSink{address: listener.Addr().String()}
	serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			serving.Go(func() { sink.serve(conn) })
		}
	})
	return sink
}

func (s *mailSink) serve(conn net.Conn) {
	defer conn.Close()
	client := textproto.NewConn(conn)
	for reply := "220 ready"; client.PrintfLine("%s", reply) == nil; reply = "250 OK" {
		command, err := client.ReadLine()
		if err != nil || command == "QUIT" {
			_ = client.PrintfLine("221 closing")
			return
		}
		if command == "DATA" {
			_ = client.PrintfLine("354 send the message")
			header, _ := client.ReadMIMEHeader()
			_, _ = client.ReadDotBytes()
			s.mu.Lock()
			s.subjects = append(s.subjects, header.Get("Subject"))
			s.mu.Unlock()
		}
	}
}

func (s *mailSink) await(t *testing.T, alertName string) {
	t.Helper()
	thirdparty.Await(t, "a mail about "+alertName, func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !slices.ContainsFunc(s.subjects, func(subject string) bool { return strings.Contains(subject, alertName) }) {
			return fmt.Errorf("got the subjects %q", s.subjects)
		}
		return nil
	})
}
