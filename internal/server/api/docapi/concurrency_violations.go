package docapi

import (
	"errors"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/clustertx"
)

// concurrencyViolation names what has made a cluster-wide transaction fail. Expected and Actual are log
// indexes, or 0 if there is none.
type concurrencyViolation struct {
	ID               string `json:"Id"`
	Type             string
	Expected, Actual uint64
}

// WriteConcurrencyViolations adds the details of err to an error response, if it is the conflict of a
// cluster-wide transaction. The list has only the first violation.
func WriteConcurrencyViolations(r *web.Request, err error) {
	var v concurrencyViolation
	stale, isStale := errors.AsType[*clustertx.StaleDocumentError](err)
	conflict, isConflict := errors.AsType[*values.TransactionConflictError](err)
	switch {
	case isStale:
		v = concurrencyViolation{stale.ID, "Document", stale.ExpectedIndex, stale.ActualIndex}
	case !isConflict:
		return
	case conflict.ID != "":
		v = concurrencyViolation{conflict.ID, "Document", conflict.Expected, conflict.Actual}
	default:
		v = concurrencyViolation{conflict.Key, "CompareExchange", conflict.Expected, conflict.Actual}
	}
	r.Str(`,"ConcurrencyViolations":`)
	r.Raw(state.MustMarshal([]concurrencyViolation{v}))
}
