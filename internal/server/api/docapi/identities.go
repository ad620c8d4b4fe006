package docapi

import (
	"strings"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// postNextIdentity takes one number from an identity.
func (h *handler) postNextIdentity(r *web.Request) error {
	name, err := identityName(r)
	if err != nil {
		return err
	}
	result, err := h.server.ProposeValues(r.HTTP.Context(), r.RaftRequestID(), values.NextIdentities{
		Name: r.DBName, Takes: []values.IdentityTake{{Identity: name, Count: 1}},
	})
	if err != nil {
		return err
	}
	r.IntField(`{"NewIdentityValue":`, firstNumber(result))
	r.Str(`}`)
	return nil
}

// postSeedIdentity says which number an identity has given last; without force only upwards.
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
	r.IntField(`{"NewSeedValue":`, firstNumber(result))
	r.Str(`}`)
	return nil
}

// firstNumber is the one number of a result; 0 when a request id was used for a request of another kind before.
func firstNumber(result cluster.Result) int64 {
	if len(result.Numbers) == 0 {
		return 0
	}
	return result.Numbers[0]
}

// identityName reads the parameter name; the "|" at its end may be left out.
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

// getIdentities lists all identities with the number that each has given last.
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
