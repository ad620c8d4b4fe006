package remote

import (
	"context"

	"github.com/rookerydb/rookery/internal/tasks/backup/target"
	"github.com/rookerydb/rookery/internal/tasks/backup/target/azure"
	"github.com/rookerydb/rookery/internal/tasks/backup/target/s3"
	"github.com/rookerydb/rookery/internal/tasks/backup/target/sftp"
)

// Connect returns the S3, Azure or SFTP target for a session. It is a target.Connector.
func Connect(_ context.Context, link *target.Link) (target.Target, error) {
	switch link.Destination.Kind() {
	case target.S3:
		return s3.New(link), nil
	case target.Azure:
		return azure.New(link), nil
	case target.SFTP:
		return sftp.New(link), nil
	default:
		return nil, target.Invalidf("%s is not a remote target", link.Destination)
	}
}
