package docapi

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/membership"
)

// replicaWait says how many other nodes must have a batch before it is answered.
type replicaWait struct {
	membership *membership.Service
	nodes      int
	most       time.Duration
	throws     bool // it is an error when they take longer

	position changevector.Entry // of the batch; zero: all that this replica has
}

// readReplicaWait reads for how many nodes a batch is to wait. More than there are is refused, unless the client does not want to know.
func (h *handler) readReplicaWait(r *web.Request) (w replicaWait, err error) {
	most, err1 := r.TimeSpanParam("waitForReplicasTimeout")
	throws, err2 := r.BoolParam("throwOnTimeoutInWaitForReplicas")
	if err := cmp.Or(err1, err2); err != nil {
		return w, err
	}
	wanted := r.Params.Get("numberOfReplicasToWaitFor")
	if wanted == "" && most == 0 {
		return w, nil
	}
	w = replicaWait{membership: h.membership, most: cmp.Or(most, replicasWaitDefault), throws: throws || !r.Params.Has("throwOnTimeoutInWaitForReplicas")}
	others, err := h.membership.OtherMembers(r.HTTP.Context(), r.DB.Name())
	if err != nil {
		return w, err
	}
	if strings.EqualFold(wanted, "majority") {
		w.nodes = (others + 1) / 2 // with this one they are more than half
		return w, nil
	}
	if w.nodes, err = strconv.Atoi(cmp.Or(wanted, "1")); err != nil || w.nodes < 0 {
		return w, &web.InvalidError{What: "parameter numberOfReplicasToWaitFor", Value: wanted, Want: `a non-negative integer, or "majority"`}
	}
	if w.nodes > others {
		if w.throws && wanted != "" {
			return w, &replicasError{wanted: w.nodes, others: others}
		}
		w.nodes = others
	}
	return w, nil
}

// await waits until enough nodes have what was written.
func (w *replicaWait) await(r *web.Request) error {
	if w.nodes == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.HTTP.Context(), w.most)
	defer cancel()
	have, err := w.membership.AwaitMembers(ctx, r.DB.Name(), w.position, w.nodes)
	if err == nil || !w.throws {
		return nil
	}
	// Also if the database has closed: its 503 would make the client send the committed batch to the next node.
	return &replicasLateError{wanted: w.nodes, have: have, most: w.most}
}
