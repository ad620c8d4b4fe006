package web

import (
	"strconv"

	"github.com/rookerydb/rookery/internal/server/openapi"
)

// RecordEtagParam describes the parameter that WithRecordEtag reads.
var RecordEtagParam = openapi.Param{"recordEtag", "int", "fail with 409 unless the database record has this Etag"}

// ForceSwitchParam describes the parameter of the routes that can change a database's guarantees.
var ForceSwitchParam = openapi.Param{"force", "bool", "change the consistency mode or write concern even if the database then waits for nodes that are down"}

// WithRecordEtag calls propose with the etag that r requires of its database's record, or 0 for
// any. propose must put that etag into its command. If the cluster version ignores it there,
// WithRecordEtag checks it under a lock, which orders only the requests to this node.
func (env *Env) WithRecordEtag(r *Request, propose func(expected uint64) error) error {
	if !r.Params.Has("recordEtag") {
		return propose(0)
	}
	text := r.Params.Get("recordEtag")
	expected, err := strconv.ParseUint(text, 10, 64)
	if err != nil || expected == 0 {
		return &InvalidError{What: "parameter recordEtag", Value: text, Want: "a positive integer"}
	}
	if env.Server.Cluster().State().ChecksRecordEtags() {
		return propose(expected)
	}
	if err := env.LockConfiguration(r); err != nil {
		return err
	}
	defer env.UnlockConfiguration()
	record, err := env.Server.Cluster().State().Find(r.DBName)
	if err != nil {
		return err
	}
	if err := record.CheckEtag(expected); err != nil {
		return err
	}
	return propose(expected)
}
