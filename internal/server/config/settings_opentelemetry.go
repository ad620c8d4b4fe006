package config

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// OpenTelemetry holds the settings for OTLP. See openTelemetrySettings for their meanings.
type OpenTelemetry struct {
	Enabled                  bool // if true, at least one signal has a URL
	Traces, Metrics          OTLPSignal
	SampleRatio              float64           // in [0, 1]
	Resource                 map[string]string // includes service.name
	Timeout, MetricsInterval time.Duration     // positive
	Gzip                     bool
	CertificatePath          string
}

// OTLPSignal is the destination of traces or of metrics.
type OTLPSignal struct {
	URL    string      // empty if the signal is not sent
	Header http.Header // may contain secrets
}

const otelPrefix = "Monitoring.OpenTelemetry."

func openTelemetrySettings() []Setting {
	const hour = 3_600_000
	list := []Setting{
		{
			Key: "Enabled", Type: Bool, Default: "false", lenient: true,
			Doc:   "Send [traces and metrics](../operate/tracing.md) by OTLP/HTTP, and read the `OTEL_*` variables.",
			store: func(c *Config, v value) { c.OpenTelemetry.Enabled = v.flag },
		},
		{Key: "SampleRatio", Default: "0.01", Doc: "Share of the requests without a sampled `traceparent` that are traced, from 0 to 1."},
		{
			Key: "Endpoint", otelVariable: "OTEL_EXPORTER_OTLP_ENDPOINT",
			Doc: "Base URL of the collector, to which `/v1/traces` and `/v1/metrics` are appended.",
		},
		{
			Key: "Protocol", Default: otlpProtocol, otelVariable: "OTEL_EXPORTER_OTLP_PROTOCOL",
			Doc: "Only `http/protobuf` is supported.",
		},
		{
			Key: "Headers", Type: Secret, otelVariable: "OTEL_EXPORTER_OTLP_HEADERS",
			Doc: "Headers for the collector, as `name=value,name=value` with percent-encoded values.",
		},
		{
			Key: "CertificatePath", otelVariable: "OTEL_EXPORTER_OTLP_CERTIFICATE",
			Doc:   "PEM file of the authorities that verify the collector. Default: the system's authorities.",
			store: func(c *Config, v value) { c.OpenTelemetry.CertificatePath = v.text },
		},
		{
			Key: "Compression", Type: Choice, Default: "none", Choices: []string{"none", "gzip"}, lenient: true,
			otelVariable: "OTEL_EXPORTER_OTLP_COMPRESSION", Doc: "Compression of the requests to the collector.",
			store: func(c *Config, v value) { c.OpenTelemetry.Gzip = v.text == "gzip" },
		},
		{
			Key: "TimeoutInMs", Type: Int, Unit: Milliseconds, Default: "10000", Min: 1, Max: hour, lenient: true,
			otelVariable: "OTEL_EXPORTER_OTLP_TIMEOUT", Doc: "Maximum time to send one batch, including retries.",
			store: func(c *Config, v value) { c.OpenTelemetry.Timeout = v.duration() },
		},
		{Key: "ServiceName", otelVariable: "OTEL_SERVICE_NAME", Doc: "The resource attribute `service.name`. Default: `rookery`."},
		{Key: "ResourceAttributes", otelVariable: "OTEL_RESOURCE_ATTRIBUTES", Doc: "More resource attributes, as `name=value,name=value`."},
		{
			Key: "Metrics.IntervalInMs", Type: Int, Unit: Milliseconds, Default: "60000", Min: 1000, Max: hour, lenient: true,
			otelVariable: "OTEL_METRIC_EXPORT_INTERVAL", Doc: "Time between two exports of the metrics.",
			store: func(c *Config, v value) { c.OpenTelemetry.MetricsInterval = v.duration() },
		},
	}
	for _, signal := range []string{"Metrics", "Traces"} {
		noun, upper := unicode15.ToLower(signal), unicode15.ToUpper(signal)
		variable := "OTEL_EXPORTER_OTLP_" + upper
		list = append(list, []Setting{
			{Key: signal + ".Exporter", Default: "otlp", otelVariable: "OTEL_" + upper + "_EXPORTER", Doc: "`none` sends no " + noun + "."},
			{Key: signal + ".Endpoint", otelVariable: variable + "_ENDPOINT", Doc: "Complete URL for " + noun + ", instead of `Endpoint`."},
			{Key: signal + ".Protocol", otelVariable: variable + "_PROTOCOL", Doc: "Replaces `Protocol` for " + noun + "."},
			{Key: signal + ".Headers", Type: Secret, otelVariable: variable + "_HEADERS", Doc: "Replaces `Headers` for " + noun + "."},
		}...)
	}
	for i := range list {
		s := &list[i]
		s.Key = otelPrefix + s.Key
		s.IfMisconfigured = Local
		if s.otelVariable != "" {
			s.Doc += " Also read from `" + s.otelVariable + "`."
		}
	}
	return list
}

const otlpProtocol = "http/protobuf"

// otelValue returns the unparsed value of a key below otelPrefix, or its default.
func (p *parser) otelValue(name string) rawSetting {
	key := unicode15.ToLower(otelPrefix + name)
	raw := p.values[key]
	raw.key = otelPrefix + name
	if raw.text = strings.TrimSpace(raw.text); raw.text == "" {
		raw.text = p.table.byKey[key].Default
	}
	return raw
}

// addOTelVariables uses the OTEL_* variables for the settings that have no other value. It ignores
// them unless OpenTelemetry is enabled, because platforms set them for every process.
func (p *parser) addOTelVariables(env []string) {
	if !strings.EqualFold(p.otelValue("Enabled").text, "true") {
		return
	}
	keys := map[string]string{}
	for _, s := range openTelemetrySettings() {
		keys[s.otelVariable] = unicode15.ToLower(s.Key)
	}
	for _, line := range env {
		name, text, _ := strings.Cut(line, "=")
		origin := Origin{Source: Environment, Name: name}
		switch key := keys[name]; {
		case !strings.HasPrefix(name, "OTEL_") || text == "":
		case name == "OTEL_SDK_DISABLED":
			if strings.EqualFold(text, "true") {
				p.values[unicode15.ToLower(otelPrefix+"Enabled")] = rawSetting{text: "false", origin: origin}
			}
		case key == "":
			p.warnings = append(p.warnings, Warning{
				Key: name, Origin: Origin{Source: Environment}, Text: "is not supported and is ignored: see the settings " + otelPrefix + "*",
			})
		case p.values[key].text == "" || p.values[key].origin == origin:
			p.values[key] = rawSetting{key: key, text: text, origin: origin}
		}
	}
}

// completeOpenTelemetry validates the text settings of OpenTelemetry and stores them in o.
func (p *parser) completeOpenTelemetry(o *OpenTelemetry) (err error) {
	if !o.Enabled {
		return nil
	}
	if o.Traces, err = p.otlpSignal("Traces"); err != nil {
		return err
	}
	if o.Metrics, err = p.otlpSignal("Metrics"); err != nil {
		return err
	}
	if o.Traces.URL == "" && o.Metrics.URL == "" {
		// This is not an error, because earlier releases accepted the key.
		o.Enabled = false
		raw := p.otelValue("Enabled")
		p.warnings = append(p.warnings, Warning{
			Key: raw.key, Origin: raw.origin, Text: "has no effect without a collector: set OTEL_EXPORTER_OTLP_ENDPOINT",
		})
		return nil
	}
	ratio := p.otelValue("SampleRatio")
	if o.SampleRatio, err = strconv.ParseFloat(ratio.text, 64); err != nil || !(o.SampleRatio >= 0 && o.SampleRatio <= 1) {
		return invalidOTelValue(ratio, "a number from 0 to 1")
	}
	if o.Resource, err = parseOTelPairs(p.otelValue("ResourceAttributes")); err != nil {
		return err
	}
	if name := p.otelValue("ServiceName").text; name != "" {
		o.Resource["service.name"] = name
	} else if o.Resource["service.name"] == "" {
		o.Resource["service.name"] = "rookery"
	}
	return nil
}

// otlpSignal returns the destination of "Traces" or "Metrics".
func (p *parser) otlpSignal(signal string) (OTLPSignal, error) {
	lookup := func(name string) rawSetting {
		if raw := p.otelValue(signal + "." + name); raw.text != "" {
			return raw
		}
		return p.otelValue(name)
	}
	exporter, endpoint := lookup("Exporter"), lookup("Endpoint")
	if endpoint.text == "" || strings.EqualFold(exporter.text, "none") {
		return OTLPSignal{}, nil
	}
	if !strings.EqualFold(exporter.text, "otlp") {
		return OTLPSignal{}, invalidOTelValue(exporter, "otlp or none")
	}
	if protocol := lookup("Protocol"); !strings.EqualFold(protocol.text, otlpProtocol) {
		return OTLPSignal{}, invalidOTelValue(protocol, otlpProtocol+", the only supported protocol; collectors accept it on port 4318")
	}
	u, err := url.Parse(endpoint.text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil || u.RawQuery != "" {
		return OTLPSignal{}, invalidOTelValue(endpoint, "a URL such as http://collector:4318, without credentials or a query")
	}
	if endpoint.key == otelPrefix+"Endpoint" {
		u = u.JoinPath("v1", unicode15.ToLower(signal))
	}
	pairs, err := parseOTelPairs(lookup("Headers"))
	if err != nil {
		return OTLPSignal{}, err
	}
	header := http.Header{}
	for name, text := range pairs {
		if strings.Trim(unicode15.ToLower(name), "abcdefghijklmnopqrstuvwxyz0123456789-_.") != "" {
			return OTLPSignal{}, invalidOTelValue(lookup("Headers"), "a list of name=value with valid header names")
		}
		header.Set(name, text)
	}
	return OTLPSignal{URL: u.String(), Header: header}, nil
}

// parseOTelPairs parses "name=value,name=value", whose values are percent-encoded.
func parseOTelPairs(raw rawSetting) (map[string]string, error) {
	pairs := map[string]string{}
	for pair := range strings.SplitSeq(raw.text, ",") {
		if pair = strings.TrimSpace(pair); pair == "" {
			continue
		}
		name, encoded, ok := strings.Cut(pair, "=")
		text, err := url.PathUnescape(strings.TrimSpace(encoded))
		if !ok || name == "" || err != nil || strings.ContainsFunc(text, unicode.IsControl) {
			return nil, invalidOTelValue(raw, "a list such as name=value,name=value, with percent-encoded values")
		}
		pairs[strings.TrimSpace(name)] = text
	}
	return pairs, nil
}

// invalidOTelValue returns an error that omits the value, because it may contain credentials.
func invalidOTelValue(raw rawSetting, want string) error {
	return fault.Errorf(fault.Invalid, "setting %s (%s) must be %s", raw.key, raw.origin, want)
}
