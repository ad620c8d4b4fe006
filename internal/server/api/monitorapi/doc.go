// Package monitorapi serves the HTTP routes for statistics, logs, traffic and debug packages.
//
// Start at Routes. Each row names its handler, which is in the file of its subject. Package api
// reports every request to Traffic. Live routes run a web.Feed in the request's goroutine. The
// mutex of metricsCache is taken before the mutex of Traffic.
package monitorapi
