package config

import "time"

// Queries holds the settings of the query statistics.
type Queries struct {
	SlowAfter time.Duration // a query that takes at least this long is logged; 0 logs all queries
}

func querySettings() []Setting {
	return []Setting{{
		Key: "Monitoring.SlowQueryInMs", IfMisconfigured: Local, Type: Int, Unit: Milliseconds, PerDatabase: true,
		Default: "100", Min: 0, Max: 86_400_000,
		Doc:   "A query that takes at least this long enters the [slow-query log](../operate/slow-queries.md). 0 logs every query.",
		store: func(c *Config, v value) { c.Queries.SlowAfter = v.duration() },
	}}
}
