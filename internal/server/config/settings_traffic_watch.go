package config

import (
	"math"
	"strings"
)

// TrafficWatch selects the HTTP requests that a node logs. An empty list matches all requests.
type TrafficWatch struct {
	Mode string // "Off" or "ToLogFile"

	Databases, StatusCodes, HTTPMethods, ChangeTypes, Thumbprints []string

	ResponseBytesMin, RequestBytesMin, MillisecondsMin int64
}

// trafficWatchSettings returns the settings of the request log.
func trafficWatchSettings() []Setting {
	list := func(name, doc string, field func(*TrafficWatch) *[]string) Setting {
		return Setting{
			Key: "TrafficWatch." + name, IfMisconfigured: Local, Type: Text, Doc: "Log only requests " + doc + ", separated by `;`.",
			store: func(c *Config, v value) {
				if v.text != "" {
					*field(&c.TrafficWatch) = strings.FieldsFunc(v.text, func(r rune) bool { return strings.ContainsRune(";, ", r) })
				}
			},
		}
	}
	minimum := func(name, doc string, field func(*TrafficWatch) *int64) Setting {
		return Setting{
			Key: "TrafficWatch." + name, IfMisconfigured: Local, Type: Int, Default: "0", Max: math.MaxInt32, lenient: true,
			Doc:   "Log only requests " + doc + ".",
			store: func(c *Config, v value) { *field(&c.TrafficWatch) = v.number },
		}
	}
	return []Setting{
		{
			Key: "TrafficWatch.Mode", IfMisconfigured: Local, Type: Choice, Default: "Off", Choices: []string{"Off", "ToLogFile"},
			Doc:   "Write a line to the log for each HTTP request, regardless of `Logs.Mode`.",
			store: func(c *Config, v value) { c.TrafficWatch.Mode = v.text },
		},
		list("Databases", "to these databases", func(t *TrafficWatch) *[]string { return &t.Databases }),
		list("StatusCodes", "with these status codes", func(t *TrafficWatch) *[]string { return &t.StatusCodes }),
		list("HttpMethods", "with these methods", func(t *TrafficWatch) *[]string { return &t.HTTPMethods }),
		list("ChangeTypes", "of these types, such as `Queries`", func(t *TrafficWatch) *[]string { return &t.ChangeTypes }),
		list("CertificateThumbprints", "with these certificates or API key IDs",
			func(t *TrafficWatch) *[]string { return &t.Thumbprints }),
		minimum("MinimumResponseSizeInBytes", "whose response has at least this size",
			func(t *TrafficWatch) *int64 { return &t.ResponseBytesMin }),
		minimum("MinimumRequestSizeInBytes", "with at least this `Content-Length`",
			func(t *TrafficWatch) *int64 { return &t.RequestBytesMin }),
		minimum("MinimumDurationInMs", "that take at least this long",
			func(t *TrafficWatch) *int64 { return &t.MillisecondsMin }),
	}
}
