// Package monitorapi serves the HTTP routes for statistics, logs, traffic and debug packages.
//
// Start at Routes. Each route names its handler; handlers are grouped into files by subject.
// Package api reports every request to Traffic. The routes that stream over a WebSocket run a
// web.Feed in the request's goroutine. The mutex of metricsCache is taken before the locks of the
// sampler.
package monitorapi
