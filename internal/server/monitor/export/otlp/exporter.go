package otlp

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	commonpb "go.opentelemetry.io/proto/slim/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/slim/otlp/resource/v1"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// Options configures an Exporter.
type Options struct {
	Config    config.OpenTelemetry
	Policy    egress.Policy
	Tracer    *trace.Tracer            // required if Config.Traces has a URL
	Snapshot  func() *metrics.Snapshot // returns the latest snapshot; required if Config.Metrics has a URL
	SeriesMax int                      // see export.Select
	Logger    *slog.Logger

	NodeTag   func() string // the tag changes when the node joins a cluster
	NodeURL   string        // may be empty
	Version   string
	StartedAt time.Time
}

// Exporter sends spans and metrics in the background.
type Exporter struct {
	opts      Options
	transport *http.Transport
	loops     sync.WaitGroup
	closing   chan struct{}
	closeOnce sync.Once
	outcomes  sync.Map           // the error or nil from the last export, by URL
	cancel    context.CancelFunc // aborts the requests
}

// Start starts an Exporter. It does not connect yet, and fails only for an unusable certificate file.
func Start(o Options) (*Exporter, error) {
	tlsConfig := &tls.Config{}
	if path := o.Config.CertificatePath; path != "" {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("read Monitoring.OpenTelemetry.CertificatePath: %w", err)
		}
		tlsConfig.RootCAs = x509.NewCertPool()
		if !tlsConfig.RootCAs.AppendCertsFromPEM(text) {
			return nil, fault.Errorf(fault.Invalid, "Monitoring.OpenTelemetry.CertificatePath: %s has no PEM certificate", path)
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	e := &Exporter{opts: o, transport: o.Policy.Transport(tlsConfig), closing: make(chan struct{}), cancel: cancel}
	e.transport.MaxResponseHeaderBytes = responseBytesMax
	if o.Config.Traces.URL != "" {
		e.loops.Go(func() { e.exportSpans(ctx) })
	}
	if o.Config.Metrics.URL != "" {
		e.loops.Go(func() { e.exportMetrics(ctx) })
	}
	return e, nil
}

// Close sends the queued spans and the latest metrics, for at most flushTimeout. It is idempotent.
func (e *Exporter) Close() {
	e.closeOnce.Do(func() { close(e.closing) })
	defer time.AfterFunc(flushTimeout, e.cancel).Stop()
	e.loops.Wait()
	e.cancel()
	e.transport.CloseIdleConnections()
}

// resource describes this node. The user's attributes override the defaults.
func (e *Exporter) resource() *resourcepb.Resource {
	tag := e.opts.NodeTag()
	values := map[string]string{
		"service.version":     e.opts.Version,
		"service.instance.id": cmp.Or(e.opts.NodeURL, tag),
		"rookery.node":        tag,
	}
	maps.Copy(values, e.opts.Config.Resource)
	resource := &resourcepb.Resource{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		resource.Attributes = append(resource.Attributes, stringAttribute(key, values[key]))
	}
	return resource
}

func (e *Exporter) scope() *commonpb.InstrumentationScope {
	return &commonpb.InstrumentationScope{Name: "rookery", Version: e.opts.Version}
}

// stringAttribute replaces invalid UTF-8, for which protobuf would reject the whole request.
func stringAttribute(key, text string) *commonpb.KeyValue {
	value := &commonpb.AnyValue_StringValue{StringValue: strings.ToValidUTF8(text, "\uFFFD")}
	return &commonpb.KeyValue{Key: strings.ToValidUTF8(key, "\uFFFD"), Value: &commonpb.AnyValue{Value: value}}
}

func unixNano(t time.Time) uint64 { return uint64(t.UnixNano()) }

// ReadMetrics reports whether the last export of a signal has failed.
func (e *Exporter) ReadMetrics(out *metrics.Snapshot) {
	for _, outcome := range e.outcomes.Range {
		if err, failed := outcome.(error); failed {
			out.Add(metrics.TelemetryFailing, metrics.Series{Value: 1, Note: err.Error()})
			return
		}
	}
}
