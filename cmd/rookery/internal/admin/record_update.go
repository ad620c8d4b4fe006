package admin

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

// recordUpdateAttemptsMax limits updateRecord. Each conflict means that another change has
// succeeded, so this many concurrent commands all succeed.
const recordUpdateAttemptsMax = 256

// recordSnapshot holds the parts of a database record on which a read-modify-write is based.
type recordSnapshot struct {
	Etag     uint64
	Settings cli.Object
}

// precondition returns the parameters that make a request fail if the record has changed.
func (r recordSnapshot) precondition() url.Values {
	return cli.Params("recordEtag", strconv.FormatUint(r.Etag, 10))
}

// updateRecord reads the database record and calls update, which must send the record's
// precondition with its change. It repeats both steps if a concurrent change causes a conflict.
func updateRecord(ctx context.Context, db cli.Remote, update func(recordSnapshot) error) error {
	var conflict error
	var previousEtag uint64
	for range recordUpdateAttemptsMax {
		var record recordSnapshot
		if err := db.Get(ctx, "/admin/record", nil, &record); err != nil {
			return err
		}
		if conflict != nil && record.Etag == previousEtag {
			break // The conflict has another cause, such as the cluster version.
		}
		err := update(record)
		if remote, ok := errors.AsType[*cli.RemoteError](err); !ok || remote.StatusCode != http.StatusConflict {
			return err
		}
		conflict = err
		previousEtag = record.Etag
	}
	return conflict
}
