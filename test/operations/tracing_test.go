//go:build operations

package operations_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/test/nodes"
	"github.com/rookerydb/rookery/test/thirdparty"
)

const sampledTraceID = "4bf92f3577b34da6a3ce929d0e0e4736"

// startCollector runs the OpenTelemetry collector. output returns what its debug exporter has
// printed so far.
func startCollector(t *testing.T) (url string, output func() string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "output")
	address, stop := thirdparty.Start(t, func(port string) *exec.Cmd {
		return exec.Command("otelcol", "--config", fmt.Sprintf(`yaml:
receivers: {otlp: {protocols: {http: {endpoint: "127.0.0.1:%s"}}}}
exporters: {debug: {verbosity: detailed}}
service:
  telemetry: {metrics: {level: none}, logs: {output_paths: [%q], sampling: {enabled: false}}}
  pipelines:
    traces: {receivers: [otlp], exporters: [debug]}
    metrics: {receivers: [otlp], exporters: [debug]}
`, port, path))
	})
	t.Cleanup(func() { stop() })
	return "http://" + address, func() string {
		text, _ := os.ReadFile(path) // the caller polls
		return string(text)
	}
}

// spanPaths describes each span of sampledTraceID in the collector's output by its ancestors, as in
// "commit@A > index@A". The key is the traceparent header of the span.
func spanPaths(output string) map[string]string {
	pattern := regexp.MustCompile(`rookery\.node: Str\((\w+)\)|Trace ID +: ` + sampledTraceID + `\s+Parent ID +: (\w+)\s+ID +: (\w+)\s+Name +: (.+)`)
	names, parents, node := map[string]string{}, map[string]string{}, ""
	for _, m := range pattern.FindAllStringSubmatch(output, -1) {
		if node = cmp.Or(m[1], node); m[1] == "" {
			names[m[3]], parents[m[3]] = m[4]+"@"+node, m[2]
		}
	}
	paths := map[string]string{}
	for id, path := range names {
		for parent := parents[id]; names[parent] != ""; parent = parents[parent] {
			path = names[parent] + " > " + path
		}
		paths["00-"+sampledTraceID+"-"+id+"-01"] = path
	}
	return paths
}

// putTraced stores an order with the Go client, whose hook adds the header.
func putTraced(t *testing.T, url string) {
	t.Helper()
	store, err := client.Open(t.Context(), client.Config{
		URLs: []string{url}, Database: nodes.Database,
		Trace: func(_ context.Context, r client.TraceRequest) func(client.TraceResult) {
			r.Header.Set("traceparent", "00-"+sampledTraceID+"-00f067aa0ba902b7-01")
			return nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close(t.Context())
	type Order struct{ Name string }
	if _, err := store.Put(t.Context(), &Order{Name: "hidden"}, "hidden/1"); err != nil {
		t.Fatal(err)
	}
}

// kafkaTraceparent returns the header of the first message of the topic "orders".
func kafkaTraceparent(t *testing.T, broker string) string {
	t.Helper()
	consumer, err := kgo.NewClient(kgo.SeedBrokers(broker), kgo.ConsumeTopics("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(t.Context(), thirdparty.WaitTimeout)
	defer cancel()
	for _, record := range consumer.PollRecords(ctx, 1).Records() {
		if i := slices.IndexFunc(record.Headers, func(h kgo.RecordHeader) bool { return h.Key == "traceparent" }); i >= 0 {
			return string(record.Headers[i].Value)
		}
	}
	return ""
}

func TestCollector_ReceivesTraceOfPutAndMetrics(t *testing.T) {
	endpoint, output := startCollector(t)
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", endpoint)
	t.Setenv("OTEL_EXPORTER_OTLP_COMPRESSION", "gzip")
	t.Setenv("OTEL_METRIC_EXPORT_INTERVAL", "1000")
	t.Setenv("OTEL_SERVICE_NAME", "shop-db")
	c := nodes.Start(t, nodes.Options{Binary: rookeryBinary(), Settings: []string{
		"--Monitoring.OpenTelemetry.Enabled=true", "--Monitoring.OpenTelemetry.SampleRatio=0", "--Outgoing.AllowLoopback=true",
	}})
	webhookHeaders := make(chan string, 100)
	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		webhookHeaders <- r.Header.Get("traceparent")
	}))
	defer webhook.Close()
	broker := kfake.MustCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
	defer broker.Close()

	for request, body := range map[string]string{
		"PUT /admin/databases?name=copy&replicationFactor=3": `{"DatabaseName":"copy"}`,
		"PUT admin/indexes": `{"Indexes":[{"Name":"ByName","Maps":["from o in docs.Orders select new { o.Name }"]}]}`,
		"PUT subscriptions": `{"Name":"orders","Query":"from Orders","MentorNode":"C","Webhook":{"Url":"` + webhook.URL + `"}}`,
	} {
		if err := c.Do(t.Context(), 0, request, json.RawMessage(body), nil); err != nil {
			t.Fatal(request, err)
		}
	}
	url := c.PublicURLs()[0]
	db := url + "/" + nodes.Database
	for _, args := range [][]string{
		{"connection-string", "put", db, "events", "--kafka", broker.ListenAddrs()[0]},
		{"etl", "put", db, "out", "--to", "events", "--collection", "Orders", "--script", "loadTo('orders', this)"},
		{"replication", "add", db, url + "/copy"},
	} {
		if out, err := exec.Command(rookeryBinary(), args...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", args, err, out)
		}
	}
	putTraced(t, url)

	awaitPath := func(header, suffix string) {
		t.Helper()
		pattern := regexp.MustCompile(`^\w+ /databases/\{db\}/\w+@. > commit@. > ` + suffix + `$`)
		c.WaitUntil("the span "+suffix, func() error {
			paths := spanPaths(output())
			for key, path := range paths {
				if (header == "any" || key == header) && pattern.MatchString(path) {
					t.Log(path)
					return nil
				}
			}
			return fmt.Errorf("no match for %q in %q", header, paths)
		})
	}
	const hop = `(replicate@. > commit@. > )`
	awaitPath("any", `journal@.`)
	for node := range nodes.Count {
		awaitPath("any", hop+`*index@`+nodes.Tag(node))
	}
	awaitPath("any", hop+`*deliver@.`)
	awaitPath(<-webhookHeaders, hop+`*deliver@.`)
	awaitPath(kafkaTraceparent(t, broker.ListenAddrs()[0]), hop+`*etl@.`)

	for _, pattern := range []string{
		`db.namespace: Str\(copy\)`, // through external replication
		`service.name: Str\(shop-db\)`,
		`Name: rookery_spans_dropped_total\n.*\n.*\n.*DataType: Sum`,
		`Name: rookery_request_duration_seconds\n.*\n.*Unit: s\n.*DataType: ExponentialHistogram`,
	} {
		c.WaitUntil("the collector's output", func() error {
			if !regexp.MustCompile(pattern).MatchString(output()) {
				return fmt.Errorf("no match for %s", pattern)
			}
			return nil
		})
	}
	if strings.Contains(output(), "hidden") {
		t.Error("the collector got a document's ID or value")
	}
}

func TestJSONLogs_CoverEveryLine(t *testing.T) {
	for setting, want := range map[string]string{
		"--Logs.Compress=true":            `"msg":"Server available on: http://`,
		"--ServerUrl=https://127.0.0.1:0": `"msg":"To add a node`,
		"--Unknown=1":                     `"level":"ERROR"`,
		"--DataDir=" + rookeryBinary():    `"level":"ERROR"`,
	} {
		cmd := exec.Command(rookeryBinary(), "serve", "--Logs.Format=json", "--Logs.Mode=Information",
			"--ServerUrl=http://127.0.0.1:0", "--DataDir="+t.TempDir(), setting)
		if strings.Contains(setting, "https") {
			cmd.Args = append(cmd.Args, "--secure")
		}
		cmd.Stdin = strings.NewReader("shutdown\n")
		out, err := cmd.CombinedOutput()
		if !strings.Contains(string(out), want) {
			t.Errorf("%s: got %v and %s, want %s", setting, err, out, want)
		}
		for line := range strings.Lines(string(out)) {
			if !json.Valid([]byte(line)) {
				t.Errorf("%s: not JSON: %q", setting, line)
			}
		}
	}
}
