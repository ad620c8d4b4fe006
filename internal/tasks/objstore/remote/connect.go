package remote

import (
	"context"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/azure"
	"github.com/rookerydb/rookery/internal/tasks/objstore/s3"
	"github.com/rookerydb/rookery/internal/tasks/objstore/sftp"
)

// Connect returns the S3, Azure or SFTP target for a session. It is an objstore.Connector. The
// target opens no network connection until it is first used.
func Connect(_ context.Context, session *objstore.Session) (objstore.Target, error) {
	switch session.Destination.Kind() {
	case objstore.S3:
		return s3.New(session), nil
	case objstore.Azure:
		return azure.New(session), nil
	case objstore.SFTP:
		return sftp.New(session), nil
	default:
		return nil, objstore.Invalidf("%s is not a remote target", session.Destination)
	}
}
