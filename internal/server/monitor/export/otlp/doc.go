// Package otlp sends a node's spans and metrics to an OpenTelemetry collector, as protobuf over HTTP.
//
// Start at Start. An Exporter has a goroutine for each signal, which Close stops after a last
// export. A slow or missing collector never delays a request: spans wait in the bounded queue of the
// trace.Tracer, and metrics are cumulative, so the next export replaces a lost one.
package otlp
