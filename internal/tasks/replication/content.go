package replication

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// sendChunks sends the content of an attachment in chunks, followed by an end message. It calls
// onSent after each chunk.
func sendChunks(content *database.ContentReader, send func(kind byte, body []byte) error, onSent func(bytes int)) error {
	chunk := make([]byte, contentChunkBytes)
	for {
		n, err := content.Read(chunk)
		if n > 0 {
			if err := send(chunkKind, chunk[:n]); err != nil {
				return err
			}
			onSent(n)
		}
		if n == 0 || err != nil {
			if readErr := content.Err(); readErr != nil {
				return readErr
			}
			return send(contentEndKind, nil)
		}
	}
}

// receiveContent stores the content that sendChunks sends, and checks that it has the hash h. ok is
// false if the sender no longer has the content.
func receiveContent(
	ctx context.Context, uploads *database.Uploads, h blob.Hash, receive func() (kind byte, body []byte, err error),
) (c bundle.Content, ok bool, err error) {
	upload := uploads.Begin()
	for {
		kind, body, err := receive()
		switch {
		case err != nil || kind == contentMissingKind:
			return c, false, err
		case kind == chunkKind:
			if err := upload.Write(ctx, body); err != nil {
				return c, false, err
			}
		case kind == contentEndKind:
			c, err = upload.Finish(ctx)
			if err == nil && c.Hash != h {
				err = bundle.InvalidItem("the content of an attachment does not match its hash")
			}
			return c, err == nil, err
		default:
			return c, false, bundle.InvalidItem("unexpected message kind")
		}
	}
}

func newContentLookup(contents map[blob.Hash]*bundle.Content) bundle.ContentLookup {
	return func(h blob.Hash) (bundle.Content, bool) {
		if c := contents[h]; c != nil {
			return *c, true
		}
		return bundle.Content{}, false
	}
}

// retryWhileDiskFull repeats write with backoff for as long as it fails because the disk is full.
func retryWhileDiskFull(ctx context.Context, write func() error) error {
	for pause := backoffMin; ; pause = nextBackoff(pause) {
		err := write()
		if _, full := errors.AsType[*storage.DiskFullError](err); !full {
			return err
		}
		if retry.Sleep(ctx, pause) != nil {
			return ctx.Err()
		}
	}
}
