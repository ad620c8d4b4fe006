package docapi

import (
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func (h *handler) attachmentRoutes() []web.Route {
	name := openapi.Param{"name!", "string", "the attachment's name"}
	return web.InGroup("Attachments", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/attachments", Permission: access.ReadDatabase,
			Handler:   h.getAttachment,
			Summary:   "Returns an attachment, or a byte range of it.",
			Query:     []openapi.Param{idParam, name},
			Headers:   []string{"If-None-Match"},
			Responses: []string{"200 */*", "206 */*", "304", "404", "416"},
		},
		{
			Method: "POST", Path: "/databases/{db}/attachments", Permission: access.ReadDatabase,
			Handler:   h.postAttachment,
			Summary:   "Reads an attachment of a document or of one of its revisions.",
			Query:     []openapi.Param{idParam, name},
			Bodies:    []string{"{Type: 'Document' | 'Revision', ChangeVector?: string | null}"},
			Responses: []string{"200 */*", "206 */*", "304", "404", "416"},
		},
		{
			Method: "PUT", Path: "/databases/{db}/attachments", Permission: access.WriteDatabase,
			Handler:   h.putAttachment,
			Summary:   "Saves the request body as an attachment of a document.",
			Query:     []openapi.Param{idParam, name, {"contentType", "string", "the content type, which is returned with the attachment"}},
			Headers:   []string{"If-Match"},
			Bodies:    []string{"*/*"},
			Responses: []string{"201 Attachment"},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/attachments", Permission: access.WriteDatabase,
			Handler:   h.deleteAttachment,
			Summary:   "Deletes an attachment. Succeeds even if the attachment does not exist.",
			Query:     []openapi.Param{idParam, name},
			Headers:   []string{"If-Match"},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/databases/{db}/attachments/bulk", Permission: access.ReadDatabase,
			Handler:   h.postAttachments,
			Summary:   "Returns several attachments in one response.",
			Bodies:    []string{"{Attachments: {DocumentId: string, Name: string, ...}[], AttachmentType?: 'Document' | 'Revision' | null}"},
			Responses: []string{"200 multipart/form-data", "200 application/octet-stream"},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/attachments/bulk", Permission: access.WriteDatabase,
			Handler:   h.deleteAttachments,
			Summary:   "Deletes several attachments in one transaction.",
			Bodies:    []string{"{Attachments: {DocumentId: string, Name: string, ChangeVector?: string | null}[]}"},
			Responses: []string{"204"},
		},
	})
}

func (h *handler) timeSeriesRoutes() []web.Route {
	collection := openapi.Param{"collection!", "string", "the name of a collection"}
	return web.InGroup("Time series", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/timeseries", Permission: access.ReadDatabase,
			Handler: h.getTimeSeries,
			Summary: "Reads entries of a time series.",
			Query: []openapi.Param{
				docIDParam,
				{"name!", "string", "the name of the series"},
				{"from", "time", "the start of the time range"},
				{"to", "time", "the end of the time range"},
				web.StartParam, web.PageSizeAllParam,
				{"includeDocument", "bool", "include the document"},
				{"includeTags", "bool", "include the documents whose IDs are used as tags"},
				{"full", "bool", "include each node's share of the entries of incremental series"},
			},
			Headers:   []string{"Rookery-Snapshot"},
			Responses: []string{"200 Range", "404"},
		},
		{
			Method: "GET", Path: "/databases/{db}/streams/timeseries", Permission: access.ReadDatabase,
			Handler: h.streamTimeSeries,
			Summary: "Streams the entries of a time series.",
			Query: []openapi.Param{
				docIDParam,
				{"name!", "string", "the name of the series"},
				{"from", "time", "the start of the time range"},
				{"to", "time", "the end of the time range"},
			},
			Headers:   []string{"If-None-Match", "Rookery-Snapshot"},
			Responses: []string{"200 {Results: Entry[]}", "304"},
		},
		{
			Method: "POST", Path: "/databases/{db}/timeseries", Permission: access.WriteDatabase,
			Handler: h.postTimeSeries,
			Summary: "Appends, increments or deletes entries of a time series.",
			Query:   []openapi.Param{docIDParam},
			Bodies: []string{`{Name: string, Appends?: {Timestamp: time, Values: (number | string | null)[], Tag?: string | null}[] | null,
				Deletes?: {From?: time | null, To?: time | null}[] | null, Increments?: {Timestamp: time, Values: (number | string | null)[]}[] | null}`},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/databases/{db}/timeseries/ranges", Permission: access.ReadDatabase,
			Handler: h.getTimeSeriesRanges,
			Summary: "Reads several ranges of the time series of a document.",
			Query: []openapi.Param{
				docIDParam,
				{"name!", "string[]", "the name of each series"},
				{"from", "string[]", "the start of each range"},
				{"to", "string[]", "the end of each range"},
				web.StartParam, web.PageSizeAllParam,
				{"includeDocument", "bool", "include the document"},
				{"includeTags", "bool", "include the documents whose IDs are used as tags"},
				{"full", "bool", "include each node's share of the entries of incremental series"},
			},
			Headers:   []string{"Rookery-Snapshot"},
			Responses: []string{"200 {Id: string, Values: {[name]: Range[]}}", "404"},
		},
		{
			Method: "GET", Path: "/databases/{db}/timeseries/stats", Permission: access.ReadDatabase,
			Handler: h.getTimeSeriesStats,
			Summary: "Lists the time series of a document.",
			Query:   []openapi.Param{docIDParam},
			Headers: []string{"Rookery-Snapshot"},
			Responses: []string{
				"200 {DocumentId: string, TimeSeries: {Name: string, NumberOfEntries: int, StartDate: time, EndDate: time}[]}",
				"404",
			},
		},
		{
			Method: "GET", Path: "/databases/{db}/timeseries/config", Permission: access.ReadDatabase,
			Handler:   h.getTimeSeriesConfiguration,
			Summary:   "Returns the time series configuration.",
			Responses: []string{"200 TimeSeriesConfiguration | null"},
		},
		{
			Method: "POST", Path: "/databases/{db}/timeseries/names/config", Permission: access.AdminDatabase,
			Handler:   h.postTimeSeriesNames,
			Summary:   "Sets the value names of a time series.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"{Collection: string, TimeSeries: string, ValueNames: string[], Update?: bool}"},
			Responses: []string{"200 Decided"},
		},
		{
			Method: "POST", Path: "/databases/{db}/admin/timeseries/config", Permission: access.AdminDatabase,
			Handler:   h.postTimeSeriesConfiguration,
			Summary:   "Replaces the configuration of time series.",
			Query:     []openapi.Param{web.RequestIDParam},
			Bodies:    []string{"TimeSeriesConfiguration"},
			Responses: []string{"200 Decided"},
		},
		{
			Method: "PUT", Path: "/databases/{db}/admin/timeseries/policy", Permission: access.AdminDatabase,
			Handler:   h.putTimeSeriesPolicy,
			Summary:   "Creates or replaces a time series policy.",
			Query:     []openapi.Param{collection, web.RequestIDParam},
			Bodies:    []string{"{Name: string, RetentionTime?: object | null, AggregationTime?: object | null}"},
			Responses: []string{"200 Decided"},
		},
		{
			Method: "DELETE", Path: "/databases/{db}/admin/timeseries/policy", Permission: access.AdminDatabase,
			Handler:   h.deleteTimeSeriesPolicy,
			Summary:   "Deletes a time series policy. Existing rollups are kept.",
			Query:     []openapi.Param{collection, {"name!", "string", "the policy's name"}, web.RequestIDParam},
			Responses: []string{"200 Decided"},
		},
	})
}

func (h *handler) counterRoutes() []web.Route {
	return web.InGroup("Counters", []web.Route{
		{
			Method: "GET", Path: "/databases/{db}/counters", Permission: access.ReadDatabase,
			Handler: h.getCounters,
			Summary: "Reads counters of a document.",
			Query: []openapi.Param{
				docIDParam, {"counter", "string[]", "counter names (default: all)"}, {"full", "bool", "include the value of each node"},
			},
			Headers:   []string{"Rookery-Snapshot"},
			Responses: []string{"200 Counters"},
		},
		{
			Method: "POST", Path: "/databases/{db}/counters", Permission: access.WriteDatabase,
			Handler: h.postCounters,
			Summary: "Updates counters of one or more documents in one transaction.",
			Query:   []openapi.Param{{"docId", "string", "accepted; the body names the documents"}},
			Bodies: []string{`{Documents: {DocumentId: string, Operations: {Type: 'Increment' | 'Put' | 'Delete' | 'Get' | 'GetAll',
				CounterName?: string | null, Delta?: int | null}[]}[],
				ReplyWithAllNodesValues?: bool | null}`},
			Responses: []string{"200 Counters"},
		},
	})
}
