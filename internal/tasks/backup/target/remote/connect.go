package remote

import (
	"context"

	"github.com/rookerydb/rookery/internal/tasks/backup/target"
	"github.com/rookerydb/rookery/internal/tasks/backup/target/azure"
	"github.com/rookerydb/rookery/internal/tasks/backup/target/s3"
	"github.com/rookerydb/rookery/internal/tasks/backup/target/sftp"
)

// Connect returns the S3, Azure or SFTP target for a session. It is a target.Connector.
func Connect(_ context.Context, session *target.Session) (target.Target, error) {
	switch session.Destination.Kind() {
	case target.S3:
		return s3.New(session), nil
	case target.Azure:
		return azure.New(session), nil
	case target.SFTP:
		return sftp.New(session), nil
	default:
		return nil, target.Invalidf("%s is not a remote target", session.Destination)
	}
}
