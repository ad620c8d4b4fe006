package docapi

import (
	"errors"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// A batch with attachment contents is sent as a multipart body. The first part, which is named "main"
// or has no name, holds the commands. One part follows for each AttachmentPUT, in the order of the
// commands; the names of these parts are ignored.

// readBody parses the JSON object that holds the commands: the whole body, or the first part of a
// form.
func (b *bulkRequest) readBody() (jsondoc.Value, error) {
	var err error
	if b.form, err = b.r.Multipart(); err != nil {
		return jsondoc.Value{}, err
	}
	if b.form == nil {
		var v jsondoc.Value
		err := b.r.ParseBody(web.BatchBody, func(text []byte) (err error) {
			v, err = b.buffers.parseObject(text)
			return err
		})
		return v, err
	}
	part, err := b.form.Next()
	if err != nil {
		return jsondoc.Value{}, web.WrapFormError("it has no first part", err)
	}
	if part.Name != "main" && part.Name != "" {
		return jsondoc.Value{}, web.InvalidForm("its first part is called %q, not main", web.Truncate(part.Name))
	}
	text, err := b.r.ReadAll(web.BatchBody, part, nil)
	if readErr, ok := errors.AsType[*web.BodyReadError](err); ok {
		return jsondoc.Value{}, web.WrapFormError("its part main", readErr.Cause)
	}
	if err != nil {
		return jsondoc.Value{}, err
	}
	return b.buffers.parseObject(text)
}

// readContents streams the remaining parts of the form, which may have any length, into the
// database as attachment contents.
func (b *bulkRequest) readContents() error {
	if b.form == nil {
		return nil
	}
	if err := b.r.Reserve(database.UploadBytes(b.r.ContentLength, len(b.contents))); err != nil {
		return err
	}
	for i, content := range b.contents {
		part, err := b.form.Next()
		if errors.Is(err, io.EOF) {
			return web.InvalidForm("it has contents for %d of %d AttachmentPUT commands", i, len(b.contents))
		}
		if err != nil {
			return web.WrapFormError(fmt.Sprintf("the part with content %d", i+1), err)
		}
		if *content, err = b.uploads.Read(b.r.HTTP.Context(), web.ClientReader{Reader: part}); err != nil {
			return err
		}
	}
	switch _, err := b.form.Next(); {
	case err == nil:
		return web.InvalidForm("it has more parts than its %d AttachmentPUT commands", len(b.contents))
	case !errors.Is(err, io.EOF):
		return web.WrapFormError("its end", err)
	}
	return nil
}
