package web

import "github.com/rookerydb/rookery/internal/server/openapi"

// Descriptions of query parameters that routes of several packages share. Each consists of a name,
// a type and an explanation. A "!" after the name marks a required parameter, and "= 25" after the
// type gives the default.
var (
	StartParam        = openapi.Param{"start", "int = 0", "number of results to skip"}
	PageSizeParam     = openapi.Param{"pageSize", "int = 25", "maximum number of results"}
	PageSizeAllParam  = openapi.Param{"pageSize", "int", "maximum number of results (default: all)"}
	MetadataOnlyParam = openapi.Param{"metadataOnly", "bool", "return only @metadata"}
	RequestIDParam    = openapi.Param{"raft-request-id", "string", "unique request ID, so that a repeated request is applied only once"}
	DatabaseNameParam = openapi.Param{"name!", "string", "the name of a database"}
	NodeTagParam      = openapi.Param{"nodeTag", "string", "the node that started the operation; ignored on a single node"}
)
