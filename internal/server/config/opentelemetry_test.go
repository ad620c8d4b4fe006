package config_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/server/config"
)

const otelEnabled = "--Monitoring.OpenTelemetry.Enabled=true"

func TestOpenTelemetry_ReadsStandardVariables(t *testing.T) {
	c, warnings, err := config.Parse([]string{otelEnabled, "--Monitoring.OpenTelemetry.ServiceName=setting"}, []string{
		"OTEL_EXPORTER_OTLP_ENDPOINT=http://collector:4318/base/", "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT=https://other/m",
		"OTEL_EXPORTER_OTLP_HEADERS=authorization=Basic%20hidden+==, a = b", "OTEL_EXPORTER_OTLP_METRICS_HEADERS=key=hidden",
		"OTEL_SERVICE_NAME=variable", "OTEL_RESOURCE_ATTRIBUTES=zone=a%2Cb,service.name=attribute",
		"OTEL_EXPORTER_OTLP_COMPRESSION=gzip", "OTEL_METRIC_EXPORT_INTERVAL=5000", "OTEL_PROPAGATORS=b3",
	}, nil)
	if err != nil || len(warnings) != 1 || warnings[0].Key != "OTEL_PROPAGATORS" {
		t.Fatalf("got %v and %v, want one warning", warnings, err)
	}
	want := config.OpenTelemetry{
		Enabled: true, SampleRatio: 0.01, Gzip: true, Timeout: 10 * time.Second, MetricsInterval: 5 * time.Second,
		Traces:   config.OTLPSignal{URL: "http://collector:4318/base/v1/traces", Header: http.Header{"Authorization": {"Basic hidden+=="}, "A": {"b"}}},
		Metrics:  config.OTLPSignal{URL: "https://other/m", Header: http.Header{"Key": {"hidden"}}},
		Resource: map[string]string{"zone": "a,b", "service.name": "setting"},
	}
	if diff := cmp.Diff(c.OpenTelemetry, want); diff != "" {
		t.Errorf("(-got +want):\n%s", diff)
	}
	if strings.Contains(fmt.Sprint(slices.Collect(c.Entries())), "hidden") {
		t.Error("the list of settings shows a header")
	}
}

func TestOpenTelemetry_RejectsInvalidValuesOnlyIfEnabled(t *testing.T) {
	for _, variable := range []string{
		"OTEL_EXPORTER_OTLP_PROTOCOL=grpc", "OTEL_EXPORTER_OTLP_TRACES_PROTOCOL=http/json", "OTEL_TRACES_EXPORTER=zipkin",
		"OTEL_EXPORTER_OTLP_ENDPOINT=collector:4318", "OTEL_EXPORTER_OTLP_ENDPOINT=http://user:hidden@collector",
		"OTEL_EXPORTER_OTLP_HEADERS=hidden", "OTEL_EXPORTER_OTLP_HEADERS=a b=hidden", "OTEL_EXPORTER_OTLP_HEADERS=a=hidden%0A",
		"OTEL_RESOURCE_ATTRIBUTES=a=%", "ROOKERY_Monitoring_OpenTelemetry_SampleRatio=NaN",
	} {
		env := []string{"OTEL_EXPORTER_OTLP_ENDPOINT=http://collector", variable}
		name, _, _ := strings.Cut(variable, "=")
		_, _, err := config.Parse([]string{otelEnabled}, env, nil)
		if err == nil || !strings.Contains(err.Error(), name) || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%s: got %v, want an error that names the variable without its value", variable, err)
		}
		if _, warnings, err := config.Parse(nil, env, nil); err != nil || len(warnings) > 0 {
			t.Errorf("%s while disabled: got %v and %v", variable, warnings, err)
		}
	}
}

func TestOpenTelemetry_StaysOffWithoutCollector(t *testing.T) {
	for _, env := range [][]string{nil, {"OTEL_EXPORTER_OTLP_ENDPOINT=http://collector", "OTEL_SDK_DISABLED=true"}} {
		c, _, err := config.Parse([]string{otelEnabled, "--Monitoring.OpenTelemetry.OtlpEndpoint=x"}, env, nil)
		if err != nil || c.OpenTelemetry.Enabled {
			t.Errorf("%v: got %+v and %v, want it off", env, c.OpenTelemetry, err)
		}
	}
}
