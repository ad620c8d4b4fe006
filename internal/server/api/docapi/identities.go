package docapi

import (
	"strings"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// postNextIdentity increments an identity and returns its new value. An identity is a named,
// cluster-wide counter whose values complete document IDs that end in "|".
func (h *handler) postNextIdentity(r *web.Request) error {
	name, err := identityName(r)
	if err != nil {
		return err
	}
	result, err := h.server.ProposeValues(r.HTTP.Context(), r.RaftRequestID(), values.NextIdentities{
		Name: r.DBName, Takes: []values.IdentityRequest{{Identity: name, Count: 1}},
	})
	if err != nil {
		return err
	}
	r.IntField(`{"NewIdentityValue":`, identityValue(result))
	r.Str(`}`)
	return nil
}

// postSeedIdentity sets the latest value of an identity. Without force=true, it can only increase
// the value.
func (h *handler) postSeedIdentity(r *web.Request) error {
	name, err := identityName(r)
	if err != nil {
		return err
	}
	if !r.Params.Has("value") {
		return &web.InvalidError{What: "parameter value", Want: "a non-negative integer"}
	}
	value, err := r.Int64Param("value")
	if err != nil {
		return err
	}
	force, err := r.BoolParam("force")
	if err != nil {
		return err
	}
	result, err := h.server.ProposeValues(r.HTTP.Context(), r.RaftRequestID(), values.SeedIdentity{
		Name: r.DBName, Identity: name, Value: value, Force: force,
	})
	if err != nil {
		return err
	}
	r.IntField(`{"NewSeedValue":`, identityValue(result))
	r.Str(`}`)
	return nil
}

// identityValue returns the single identity value in result. It returns 0 if there is none, which
// happens when the request ID was already used for a different kind of request.
func identityValue(result cluster.Result) int64 {
	if len(result.Numbers) == 0 {
		return 0
	}
	return result.Numbers[0]
}

// identityName reads the parameter "name", and appends the trailing "|" if the client omitted it.
func identityName(r *web.Request) (string, error) {
	name := r.Params.Get("name")
	if name == "" {
		return "", &web.InvalidError{What: "parameter name", Want: "the name of an identity, such as users|"}
	}
	if !strings.HasSuffix(name, "|") {
		name += "|"
	}
	return name, nil
}

// getIdentities lists all identities with their latest values.
func (h *handler) getIdentities(r *web.Request) error {
	r.Str(`{`)
	err := h.clusterTx.ReadValues(r.HTTP.Context(), r.DBName, func(v *values.View) error {
		first := true
		for identity, err := range v.Identities() {
			if err != nil {
				return err
			}
			if !first {
				r.Str(`,`)
			}
			first = false
			r.Quote(identity.Name)
			r.IntField(`:`, identity.Last)
			if err := r.FlushIfFull(); err != nil {
				return err
			}
		}
		return nil
	})
	r.Str(`}`)
	return err
}
