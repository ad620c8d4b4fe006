package azure

import (
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/transport"
)

// Container is a target in a folder of an Azure container.
type Container struct {
	session   *objstore.Session
	transport *transport.Transport
	prefix    string

	clientMu sync.Mutex
	client   *container.Client
	settings objstore.AzureSettings // the settings with which client was created
}

// New returns the target without connecting to it.
func New(session *objstore.Session) *Container {
	return &Container{
		session: session, transport: transport.New(session), prefix: objstore.Prefix(session.Destination.Azure.RemoteFolderName),
	}
}

// sender sends the SDK's requests without an http.Client, which would follow redirects, and would
// put the URL, including its SAS token, into errors.
type sender struct{ http.RoundTripper }

func (s sender) Do(req *http.Request) (*http.Response, error) { return s.RoundTrip(req) }

// cachedClient returns the client for s. It creates a new one if the settings have changed, as they
// do when credentials are renewed. The client makes no retries of its own (MaxRetries is -1).
func (c *Container) cachedClient(s objstore.AzureSettings) (*container.Client, error) {
	c.clientMu.Lock()
	defer c.clientMu.Unlock()
	if c.client != nil && c.settings == s {
		return c.client, nil
	}
	address := strings.TrimRight(cmp.Or(s.CustomServerURL, "https://"+s.AccountName+".blob.core.windows.net"), "/") +
		"/" + s.StorageContainer
	options := &container.ClientOptions{
		Transport: sender{c.transport}, Retry: policy.RetryOptions{MaxRetries: -1},
	}
	c.settings, c.client = s, nil
	key, err := container.NewSharedKeyCredential(s.AccountName, s.AccountKey)
	if s.SasToken != "" {
		c.client, err = container.NewClientWithNoCredential(address+"?"+strings.TrimPrefix(strings.TrimSpace(s.SasToken), "?"), options)
	} else if err == nil {
		c.client, err = container.NewClientWithSharedKeyCredential(address, key, options)
	}
	if err != nil { // do not return err: it may quote the token
		return nil, objstore.Invalidf("AzureSettings: AccountKey, SasToken or CustomServerUrl is not valid")
	}
	return c.client, nil
}

// do calls request with a client that has the current credentials, and converts its error. action
// and name describe the request to convertError; name is empty if the request is not about one
// file.
func (c *Container) do(ctx context.Context, action, name string, request func(*container.Client) error) error {
	return c.session.Do(ctx, func(d objstore.Destination) error {
		client, err := c.cachedClient(*d.Azure)
		if err != nil {
			return err
		}
		if err = request(client); err == nil {
			return nil
		}
		return cmp.Or(ctx.Err(), c.convertError(action, name, err))
	})
}

// doBlob is like do, but passes the client of the named blob.
func (c *Container) doBlob(ctx context.Context, action, name string, request func(*blockblob.Client) error) error {
	return c.do(ctx, action, name, func(client *container.Client) error { return request(client.NewBlockBlobClient(c.prefix + name)) })
}

func (c *Container) stat(ctx context.Context, action, name string) (info blob.GetPropertiesResponse, err error) {
	err = c.doBlob(ctx, action, name, func(b *blockblob.Client) error {
		info, err = b.GetProperties(ctx, nil)
		return err
	})
	return info, err
}

// Get downloads a byte range of a blob.
func (c *Container) Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error) {
	if err := objstore.CheckRange(name, from, length); err != nil {
		return nil, err
	}
	options := &blob.DownloadStreamOptions{Range: blob.HTTPRange{Offset: from}}
	if length >= 0 {
		// A Count of 0 would mean the rest of the blob. For a length of 0, RangeReader drops the
		// extra byte.
		options.Range.Count = max(length, 1)
	}
	var resp blob.DownloadStreamResponse
	err := c.doBlob(ctx, "read", name, func(b *blockblob.Client) (err error) {
		resp, err = b.DownloadStream(ctx, options)
		return err
	})
	switch {
	case errors.Is(err, errBeyondEnd):
		return http.NoBody, nil
	case err != nil:
		return nil, err
	case resp.Body == nil:
		return nil, errors.New("the response has no content")
	}
	return transport.RangeReader(resp.Body, deref(resp.ContentRange), from, length)
}

// List yields the blobs under prefix, fetching them page by page.
func (c *Container) List(ctx context.Context, prefix string) iter.Seq2[objstore.Object, error] {
	if err := objstore.CheckPrefix(prefix); err != nil {
		return objstore.FailedListing(err)
	}
	return func(yield func(objstore.Object, error) bool) {
		options := &container.ListBlobsFlatOptions{Prefix: new(c.prefix + prefix)}
		for more := true; more; more = deref(options.Marker) != "" {
			var page container.ListBlobsFlatResponse
			err := c.do(ctx, "list", "", func(client *container.Client) (err error) {
				if page, err = client.NewListBlobsFlatPager(options).NextPage(ctx); err == nil && page.Segment == nil {
					return errors.New("the response is not a list of blobs")
				}
				return err
			})
			if err != nil {
				yield(objstore.Object{}, err)
				return
			}
			for _, item := range page.Segment.BlobItems {
				name, hasPrefix := strings.CutPrefix(deref(item.Name), c.prefix)
				if hasPrefix && name != "" && !yield(objstore.Object{Name: name, Size: deref(deref(item.Properties).ContentLength)}, nil) {
					return
				}
			}
			options.Marker = page.NextMarker
		}
	}
}

// Remove deletes a blob. It checks for an immutability policy or a legal hold itself. In a
// container with versioning, Azure would accept the deletion of such a blob and keep it only as a
// previous version, which List and Get do not see.
func (c *Container) Remove(ctx context.Context, name string) error {
	if err := objstore.CheckName(name); err != nil {
		return err
	}
	info, err := c.stat(ctx, "delete", name)
	switch until := deref(info.ImmutabilityPolicyExpiresOn); {
	case time.Now().Before(until):
		return &objstore.RefusedError{
			Location: c.Location(), Action: "delete", Name: name, Reason: "it is locked until " + until.UTC().Format(time.RFC3339),
		}
	case deref(info.LegalHold):
		return &objstore.RefusedError{Location: c.Location(), Action: "delete", Name: name, Reason: "it is under a legal hold"}
	case err == nil:
		err = c.doBlob(ctx, "delete", name, func(b *blockblob.Client) error {
			_, err := b.Delete(ctx, nil)
			return err
		})
	}
	if _, missing := errors.AsType[*objstore.MissingError](err); missing {
		return nil
	}
	return err
}

// Sweep does nothing. Azure discards uncommitted blocks after a week, and has no safe way to do so
// sooner.
func (*Container) Sweep(ctx context.Context, _ time.Time) error { return ctx.Err() }

// CheckLocking checks that the container has version-level immutability.
//
// A SAS token for a container cannot read that property. CheckLocking accepts this refusal from
// Azure's own service, which rejects an upload whose lock it cannot enforce.
func (c *Container) CheckLocking(ctx context.Context) error {
	enabled := false
	err := c.do(ctx, "read", "", func(client *container.Client) error {
		properties, err := client.GetProperties(ctx, nil)
		enabled = properties.IsImmutableStorageWithVersioningEnabled != nil && *properties.IsImmutableStorageWithVersioningEnabled
		return err
	})
	if _, refused := errors.AsType[*objstore.RefusedError](err); refused && c.session.Destination.Azure.CustomServerURL == "" {
		return nil
	}
	if err == nil && !enabled {
		return objstore.Invalidf("the container does not lock files. " +
			"Enable version-level immutability on it, or remove ObjectLockFor from the task")
	}
	return err
}

// Location returns the azure:// URL of the folder.
func (c *Container) Location() string { return c.session.Destination.Location() }

func (c *Container) Close() error { return c.transport.Close() }

// deref returns *p, or the zero value if p is nil.
func deref[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}
