package azure

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/transport"
)

// convertError returns these errors, and Put and Get handle them, so they do not leave the package.
// errNameTaken makes Put compare the content with the existing blob. errBeyondEnd makes Get return
// an empty reader. They are InvalidErrors so that they are not retried.
var (
	errNameTaken = objstore.Invalidf("the name is taken")
	errBeyondEnd = objstore.Invalidf("the range starts beyond the end of the file")
)

// convertError converts an SDK error to an error of package objstore, or to a plain error if the
// request should be retried. It keeps only the status and code of a response, because the rest may
// echo the SAS token.
func (c *Container) convertError(action, name string, err error) error {
	respErr, ok := errors.AsType[*azcore.ResponseError](err)
	if !ok {
		return transport.ConvertError(err)
	}
	code := respErr.ErrorCode
	summary := strings.TrimSpace(fmt.Sprintf("HTTP status %d %.60s", respErr.StatusCode, code))
	switch {
	case code == "BlobNotFound":
		return &objstore.MissingError{Location: c.Location(), Name: name}
	case action == "write" &&
		(code == "BlobAlreadyExists" || code == "ConditionNotMet" || code == "UnauthorizedBlobOverwrite" ||
			code == "BlobImmutableDueToPolicy"):
		return errNameTaken
	case code == "InvalidBlockList":
		// a concurrent writer has committed the blob, which discards our uncommitted blocks
		return errNameTaken
	case respErr.StatusCode == http.StatusRequestedRangeNotSatisfiable:
		return errBeyondEnd
	case transport.IsRetryableStatus(respErr.StatusCode), code == "Md5Mismatch":
		return errors.New(summary)
	}
	return &objstore.RefusedError{Location: c.Location(), Action: action, Name: name, Reason: summary + ". " + advice(action, respErr)}
}

// advice returns a sentence that explains to the user what to do about a refused request.
func advice(action string, respErr *azcore.ResponseError) string {
	switch code := respErr.ErrorCode; {
	case code == "ContainerNotFound":
		return "Create the container, or correct StorageContainer"
	case code == "BlobArchived":
		return "The file is in the archive tier: rehydrate it first"
	case strings.HasPrefix(code, "BlobImmutable"):
		return "It can be deleted when its lock ends"
	case strings.Contains(code, "Immutab"), strings.Contains(code, "Worm"):
		return "Enable version-level immutability on the container, or remove ObjectLockFor from the task"
	case code == "AuthorizationPermissionMismatch":
		return "The SAS token needs " + map[string]string{
			"write":  "the permissions create and write, and set-immutability-policy for object lock",
			"read":   "the permission read",
			"list":   "the permission list",
			"delete": "the permission delete. Or let a lifecycle rule of the account delete old backups",
		}[action]
	case respErr.StatusCode == http.StatusForbidden, respErr.StatusCode == http.StatusUnauthorized:
		return "Check AccountKey, or the expiry and the permissions of SasToken, and the firewall of the account and the clock of this machine"
	}
	return "Check AccountName, StorageContainer and CustomServerUrl"
}
