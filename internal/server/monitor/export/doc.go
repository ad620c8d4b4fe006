// Package export holds the parts that the exporters of metrics share: the selection of series
// (Select) and the bearer tokens of scrapers (TokenFile). The packages below it each implement one
// protocol.
//
// Exporters read only a metrics.History, so they respond while a disk or a database hangs. The only
// goroutine of this package rereads a token file, and ends when that read does.
package export
