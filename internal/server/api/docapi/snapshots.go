package docapi

import (
	"cmp"
	"net/http"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// postSnapshot leases the newest state.
func (h *handler) postSnapshot(r *web.Request) error {
	length, err := leaseLength(r)
	if err != nil {
		return err
	}
	lease, err := r.DB.BeginLease(length)
	if err != nil {
		return err
	}
	r.Status = http.StatusCreated
	writeSnapshot(r, lease)
	return nil
}

// putSnapshot makes a lease last longer.
func (h *handler) putSnapshot(r *web.Request) error {
	length, err := leaseLength(r)
	if err := cmp.Or(err, needSnapshot(r)); err != nil {
		return err
	}
	lease, err := r.DB.RenewLease(r.SnapshotToken, length)
	if err != nil {
		return err
	}
	writeSnapshot(r, lease)
	return nil
}

// deleteSnapshot ends a lease.
func (h *handler) deleteSnapshot(r *web.Request) error {
	if err := needSnapshot(r); err != nil {
		return err
	}
	if err := r.DB.EndLease(r.SnapshotToken); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// needSnapshot refuses a request that names no snapshot.
func needSnapshot(r *web.Request) error {
	if r.SnapshotToken == "" {
		return &web.InvalidError{What: "header " + web.SnapshotHeader, Want: "the token of a snapshot"}
	}
	return nil
}

// leaseLength reads how long a snapshot shall be kept.
func leaseLength(r *web.Request) (time.Duration, error) {
	most := int(database.LeaseMax / time.Second)
	seconds, err := r.IntParam("seconds", leaseSecondsDefault)
	if err == nil && (seconds < 1 || seconds > most) {
		err = &web.InvalidError{What: "parameter seconds", Value: strconv.Itoa(seconds), Want: "1 to " + strconv.Itoa(most)}
	}
	return time.Duration(seconds) * time.Second, err
}

func writeSnapshot(r *web.Request, l database.Lease) {
	r.Str(`{"Token":`)
	r.Quote(l.Token)
	r.Str(`,"Expires":"`)
	r.Buf = instant.Append(r.Buf, l.Expires)
	r.Str(`","State":`)
	r.Quote(stateName(r.DB, l.State.Etag))
	r.Str(`,"ChangeVector":`)
	r.Quote(l.State.ChangeVector)
	r.Str(`}`)
}

// stateName is how a state is called outside. Etags are a copy's own, so its id belongs to it.
func stateName(db *database.DB, etag int64) string {
	return strconv.FormatInt(etag, 10) + "-" + db.ID()
}
