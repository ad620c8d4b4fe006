// Package s3 is the backup target in a bucket of Amazon S3, or of a service with its API. Start at New.
//
// It uses single requests of minio-go, with the credentials of the definition and no others. Repeating them is left to package target.
package s3
