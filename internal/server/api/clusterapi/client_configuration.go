package clusterapi

import (
	"encoding/json"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// getClientConfiguration returns the client configuration of a database. As with the topology,
// clients keep a copy, and fetch it again when a response header reports that their copy is
// outdated.
//
// Etag must be the first property, with no whitespace, because clients search for it in the raw
// text. An Etag of -2 means that no configuration is set.
func (h *handler) getClientConfiguration(r *web.Request) error {
	st := h.server.Cluster().State()
	db, ok := st.Database(r.DBName)
	if !ok {
		return &state.DatabaseMissingError{Name: r.DBName}
	}
	c := st.ClientConfiguration(db)
	if c == nil {
		r.Str(`{"Etag":-2,"Configuration":null}`)
		return nil
	}
	r.IntField(`{"Etag":`, int64(c.Etag))
	r.Str(`,"Configuration":`)
	if r.FromOfficialClient() {
		r.Raw(c.NormalizedJSON())
	} else {
		r.Raw(c.JSON)
	}
	r.Str(`}`)
	return nil
}

// getServerWideClientConfiguration returns the client configuration for all databases.
func (h *handler) getServerWideClientConfiguration(r *web.Request) error {
	c := h.server.Cluster().State().Client
	if c == nil {
		return fault.Errorf(fault.NotFound, "there is no client configuration for all databases")
	}
	r.Raw(c.NormalizedJSON())
	return nil
}

// putClientConfiguration replaces the settings that the server stores for client libraries to
// fetch. They apply to the database in the path, or to all databases if the path names none.
func (h *handler) putClientConfiguration(r *web.Request) error {
	configuration, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	if r.DBName == "" { // For compatibility, a database accepts any object.
		if err := checkClientConfiguration(configuration); err != nil {
			return err
		}
	}
	_, err = h.server.PutClientConfiguration(r.HTTP.Context(), r.RaftRequestID(), state.PutClientConfiguration{
		Name: r.DBName, Configuration: configuration,
	})
	if err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// checkClientConfiguration rejects values that statically typed clients could not decode, a
// limit that allows no request, and a separator that the server would not use.
func checkClientConfiguration(text []byte) error {
	var c struct {
		Disabled                                 bool
		IdentityPartsSeparator                   *string
		MaxNumberOfRequestsPerSession            *int32
		LoadBalancerContextSeed                  int32
		ReadBalanceBehavior, LoadBalanceBehavior string
	}
	if err := json.Unmarshal(text, &c); err != nil {
		return fault.Errorf(fault.Invalid, "the body is not a client configuration: %v", err)
	}
	invalid := func(property, value, want string) error {
		return &web.InvalidError{What: "property " + property, Value: web.Truncate(value), Want: want}
	}
	separator := (&state.ClientConfiguration{JSON: text}).Separator()
	switch {
	case !c.Disabled && c.MaxNumberOfRequestsPerSession != nil && *c.MaxNumberOfRequestsPerSession < 1:
		return fault.Errorf(fault.Invalid, "property MaxNumberOfRequestsPerSession must be at least 1, or null")
	case !slices.Contains([]string{"", "None", "RoundRobin", "FastestNode"}, c.ReadBalanceBehavior):
		return invalid("ReadBalanceBehavior", c.ReadBalanceBehavior, "None, RoundRobin or FastestNode")
	case !slices.Contains([]string{"", "None", "UseSessionContext"}, c.LoadBalanceBehavior):
		return invalid("LoadBalanceBehavior", c.LoadBalanceBehavior, "None or UseSessionContext")
	case !c.Disabled && c.IdentityPartsSeparator != nil && *c.IdentityPartsSeparator != string(separator):
		return invalid("IdentityPartsSeparator", *c.IdentityPartsSeparator, "one visible ASCII character other than |")
	}
	return nil
}
