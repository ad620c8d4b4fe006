// Package s3 implements a backup target in a bucket of Amazon S3 or a compatible service. Start at
// New.
//
// It makes individual requests with minio-go, using only the credentials of the definition. Package
// objstore handles retries.
package s3
