package api

import "github.com/rookerydb/rookery/internal/server/openapi"

const eventShape = `{Number: int, At: time, Kind: string, Severity: 'Info' | 'Good' | 'Warning', Node?: string, Database?: string, Term?: int, Count?: int, Text: string}`

func describeEvents() openapi.Route {
	return openapi.Route{
		At: "GET /admin/cluster/events", Does: "Lists this node's log of cluster events, newest first.",
		Query: []openapi.Param{
			{"pageSize", "int = 100", "maximum number of results"},
			{"before", "int", "only events with a lower number"},
			{"after", "int", "only events with a higher number, and oldest first"},
			{"since", "string", "only events from this time on, as in RFC 3339"},
			{"kind", "string", "only these kinds, separated by commas"},
			{"severity", "string", "only this severity"},
			{"node", "string", "only events about the node with this tag"},
			{"database", "string", "only events about this database"},
			{"text", "string", "only events that contain this text, case-insensitive"},
		},
		Gives: []string{`200 {NodeTag: string, Started: time, Last: int, Saved: int, Error: string | null, More: bool, Results: ` + eventShape + `[]}`},
	}
}
