package s3

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/transport"
)

// Bucket is a target in a folder of an S3 bucket.
type Bucket struct {
	session            *objstore.Session
	transport          *transport.Transport
	bucketName, prefix string
	// lacksConditionalPut is set once the server has reported that it does not support
	// If-None-Match. Later uploads then omit that header.
	lacksConditionalPut atomic.Bool

	clientMu sync.Mutex
	client   *minio.Core
	settings objstore.S3Settings // the settings with which client was created
}

// New returns the target without connecting to it.
func New(session *objstore.Session) *Bucket {
	s := session.Destination.S3
	return &Bucket{session: session, transport: transport.New(session), bucketName: s.BucketName, prefix: objstore.Prefix(s.RemoteFolderName)}
}

// cachedClient returns the client for s. It creates a new one if the settings have changed, as they
// do when credentials are renewed. The client makes no retries of its own: MaxRetries counts the
// first attempt too.
func (b *Bucket) cachedClient(s objstore.S3Settings) (*minio.Core, error) {
	b.clientMu.Lock()
	defer b.clientMu.Unlock()
	if b.client != nil && b.settings == s {
		return b.client, nil
	}
	server, err := url.Parse(cmp.Or(s.CustomServerURL, "https://s3.amazonaws.com"))
	if err != nil {
		return nil, err
	}
	options := &minio.Options{
		Creds:  credentials.NewStaticV4(s.AwsAccessKey, s.AwsSecretKey, s.AwsSessionToken),
		Secure: server.Scheme == "https", Region: s.AwsRegionName, Transport: b.transport, MaxRetries: 1,
	}
	if s.ForcePathStyle {
		options.BucketLookup = minio.BucketLookupPath
	}
	b.settings = s
	if b.client, err = minio.NewCore(server.Host, options); err != nil {
		return nil, objstore.Invalidf("S3Settings.CustomServerUrl: %v", err)
	}
	return b.client, nil
}

// do calls request with a client that has the current credentials, and converts its error. action
// and name describe the request to convertError; name is empty if the request is about the bucket
// rather than one file.
func (b *Bucket) do(ctx context.Context, action, name string, request func(*minio.Core) error) error {
	return b.session.Do(ctx, func(d objstore.Destination) error {
		client, err := b.cachedClient(*d.S3)
		if err != nil {
			return err
		}
		if err = request(client); err == nil {
			return nil
		}
		return cmp.Or(ctx.Err(), b.convertError(action, name, err))
	})
}

func (b *Bucket) stat(ctx context.Context, action, name string) (info minio.ObjectInfo, err error) {
	err = b.do(ctx, action, name, func(c *minio.Core) error {
		info, err = c.StatObject(ctx, b.bucketName, b.prefix+name, minio.StatObjectOptions{})
		return err
	})
	return info, err
}

// Get downloads a byte range of an object. HTTP cannot express an empty range, so for a length of 0
// Get requests one byte, which RangeReader drops.
func (b *Bucket) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
	if err := objstore.CheckRange(name, from, length); err != nil {
		return nil, err
	}
	var options minio.GetObjectOptions
	if length >= 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-%d", from, from+max(length, 1)-1))
	} else if from > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-", from))
	}
	var body io.ReadCloser
	var header http.Header
	err := b.do(ctx, "read", name, func(c *minio.Core) (err error) {
		body, _, header, err = c.GetObject(ctx, b.bucketName, b.prefix+name, options)
		return err
	})
	if errors.Is(err, errBeyondEnd) {
		return http.NoBody, nil
	} else if err != nil {
		return nil, err
	}
	return transport.RangeReader(body, header.Get("Content-Range"), from, length)
}

// List yields the objects under prefix.
func (b *Bucket) List(ctx context.Context, prefix string) iter.Seq2[objstore.Object, error] {
	if err := objstore.CheckPrefix(prefix); err != nil {
		return objstore.FailedListing(err)
	}
	return func(yield func(objstore.Object, error) bool) {
		options := minio.ListObjectsOptions{Prefix: b.prefix + prefix, Recursive: true, FetchOwner: new(false)}
		err := b.do(ctx, "list", "", func(c *minio.Core) error {
			for o := range c.ListObjectsIter(ctx, b.bucketName, options) {
				if o.Err != nil {
					return o.Err
				}
				options.StartAfter = o.Key // resume here if the request is repeated with renewed credentials
				name, hasPrefix := strings.CutPrefix(o.Key, b.prefix)
				// Skip keys that end in "/": web consoles create such empty objects to represent
				// folders.
				if hasPrefix && !strings.HasSuffix(o.Key, "/") && !yield(objstore.Object{Name: name, Size: o.Size}, nil) {
					return nil
				}
			}
			return ctx.Err() // the library ends a canceled listing as if it were complete
		})
		if err != nil {
			yield(objstore.Object{}, err)
		}
	}
}

// Remove deletes an object. In a versioned bucket it deletes the object's current version. A delete
// without a version would only add a delete marker, which frees no space, and which makes even a
// locked file invisible to List and Get.
func (b *Bucket) Remove(ctx context.Context, name string) error {
	if err := objstore.CheckName(name); err != nil {
		return err
	}
	info, err := b.stat(ctx, "delete", name)
	if err == nil {
		if until, _ := time.Parse(time.RFC3339, info.Metadata.Get("X-Amz-Object-Lock-Retain-Until-Date")); time.Now().Before(until) {
			return &objstore.RefusedError{
				Location: b.Location(), Action: "delete", Name: name, Reason: "it is locked until " + until.UTC().Format(time.RFC3339),
			}
		}
		err = b.do(ctx, "delete", name, func(c *minio.Core) error {
			return c.RemoveObject(ctx, b.bucketName, b.prefix+name, minio.RemoveObjectOptions{VersionID: info.VersionID})
		})
	}
	if _, missing := errors.AsType[*objstore.MissingError](err); missing {
		return nil
	}
	return err
}

// CheckLocking reads the bucket's Object Lock configuration. The headers of an object are no
// evidence: a server without locks may store and return them like any other metadata.
func (b *Bucket) CheckLocking(ctx context.Context) error {
	var status string
	err := b.do(ctx, "check object lock", "", func(c *minio.Core) (err error) {
		status, _, _, _, err = c.GetObjectLockConfig(ctx, b.bucketName)
		// A server that does not know the request may respond with a listing, or with no XML.
		_, isOtherDocument := errors.AsType[xml.UnmarshalError](err)
		code := minio.ToErrorResponse(err).Code
		if isOtherDocument || err == io.EOF || //nolint:errorlint // a wrapped EOF is a lost connection
			code == "ObjectLockConfigurationNotFoundError" || code == "NotImplemented" {
			return nil
		}
		return err
	})
	if err == nil && status != "Enabled" {
		return objstore.Invalidf("the bucket does not lock files. Enable Object Lock on it, or remove ObjectLockFor from the task")
	}
	return err
}

// Location returns the s3:// URL of the folder.
func (b *Bucket) Location() string { return b.session.Destination.Location() }

func (b *Bucket) Close() error { return b.transport.Close() }
