package s3

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/minio/minio-go/v7"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/transport"
)

// convertError returns these errors, and its callers handle them, so they do not leave the package.
// errNameTaken means that the object exists already, or that the multipart upload no longer exists;
// Put then compares the content with the existing object. errBeyondEnd makes Get return an empty
// reader. They are InvalidErrors so that they are not retried.
var (
	errNameTaken = objstore.Invalidf("the name is taken, or the upload no longer exists")
	errBeyondEnd = objstore.Invalidf("the range starts beyond the end of the file")
)

// convertError converts a minio-go error to an error of package objstore, or to a plain error if
// the request should be retried.
func (b *Bucket) convertError(action, name string, err error) error {
	respErr, ok := errors.AsType[minio.ErrorResponse](err)
	if !ok {
		return transport.ConvertError(err)
	}
	summary := fmt.Sprintf("%s (%.200s)", respErr.Code, strings.TrimSuffix(strings.Join(strings.Fields(respErr.Message), " "), "."))
	// If the response is not an S3 error document, Code is empty or holds an HTTP status line such
	// as "502 Bad Gateway". Message is then an arbitrary error page, so omit it.
	if respErr.Code == "" || strings.Contains(respErr.Code, " ") {
		summary = fmt.Sprintf("HTTP status %d", respErr.StatusCode)
	}
	switch respErr.Code {
	case "NoSuchKey", "NoSuchVersion":
		if name != "" {
			return &objstore.MissingError{Location: b.Location(), Name: name}
		}
	case "PreconditionFailed", "NoSuchUpload":
		// NoSuchUpload also occurs when an earlier attempt completed the multipart upload, but its
		// response was lost.
		return errNameTaken
	case "InvalidRange":
		return errBeyondEnd
	case "RequestTimeout", "IncompleteBody", "BadDigest", "ConditionalRequestConflict", "OperationAborted", "InternalError", "SlowDown":
		return errors.New(summary)
	}
	if transport.IsRetryableStatus(respErr.StatusCode) {
		return errors.New(summary)
	}
	return &objstore.RefusedError{Location: b.Location(), Action: action, Name: name, Reason: summary + ". " + advice(action, respErr)}
}

// advice returns a sentence that explains to the user what to do about a refused request.
func advice(action string, respErr minio.ErrorResponse) string {
	switch respErr.Code {
	case "NoSuchBucket":
		return "Create the bucket, or correct BucketName"
	case "InvalidAccessKeyId":
		return "Check AwsAccessKey. Temporary credentials also need AwsSessionToken"
	case "SignatureDoesNotMatch":
		return "Check AwsSecretKey"
	case "ExpiredToken", "InvalidToken", "InvalidTokenId", "TokenRefreshRequired":
		return "Give new credentials, or set GetBackupConfigurationScript to have them renewed"
	case "RequestTimeTooSkewed":
		return "Set the clock of this machine"
	case "AuthorizationHeaderMalformed", "PermanentRedirect", "InvalidRegion", "IllegalLocationConstraintException":
		return "Set AwsRegionName to the region of the bucket"
	case "InvalidObjectState":
		return "The file is in an archive storage class: restore it in the bucket first"
	}
	message := unicode15.ToLower(respErr.Message)
	switch {
	case action == "write" && strings.Contains(strings.ReplaceAll(message, " ", ""), "objectlock"):
		return "Enable Object Lock on the bucket, or remove ObjectLockFor from the task"
	case action == "delete" && (strings.Contains(message, "worm") || strings.Contains(message, "object lock")):
		return "It can be deleted when its lock ends"
	case respErr.StatusCode != http.StatusForbidden:
		return "Check CustomServerUrl, AwsRegionName, ForcePathStyle and the credentials"
	}
	return "Check the credentials, and allow them " + map[string]string{
		"write":    "s3:PutObject, and s3:PutObjectRetention for object lock",
		"read":     "s3:GetObject and s3:ListBucket",
		"list":     "s3:ListBucket",
		"delete":   "s3:DeleteObject and s3:DeleteObjectVersion, or let a lifecycle rule of the bucket delete old backups",
		"clean up": "s3:ListBucketMultipartUploads and s3:AbortMultipartUpload, or let a lifecycle rule of the bucket abort incomplete uploads",

		"check object lock": "s3:GetBucketObjectLockConfiguration",
	}[action]
}
