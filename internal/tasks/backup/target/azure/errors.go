package azure

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"

	"github.com/rookerydb/rookery/internal/tasks/backup/target"
	"github.com/rookerydb/rookery/internal/tasks/backup/target/transport"
)

// These errors do not leave the package. Their kind is one that is not retried.
var (
	errTaken     = target.Invalidf("the name is taken")
	errBeyondEnd = target.Invalidf("the range starts beyond the end of the file")
)

// convertError converts an SDK error to an error of package objstore. It keeps only the status and
// code of a response, because the rest may echo the token.
func (c *Container) explain(action, name string, err error) error {
	answer, ok := errors.AsType[*azcore.ResponseError](err)
	if !ok {
		return transport.Explain(err)
	}
	code := answer.ErrorCode
	said := strings.TrimSpace(fmt.Sprintf("HTTP status %d %.60s", answer.StatusCode, code))
	switch {
	case code == "BlobNotFound":
		return &target.MissingError{Location: c.Location(), Name: name}
	case action == "write" && (code == "BlobAlreadyExists" || code == "ConditionNotMet" || code == "UnauthorizedBlobOverwrite" || code == "BlobImmutableDueToPolicy"):
		return errTaken
	case code == "InvalidBlockList": // a concurrent writer's commit has dropped our blocks
		return errTaken
	case answer.StatusCode == http.StatusRequestedRangeNotSatisfiable:
		return errBeyondEnd
	case transport.Passes(answer.StatusCode), code == "Md5Mismatch":
		return errors.New(said)
	}
	return &target.RefusedError{Location: c.Location(), Action: action, Name: name, Why: said + ". " + advice(action, answer)}
}

func advice(action string, answer *azcore.ResponseError) string {
	switch code := answer.ErrorCode; {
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
	case answer.StatusCode == http.StatusForbidden, answer.StatusCode == http.StatusUnauthorized:
		return "Check AccountKey, or the expiry and the permissions of SasToken, and the firewall of the account and the clock of this machine"
	}
	return "Check AccountName, StorageContainer and CustomServerUrl"
}
