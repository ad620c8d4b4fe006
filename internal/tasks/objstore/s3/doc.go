// Package s3 implements a backup target in a bucket of Amazon S3 or a compatible service. Start at
// New.
//
// It uses the low-level API of minio-go, and turns off that library's retries, because package
// objstore handles them. It authenticates only with the credentials of the backup definition.
package s3
