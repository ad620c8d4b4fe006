package config

import (
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/query/text"
)

// FailOnHintsKey is the key of the setting that turns hints into errors.
const FailOnHintsKey = "Query.FailOnHints"

// The keys of the other settings of queries that apply without a reload.
const (
	QueryMemoryKey    = "Query.MemoryLimitInMb"
	SearchAnalyzerKey = "Indexing.Auto.SearchAnalyzer"
)

const defaultSearchAnalyzer = "Standard"

// Queries holds the settings of queries and their statistics.
type Queries struct {
	SlowAfter      time.Duration // a query that takes at least this long is logged; 0 logs all queries
	FailOnHints    []string      // the kinds of hints for which a query is refused
	MemoryBytesMax int64         // 0 means no limit
	SearchAnalyzer string        // a language, or "" for the default
}

func querySettings() []Setting {
	return []Setting{{
		Key: "Monitoring.SlowQueryInMs", IfMisconfigured: Local, Type: Int, Unit: Milliseconds, PerDatabase: true,
		Default: "100", Min: 0, Max: 86_400_000,
		Doc:   "A query that takes at least this long enters the [slow-query log](../operate/slow-queries.md). 0 logs every query.",
		store: func(c *Config, v value) { c.Queries.SlowAfter = v.duration() },
	}, {
		Key: FailOnHintsKey, IfMisconfigured: Loud, Type: Text, PerDatabase: true, Default: "false",
		Doc: "Refuses a query, patch or delete that has a [hint](query-hints.md#turn-hints-into-errors): `true` for " +
			"every hint, or kinds separated by commas, such as `AmbiguousName,OpenRange`. " +
			"Changing it for a database needs no reload.",
		check: func(text string) string {
			if _, ok := parseHintKinds(text); ok {
				return ""
			}
			return "true, false, or kinds of hints separated by commas: " + strings.Join(schema.HintKinds(), ", ")
		},
		store: func(c *Config, v value) { c.Queries.FailOnHints, _ = parseHintKinds(v.text) },
	}, {
		Key: QueryMemoryKey, IfMisconfigured: Loud, Type: Int, Unit: Mebibytes, PerDatabase: true, Min: 1, Max: 1 << 24,
		Doc: "Limits the groups and join tables of one [report](../develop/reports.md). If it is not set, a report can use " +
			"as much memory as any request. Changing it for a database needs no reload.",
		store: func(c *Config, v value) { c.Queries.MemoryBytesMax = v.scaled },
	}, {
		Key: SearchAnalyzerKey, IfMisconfigured: Silent, Type: Choice, PerDatabase: true,
		Default: defaultSearchAnalyzer, Choices: append([]string{defaultSearchAnalyzer}, text.Languages()...),
		Doc: "The language in which `search()` [finds word forms](../develop/search.md#find-word-forms) in queries that name " +
			"no index, and in every `filter` clause. Changing it for a database needs no reload.",
		store: func(c *Config, v value) { c.Queries.SearchAnalyzer = strings.TrimPrefix(v.text, defaultSearchAnalyzer) },
	}}
}

// parseHintKinds returns the kinds that a value of Query.FailOnHints selects, in their usual
// spelling. It also accepts semicolons, with which an array in a settings file is joined.
func parseHintKinds(text string) (kinds []string, ok bool) {
	switch unicode15.ToLower(strings.TrimSpace(text)) {
	case "", "false":
		return nil, true
	case "true":
		return schema.HintKinds(), true
	}
	known := schema.HintKinds()
	for name := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' || r == ';' || r == ' ' }) {
		i := slices.IndexFunc(known, func(kind string) bool { return strings.EqualFold(kind, name) })
		if i < 0 {
			return nil, false
		}
		kinds = append(kinds, known[i])
	}
	return kinds, len(kinds) > 0
}

// FailOnHintsFor returns FailOnHints for a database with the given overrides. It agrees with
// Config.ForDatabase, but is cheap enough to call for a query. The caller must not modify the result.
func (q Queries) FailOnHintsFor(overrides map[string]string) []string {
	kinds, chosenKey := q.FailOnHints, ""
	for key, text := range overrides {
		// Of several spellings of the key, the one that sorts last wins.
		if text == "" || key < chosenKey || !strings.EqualFold(key, FailOnHintsKey) {
			continue
		}
		if own, ok := parseHintKinds(text); ok {
			kinds, chosenKey = own, key
		}
	}
	return kinds
}
