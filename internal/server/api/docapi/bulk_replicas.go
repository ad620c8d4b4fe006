package docapi

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/membership"
)

// replicaWait specifies how many other nodes must have a batch before the response is sent.
type replicaWait struct {
	membership    *membership.Service
	nodes         int
	timeout       time.Duration
	failOnTimeout bool // whether a timeout is an error

	// position is the batch's last write in the history of the replica that ran it; a node that has
	// reached it has the whole batch. Zero means all writes that this replica has.
	position changevector.Entry
}

// readReplicaWait reads the parameters that make a batch wait for replication. If the client gives
// only a timeout, the batch waits for one other node.
//
// The database group may have fewer other members than the batch is to wait for. readReplicaWait
// then returns an error if the client gave the number explicitly and has not turned off timeout
// errors. Otherwise, the batch waits for all other members.
func (h *handler) readReplicaWait(r *web.Request) (w replicaWait, err error) {
	timeout, err1 := r.TimeSpanParam("waitForReplicasTimeout")
	failOnTimeout, err2 := r.BoolParam("throwOnTimeoutInWaitForReplicas")
	if err := cmp.Or(err1, err2); err != nil {
		return w, err
	}
	countParam := r.Params.Get("numberOfReplicasToWaitFor")
	if countParam == "" && timeout == 0 {
		return w, nil
	}
	w = replicaWait{
		membership: h.membership, timeout: cmp.Or(timeout, replicasWaitDefault),
		failOnTimeout: failOnTimeout || !r.Params.Has("throwOnTimeoutInWaitForReplicas"),
	}
	others, err := h.membership.CountOtherMembers(r.HTTP.Context(), r.DB.Name())
	if err != nil {
		return w, err
	}
	if strings.EqualFold(countParam, "majority") {
		w.nodes = (others + 1) / 2 // Together with this node, these are a majority.
		return w, nil
	}
	if w.nodes, err = strconv.Atoi(cmp.Or(countParam, "1")); err != nil || w.nodes < 0 {
		return w, &web.InvalidError{
			What: "parameter numberOfReplicasToWaitFor", Value: countParam, Want: `a non-negative integer, or "majority"`,
		}
	}
	if w.nodes > others {
		if w.failOnTimeout && countParam != "" {
			if others == 0 {
				return w, fault.Errorf(fault.Timeout,
					"the batch must be replicated to %s, but this database has no replicas: nothing was written",
					formatOtherNodes(w.nodes))
			}
			return w, fault.Errorf(fault.Timeout,
				"the batch must be replicated to %s, but this database is on only %s: nothing was written",
				formatOtherNodes(w.nodes), formatOtherNodes(others))
		}
		w.nodes = others
	}
	return w, nil
}

// await waits until w.nodes other nodes have the batch, or until the timeout. It returns an error
// only if they do not and failOnTimeout is set.
func (w *replicaWait) await(r *web.Request) error {
	if w.nodes == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.HTTP.Context(), w.timeout)
	defer cancel()
	confirmed, err := w.membership.AwaitMembers(ctx, r.DB.Name(), w.position, w.nodes)
	if err == nil || !w.failOnTimeout {
		return nil
	}
	// Report a timeout even if the wait failed because the database was closed. A closed database
	// would result in a 503, which makes the client send the committed batch again to another node.
	return fault.Errorf(fault.Timeout,
		"the batch was written, but could not verify that it was replicated to %s within %v: %d confirmed"+
			" it; the others receive it when they can be reached",
		formatOtherNodes(w.nodes), w.timeout, confirmed)
}
