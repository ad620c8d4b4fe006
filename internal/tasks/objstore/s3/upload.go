package s3

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// abortTimeout limits the cleanup after a failed or canceled upload. Sweep deletes anything that
// remains.
const abortTimeout = 10 * time.Second

// Put uploads an object, on the condition that it does not exist yet (If-None-Match). It also
// checks for the name first, because some servers ignore that header. keepUntil is rounded up to a
// whole second.
func (b *Bucket) Put(ctx context.Context, name string, c objstore.Content, keepUntil time.Time) error {
	if err := objstore.CheckName(name); err != nil {
		return err
	}
	_, err := b.stat(ctx, "write", name)
	_, missing := errors.AsType[*objstore.MissingError](err)
	// Credentials that lack the permission to check for the name may still have the permission to
	// upload. If the upload is refused too, its response gives the reason.
	_, refused := errors.AsType[*objstore.RefusedError](err)
	options := minio.PutObjectOptions{DisableContentSha256: true}
	if time.Until(keepUntil) > 0 {
		options.Mode = minio.RetentionMode(unicode15.ToUpper(cmp.Or(b.session.Destination.S3.ObjectLockMode, "Compliance")))
		options.RetainUntilDate = keepUntil.Add(time.Second - 1).Truncate(time.Second)
	}
	switch parts := c.Parts(b.session.PartBytes); {
	case err == nil:
		err = errNameTaken
	case !missing && !refused:
	case len(parts) == 1:
		err = b.putSingle(ctx, name, c, options)
	default:
		err = b.putParts(ctx, name, parts, options)
	}
	if errors.Is(err, errNameTaken) {
		return objstore.CompareExisting(ctx, b, name, c)
	}
	return err
}

// create sends the request that makes an object visible, with If-None-Match added to options, so
// that it fails if the object exists. If the server does not implement that header, create repeats
// the request without it, and omits it from then on.
func (b *Bucket) create(
	ctx context.Context, name string, options minio.PutObjectOptions, request func(*minio.Core, minio.PutObjectOptions) error,
) error {
	return b.do(ctx, "write", name, func(c *minio.Core) error {
		if b.lacksConditionalPut.Load() {
			return request(c, options)
		}
		conditional := options
		conditional.SetMatchETagExcept("*")
		err := request(c, conditional)
		if minio.ToErrorResponse(err).Code == "NotImplemented" {
			if err = request(c, options); err == nil {
				b.lacksConditionalPut.Store(true)
			}
		}
		return err
	})
}

// putSingle uploads c in one request. To compute the MD5 checksum, it treats all of c as one part.
func (b *Bucket) putSingle(ctx context.Context, name string, c objstore.Content, options minio.PutObjectOptions) error {
	md5, err := c.Parts(max(c.Size, 1))[0].MD5()
	if err != nil {
		return err
	}
	return b.create(ctx, name, options, func(client *minio.Core, options minio.PutObjectOptions) error {
		_, err := client.PutObject(ctx, b.bucketName, b.prefix+name, c.Reader(), c.Size,
			base64.StdEncoding.EncodeToString(md5), hex.EncodeToString(c.SHA256[:]), options)
		return err
	})
}

// putParts uploads an object as a multipart upload, and aborts that upload if it fails.
func (b *Bucket) putParts(ctx context.Context, name string, parts []objstore.Part, options minio.PutObjectOptions) error {
	key, id := b.prefix+name, ""
	err := b.do(ctx, "write", name, func(c *minio.Core) (err error) {
		id, err = c.NewMultipartUpload(ctx, b.bucketName, key, options)
		return err
	})
	if err != nil {
		return err
	}
	sent := make([]minio.CompletePart, len(parts))
	err = b.session.SendParts(ctx, parts, func(ctx context.Context, p objstore.Part, md5 []byte) error {
		return b.do(ctx, "write", name, func(c *minio.Core) error {
			options := minio.PutObjectPartOptions{Md5Base64: base64.StdEncoding.EncodeToString(md5), DisableContentSha256: true}
			part, err := c.PutObjectPart(ctx, b.bucketName, key, id, p.Index+1, p.Reader(), p.Size, options)
			sent[p.Index] = minio.CompletePart{PartNumber: p.Index + 1, ETag: part.ETag}
			return err
		})
	})
	if err == nil {
		err = b.session.Backoff.Extended().Do(ctx, b.Location(), func() error {
			return b.create(ctx, name, minio.PutObjectOptions{}, func(c *minio.Core, options minio.PutObjectOptions) error {
				_, err := c.CompleteMultipartUpload(ctx, b.bucketName, key, id, sent, options)
				return err
			})
		})
	}
	if err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
		defer cancel()
		_ = b.session.Backoff.Do(ctx, b.Location(), func() error { return b.abort(ctx, name, id) })
	}
	return err
}

// abort cancels the multipart upload with the given ID. An upload that no longer exists, which
// convertError reports as errNameTaken, is not an error.
func (b *Bucket) abort(ctx context.Context, name, id string) error {
	err := b.do(ctx, "clean up", name, func(c *minio.Core) error { return c.AbortMultipartUpload(ctx, b.bucketName, b.prefix+name, id) })
	if errors.Is(err, errNameTaken) {
		return nil
	}
	return err
}

// Sweep aborts the multipart uploads that began before the given time. Other programs may upload to
// the same folder, so it aborts only uploads whose names contain ".ravendb-", as the names of
// backup files do. It stops paging if the server's markers do not advance, since it would otherwise
// receive the same page forever.
func (b *Bucket) Sweep(ctx context.Context, before time.Time) error {
	for page := (minio.ListMultipartUploadsResult{IsTruncated: true}); page.IsTruncated; {
		key, id := page.NextKeyMarker, page.NextUploadIDMarker
		err := b.do(ctx, "clean up", "", func(c *minio.Core) (err error) {
			page, err = c.ListMultipartUploads(ctx, b.bucketName, b.prefix, key, id, "", 1000)
			return err
		})
		if errors.Is(err, errNameTaken) { // some servers return NoSuchUpload instead of an empty list
			return nil
		} else if err != nil {
			return err
		}
		for _, u := range page.Uploads {
			if name, hasPrefix := strings.CutPrefix(u.Key, b.prefix); hasPrefix && strings.Contains(name, ".ravendb-") && u.Initiated.Before(before) {
				if err := b.abort(ctx, name, u.UploadID); err != nil {
					return err
				}
			}
		}
		page.IsTruncated = page.IsTruncated && (key != page.NextKeyMarker || id != page.NextUploadIDMarker)
	}
	return nil
}
