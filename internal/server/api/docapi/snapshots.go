package docapi

import (
	"cmp"
	"net/http"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// postSnapshot opens a snapshot of the latest committed state, and returns a token with which later
// requests read from it (web.SnapshotHeader). The snapshot is leased: it closes by itself after the
// requested time unless the client extends the lease.
func (h *handler) postSnapshot(r *web.Request) error {
	duration, err := leaseDuration(r)
	if err != nil {
		return err
	}
	lease, err := r.DB.BeginLease(duration)
	if err != nil {
		return err
	}
	r.Status = http.StatusCreated
	writeSnapshot(r, lease)
	return nil
}

// putSnapshot extends the lease of a snapshot.
func (h *handler) putSnapshot(r *web.Request) error {
	duration, err := leaseDuration(r)
	if err := cmp.Or(err, requireSnapshot(r)); err != nil {
		return err
	}
	lease, err := r.DB.RenewLease(r.SnapshotToken, duration)
	if err != nil {
		return err
	}
	writeSnapshot(r, lease)
	return nil
}

// deleteSnapshot closes a snapshot.
func (h *handler) deleteSnapshot(r *web.Request) error {
	if err := requireSnapshot(r); err != nil {
		return err
	}
	if err := r.DB.EndLease(r.SnapshotToken); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// requireSnapshot returns an error if the request has no snapshot header.
func requireSnapshot(r *web.Request) error {
	if r.SnapshotToken == "" {
		return &web.InvalidError{What: "header " + web.SnapshotHeader, Want: "the token of a snapshot"}
	}
	return nil
}

// leaseDuration reads the requested lifetime of a snapshot.
func leaseDuration(r *web.Request) (time.Duration, error) {
	secondsMax := int(database.LeaseDurationMax / time.Second)
	seconds, err := r.IntParam("seconds", leaseSecondsDefault)
	if err == nil && (seconds < 1 || seconds > secondsMax) {
		err = &web.InvalidError{What: "parameter seconds", Value: strconv.Itoa(seconds), Want: "1 to " + strconv.Itoa(secondsMax)}
	}
	return time.Duration(seconds) * time.Second, err
}

func writeSnapshot(r *web.Request, l database.Lease) {
	r.Str(`{"Token":`)
	r.Quote(l.Token)
	r.Str(`,"Expires":"`)
	r.Buf = timestamp.Append(r.Buf, l.Expires)
	r.Str(`","State":`)
	r.Quote(formatState(r.DB, l.State.Etag))
	r.Str(`,"ChangeVector":`)
	r.Quote(l.State.ChangeVector)
	r.Str(`}`)
}

// formatState returns the string that identifies a committed state to clients. Etags are local to a
// replica, so it includes the replica's database ID.
func formatState(db *database.DB, etag int64) string {
	return strconv.FormatInt(etag, 10) + "-" + db.ID()
}
