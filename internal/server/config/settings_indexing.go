package config

import (
	"strconv"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index"
)

func vectorSearchSettings() []Setting {
	setting := func(key, defaultValue, doc string) Setting {
		return Setting{
			Key: key, IfMisconfigured: Local, Type: Text, Default: defaultValue, PerDatabase: true, lenient: true,
			Doc:   doc + " An index can set its own value.",
			check: func(text string) (want string) { return new(embedding.SearchOptions).Set(key, text) },
			store: func(c *Config, v value) { c.Indexing.VectorSearch.Set(key, v.text) },
		}
	}
	return []Setting{
		setting(embedding.SimilaritySetting, "0", "Default minimum similarity of a [vector search](../develop/vector-search.md), from 0 to 1."),
		setting(embedding.CandidatesSetting, strconv.Itoa(embedding.DefaultCandidates), "Default number of results of a vector search."),
		setting(embedding.EffortSetting, "1", "Work of an approximate vector search, from 0.01 to 1000. More effort misses fewer results."),
		{
			Key: "Indexing.Corax.VectorSearch.OrderByScoreAutomatically", Type: Text, Effect: NotNeeded,
			Doc: "Without `order by`, a vector search always returns the best result first.",
		},
	}
}

func archivedBehaviorSettings() []Setting {
	setting := func(prefix, subject string, field func(*Config) *docstore.ArchivedBehavior) Setting {
		return Setting{
			Key: prefix + "ArchivedDataProcessingBehavior", IfMisconfigured: Local, Type: Choice, PerDatabase: true, lenient: true,
			Default: string(docstore.ExcludeArchived),
			Choices: []string{string(docstore.ExcludeArchived), string(docstore.IncludeArchived), string(docstore.ArchivedOnly)},
			Doc:     "Whether new " + subject + " process [archived documents](../develop/data-archival.md).",
			store:   func(c *Config, v value) { *field(c) = docstore.ArchivedBehavior(v.text).OmitDefault() },
		}
	}
	return []Setting{
		setting("Indexing.Static.", "static indexes", func(c *Config) *docstore.ArchivedBehavior { return &c.Indexing.StaticArchived }),
		setting("Indexing.Auto.", "auto-indexes", func(c *Config) *docstore.ArchivedBehavior { return &c.Indexing.AutoArchived }),
		setting("Subscriptions.", "subscriptions", func(c *Config) *docstore.ArchivedBehavior { return &c.SubscriptionsArchived }),
	}
}

// IntegerDivisionKey is the key of the setting that selects the integer division of C#.
const IntegerDivisionKey = index.IntegerDivisionSetting

func cSharpSettings() []Setting {
	return []Setting{{
		Key: IntegerDivisionKey, IfMisconfigured: Silent, Type: Bool, Default: "false", PerDatabase: true, lenient: true,
		Doc: "[Divide the integers of documents](index-definitions.md#c-definitions) as C# does. An index can set its own value. " +
			"A change needs no reload, and rebuilds the indexes that divide.",
		store: func(c *Config, v value) { c.Indexing.IntegerDivision = v.flag },
	}}
}
