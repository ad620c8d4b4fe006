package azure

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Put uploads a blob, on the condition that it does not exist yet. It also checks for the name
// first, because with a SAS token that may only create blobs, Azure would refuse the upload without
// saying that the name is taken. keepUntil is rounded up to a whole second.
func (c *Container) Put(ctx context.Context, name string, content objstore.Content, keepUntil time.Time) error {
	if err := objstore.CheckName(name); err != nil {
		return err
	}
	_, err := c.stat(ctx, "write", name)
	_, missing := errors.AsType[*objstore.MissingError](err)
	// Credentials that lack the permission to check for the name may still have the permission to
	// upload. If the upload is refused too, its response gives the reason.
	_, refused := errors.AsType[*objstore.RefusedError](err)
	options := blockblob.CommitBlockListOptions{
		AccessConditions: &blob.AccessConditions{
			ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfNoneMatch: new(azcore.ETagAny)},
		},
	}
	if time.Until(keepUntil) > 0 {
		options.ImmutabilityPolicyMode = new(blob.ImmutabilityPolicySettingLocked)
		options.ImmutabilityPolicyExpiryTime = new(keepUntil.Add(time.Second - 1).Truncate(time.Second).In(time.FixedZone("GMT", 0)))
	}
	switch parts := content.Parts(c.session.PartBytes); {
	case err == nil:
		err = errNameTaken
	case !missing && !refused:
	case len(parts) == 1:
		err = c.putSingle(ctx, name, parts[0], options)
	default:
		err = c.putBlocks(ctx, name, content, options)
	}
	if errors.Is(err, errNameTaken) {
		return objstore.CompareExisting(ctx, c, name, content)
	}
	return err
}

// putSingle uploads a blob in one request. It takes the access conditions and the immutability
// policy from options, which Put builds for both kinds of upload.
func (c *Container) putSingle(ctx context.Context, name string, part objstore.Part, options blockblob.CommitBlockListOptions) error {
	md5, err := part.MD5()
	if err != nil {
		return err
	}
	return c.doBlob(ctx, "write", name, func(b *blockblob.Client) error {
		_, err := b.Upload(ctx, streaming.NopCloser(part.Reader()), &blockblob.UploadOptions{
			AccessConditions: options.AccessConditions, TransactionalValidation: blob.TransferValidationTypeMD5(md5),
			ImmutabilityPolicyMode: options.ImmutabilityPolicyMode, ImmutabilityPolicyExpiryTime: options.ImmutabilityPolicyExpiryTime,
		})
		return err
	})
}

// putBlocks uploads each part of content as an uncommitted block, and then creates the blob by
// committing the list of blocks.
func (c *Container) putBlocks(ctx context.Context, name string, content objstore.Content, options blockblob.CommitBlockListOptions) error {
	parts := content.Parts(c.session.PartBytes)
	ids := make([]string, len(parts))
	// All uploads to one name share that blob's uncommitted blocks, so different content needs
	// different block IDs. An ID consists of the start of the content's hash, the number of parts,
	// and the index of the part.
	for i := range ids {
		ids[i] = base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%x-%05d-%05d", content.SHA256[:12], len(parts), i))
	}
	err := c.session.SendParts(ctx, parts, func(ctx context.Context, p objstore.Part, md5 []byte) error {
		return c.doBlob(ctx, "write", name, func(b *blockblob.Client) error {
			_, err := b.StageBlock(ctx, ids[p.Index], streaming.NopCloser(p.Reader()), &blockblob.StageBlockOptions{TransactionalValidation: blob.TransferValidationTypeMD5(md5)})
			return err
		})
	})
	if err != nil {
		return err
	}
	return c.session.Backoff.Extended().Do(ctx, c.Location(), func() error {
		return c.doBlob(ctx, "write", name, func(b *blockblob.Client) error {
			_, err := b.CommitBlockList(ctx, ids, &options)
			return err
		})
	})
}
