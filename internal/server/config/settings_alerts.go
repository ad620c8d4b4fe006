package config

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
)

// Alerts holds the settings of alerts and performance hints.
type Alerts struct {
	Holds            map[alert.Name]time.Duration // only the holds that were set
	ResultsMax       int64
	DocumentBytesMax int64
	FanoutMax        int
}

// The key of an alert's hold is its name between holdPrefix and holdSuffix.
const (
	holdPrefix = "Monitoring.Alerts."
	holdSuffix = ".HoldInSec"
)

func alertSettings() []Setting {
	return []Setting{
		{
			// This row only documents the keys that table.addHold accepts.
			Key: holdPrefix + "NAME" + holdSuffix, IfMisconfigured: Local, Type: Text,
			Doc: "Seconds, up to a year, for which the condition of the [alert](../operate/alerts.md) NAME must " +
				"last before it is raised. Each alert has its own default.",
		},
		{
			Key: "PerformanceHints.MaxNumberOfResults", IfMisconfigured: Local, Type: Int, Default: "2048",
			Min: 1, Max: math.MaxInt32, PerDatabase: true, lenient: true,
			Doc:   "A response with more query results raises the hint `LargeResult`.",
			store: func(c *Config, v value) { c.Alerts.ResultsMax = v.number },
		},
		{
			Key: "PerformanceHints.Documents.HugeDocumentSizeInMb", IfMisconfigured: Local, Type: Int, Unit: Mebibytes, Default: "5",
			Min: 1, Max: math.MaxInt32, PerDatabase: true, lenient: true,
			Doc:   "Writing a larger document raises the hint `LargeDocument`.",
			store: func(c *Config, v value) { c.Alerts.DocumentBytesMax = v.scaled },
		},
		{
			Key: "PerformanceHints.Indexing.MaxIndexOutputsPerDocument", IfMisconfigured: Local, Type: Int, Default: "1024",
			Min: 1, Max: math.MaxInt32, PerDatabase: true, lenient: true,
			Doc:   "More index entries for one document raise the hint `IndexFanout`.",
			store: func(c *Config, v value) { c.Alerts.FanoutMax = int(v.number) },
		},
	}
}

// addHold adds a row to the table if raw sets the hold of an alert, so that listings show only the
// holds that were set. It returns an *UnknownSettingError if there is no such alert.
func (t *table) addHold(raw rawSetting) error {
	key := unicode15.ToLower(raw.key)
	if !strings.HasPrefix(key, unicode15.ToLower(holdPrefix)) || !strings.HasSuffix(key, unicode15.ToLower(holdSuffix)) {
		return nil
	}
	var holds table
	for _, rule := range alert.Rules() {
		s := holdSetting(rule)
		if unicode15.ToLower(s.Key) != key {
			holds.list = append(holds.list, s)
			continue
		}
		if t.byKey[key] == nil {
			t.list = append(t.list, s)
			t.byKey[key] = &s
		}
		return nil
	}
	return &UnknownSettingError{Key: raw.key, Origin: raw.origin, Suggestion: holds.suggest(raw.key)}
}

func holdSetting(rule alert.Rule) Setting {
	return Setting{
		Key: holdPrefix + string(rule.Name) + holdSuffix, IfMisconfigured: Local, Type: Int, Unit: Seconds,
		Default: strconv.Itoa(int(rule.Hold.Seconds())), Max: 365 * 24 * 60 * 60,
		Doc: "How long the condition of this alert must last before it is raised.",
		store: func(c *Config, v value) {
			if c.Alerts.Holds == nil {
				c.Alerts.Holds = map[alert.Name]time.Duration{}
			}
			c.Alerts.Holds[rule.Name] = time.Duration(v.number) * time.Second
		},
	}
}

// UnsafeSetting is a setting whose value endangers data.
type UnsafeSetting struct{ Key, Danger string }

// UnsafeSettings returns the settings that raise the alert UnsafeSetting.
func (c Config) UnsafeSettings() []UnsafeSetting {
	var list []UnsafeSetting
	if c.Storage.IgnoreInvalidJournal {
		list = append(list, UnsafeSetting{
			Key:    "Storage.Dangerous.IgnoreInvalidJournalErrors",
			Danger: "a damaged journal loses data without an error",
		})
	}
	if c.UnsecuredAccess == AccessPublicNetwork && c.HasPlainURL() && !c.Embedded {
		list = append(list, UnsafeSetting{
			Key:    "Security.UnsecuredAccessAllowed",
			Danger: "PublicNetwork gives full access to everyone who can reach the node",
		})
	}
	return list
}
