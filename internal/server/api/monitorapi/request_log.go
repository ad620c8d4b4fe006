package monitorapi

import (
	"cmp"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/config"
)

// The modes of the request log.
const (
	requestLogOff = "Off"
	requestLogOn  = "ToLogFile"
)

// requestFilter selects the requests that are logged. RavenDB's API calls it the configuration of
// the traffic watch. A request must meet all conditions, and an empty list matches all requests.
type requestFilter struct {
	Mode                       string `json:"TrafficWatchMode"`
	Databases                  []string
	StatusCodes                []int
	HTTPMethods                []string `json:"HttpMethods"`
	ChangeTypes                []string // values of requestTypes
	CertificateThumbprints     []string
	MinimumResponseSizeInBytes int64
	MinimumRequestSizeInBytes  int64
	MinimumDurationInMs        int64
}

// requestTypes maps the first segment of a route, after the database and "admin", to the type of
// its requests. The empty key applies to all other routes.
var requestTypes = map[string]string{
	"":              "None",
	"attachments":   "Documents",
	"bulk_docs":     "BulkDocs",
	"bulk_insert":   "BulkDocs",
	"changes":       "Notifications",
	"cluster":       "ClusterCommands",
	"cmpxchg":       "ClusterCommands",
	"counters":      "Counters",
	"docs":          "Documents",
	"hilo":          "Hilo",
	"identity":      "ClusterCommands",
	"indexes":       "Index",
	"multi_get":     "MultiGet",
	"operations":    "Operations",
	"queries":       "Queries",
	"revisions":     "Documents",
	"streams":       "Streams",
	"subscriptions": "Subscriptions",
	"timeseries":    "TimeSeries",
}

func requestType(r *web.Request) string {
	var segment string
	if r.Route != nil {
		path := strings.TrimPrefix(strings.TrimPrefix(r.Route.Path, "/databases/{db}"), "/admin")
		segment, _, _ = strings.Cut(strings.TrimPrefix(path, "/"), "/")
	}
	return cmp.Or(requestTypes[segment], requestTypes[""])
}

func newRequestFilter(settings config.TrafficWatch) (*requestFilter, error) {
	f := &requestFilter{
		Mode:                       settings.Mode,
		Databases:                  settings.Databases,
		HTTPMethods:                settings.HTTPMethods,
		ChangeTypes:                settings.ChangeTypes,
		CertificateThumbprints:     settings.Thumbprints,
		MinimumResponseSizeInBytes: settings.ResponseBytesMin,
		MinimumRequestSizeInBytes:  settings.RequestBytesMin,
		MinimumDurationInMs:        settings.MillisecondsMin,
	}
	for _, text := range settings.StatusCodes {
		code, err := strconv.Atoi(text)
		if err != nil {
			return nil, &web.InvalidError{What: "an entry of StatusCodes", Value: text, Want: "an integer"}
		}
		f.StatusCodes = append(f.StatusCodes, code)
	}
	return f, f.normalize()
}

// normalize validates f, and gives it the form that clients decode: lists are not nil, and types
// have their canonical spelling.
func (f *requestFilter) normalize() error {
	f.Mode = cmp.Or(f.Mode, requestLogOff)
	if f.Mode != requestLogOff && f.Mode != requestLogOn {
		return &web.InvalidError{What: "property TrafficWatchMode", Value: web.Truncate(f.Mode), Want: "Off or ToLogFile"}
	}
	if min(f.MinimumResponseSizeInBytes, f.MinimumRequestSizeInBytes, f.MinimumDurationInMs) < 0 {
		return fault.Errorf(fault.Invalid, "a minimum size or duration must not be negative")
	}
	f.StatusCodes = append([]int{}, f.StatusCodes...)
	longest := len(f.StatusCodes)
	for _, list := range []*[]string{&f.Databases, &f.HTTPMethods, &f.ChangeTypes, &f.CertificateThumbprints} {
		*list = append([]string{}, *list...)
		longest = max(longest, len(*list))
	}
	if longest > filterValuesMax {
		return fault.Errorf(fault.TooLarge, "a list has %d entries, and the limit is %d", longest, filterValuesMax)
	}
	known := slices.Compact(slices.Sorted(maps.Values(requestTypes)))
	for i, name := range f.ChangeTypes {
		j := indexFold(known, name)
		if j < 0 {
			return &web.InvalidError{What: "an entry of ChangeTypes", Value: web.Truncate(name), Want: "one of " + strings.Join(known, ", ")}
		}
		f.ChangeTypes[i] = known[j]
	}
	return f.checkEntries()
}

// httpMethods lists the standard methods, and RESET, which resets an index.
var httpMethods = []string{"CONNECT", "DELETE", "GET", "HEAD", "OPTIONS", "PATCH", "POST", "PUT", "RESET", "TRACE"}

// checkEntries rejects entries that are not what their list holds, because a mistake in a filter
// would silently leave requests out of the log. A database need not exist yet.
func (f *requestFilter) checkEntries() error {
	invalid := func(list, value, want string) error {
		return &web.InvalidError{What: "an entry of " + list, Value: web.Truncate(value), Want: want}
	}
	for _, code := range f.StatusCodes {
		if code < 100 || code > 599 {
			return invalid("StatusCodes", strconv.Itoa(code), "an integer from 100 to 599")
		}
	}
	for _, method := range f.HTTPMethods {
		if indexFold(httpMethods, method) < 0 {
			return invalid("HttpMethods", method, "one of "+strings.Join(httpMethods, ", "))
		}
	}
	for _, name := range f.Databases {
		if state.ValidateName(name) != nil {
			return invalid("Databases", name, "a database name")
		}
	}
	if slices.Contains(f.CertificateThumbprints, "") {
		return invalid("CertificateThumbprints", "", "a thumbprint or the ID of an API key")
	}
	return nil
}

// matches reports whether the finished request r is to be logged.
func (f *requestFilter) matches(r *web.Request, elapsed time.Duration) bool {
	allows := func(list []string, value string) bool { return len(list) == 0 || indexFold(list, value) >= 0 }
	return f.Mode == requestLogOn &&
		elapsed.Milliseconds() >= f.MinimumDurationInMs &&
		max(0, r.ContentLength) >= f.MinimumRequestSizeInBytes &&
		r.SentBytes >= f.MinimumResponseSizeInBytes &&
		(len(f.StatusCodes) == 0 || slices.Contains(f.StatusCodes, r.SentStatus())) &&
		allows(f.Databases, r.DBName) &&
		allows(f.HTTPMethods, r.Method) &&
		allows(f.ChangeTypes, requestType(r)) &&
		allows(f.CertificateThumbprints, r.Caller.ID)
}

// indexFold is like slices.Index, but ignores case.
func indexFold(list []string, value string) int {
	return slices.IndexFunc(list, func(s string) bool { return strings.EqualFold(s, value) })
}

func (t *Traffic) logRequest(r *web.Request, record *requestRecord) {
	line := slog.NewRecord(time.Now(), slog.LevelInfo, "request served", 0)
	line.Add("method", record.HTTPMethod, "status", record.ResponseStatusCode, "db", record.DatabaseName,
		"type", requestType(r), "elapsed_ms", record.ElapsedMilliseconds,
		"request_bytes", record.RequestSizeInBytes, "response_bytes", record.ResponseSizeInBytes,
		"from", record.ClientIP, "caller", r.Caller.ID, "url", record.RequestURI, "query", record.CustomInfo)
	_ = t.logs.HandleUnfiltered(r.HTTP.Context(), line) // a failure to log cannot be logged
}

func (h *handler) getTrafficWatchConfiguration(r *web.Request) error {
	f := *h.traffic.logFilter.Load()
	if r.FromOfficialClient() { // A filter that is not set is null for them.
		f.StatusCodes = append([]int(nil), f.StatusCodes...)
		for _, list := range []*[]string{&f.Databases, &f.HTTPMethods, &f.ChangeTypes, &f.CertificateThumbprints} {
			*list = append([]string(nil), *list...)
		}
	}
	return r.JSON(f)
}

// postTrafficWatchConfiguration replaces the filter of the request log until the server restarts.
func (h *handler) postTrafficWatchConfiguration(r *web.Request) error {
	var request struct {
		requestFilter
		Persist bool
	}
	if err := r.DecodeBody(&request, "an object with TrafficWatchMode and filters"); err != nil {
		return err
	}
	if request.Persist {
		return &web.UnsupportedError{What: "Persist", Hint: "use the settings TrafficWatch.* to keep the configuration"}
	}
	if err := request.normalize(); err != nil {
		return err
	}
	h.traffic.logFilter.Store(&request.requestFilter)
	r.NoContent()
	return nil
}
