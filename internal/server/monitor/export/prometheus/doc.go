// Package prometheus encodes metrics in the text and protobuf formats of Prometheus. Start at Write.
//
// The package uses the encoders of Prometheus, but not its client library. That library imports
// expvar, which would publish the command line of every program that embeds a server on
// http.DefaultServeMux. The usual go_* and process_* metrics are therefore read here.
package prometheus
