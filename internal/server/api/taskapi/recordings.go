package taskapi

import (
	"bufio"
	"context"
	"errors"
	"io"
	"mime"
	"mime/multipart"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// replayBufferBytes are read from a recording at once.
const replayBufferBytes = 64 << 10

// postStartRecording begins to write the commands of a database to a file beside it.
func (h *handler) postStartRecording(r *web.Request) error {
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	name, err := web.StringField(body, "File")
	if err != nil {
		return err
	}
	if err := r.DB.StartRecording(name); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// postStopRecording ends it.
func (h *handler) postStopRecording(r *web.Request) error {
	if err := r.DB.StopRecording(); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// postReplay runs the commands of a recording, which is the body, or the first file in it. It is read as it comes, so that
// its length has no bound.
func (h *handler) postReplay(r *web.Request) error {
	if _, err := r.Int64Param("operationId"); err != nil {
		return err
	}
	content, err := recordingName(r)
	if err != nil {
		return err
	}
	var done database.Replayed
	err = r.DB.RunLoad(r.HTTP.Context(), func(ctx context.Context) (err error) {
		done, err = r.DB.Replay(ctx, bufio.NewReaderSize(content, replayBufferBytes))
		return err
	})
	if err != nil {
		return err
	}
	r.IntField(`{"ExecutedCommands":`, int64(done.Commands))
	r.IntField(`,"Transactions":`, int64(done.Transactions))
	r.IntField(`,"SkippedCommands":`, int64(done.Skipped))
	r.Str(`,"CutShort":`)
	r.Bool(done.CutShort)
	r.Str(`}`)
	return nil
}

// recordingName returns the file that was sent.
func recordingName(r *web.Request) (io.Reader, error) {
	if r.Body == nil {
		return nil, &web.InvalidError{What: "the request body", Want: "a recording"}
	}
	kind, params, err := mime.ParseMediaType(web.FirstValue(r.Header["Content-Type"]))
	if err != nil || kind != "multipart/form-data" {
		return bodyReader{r.Body}, nil
	}
	parts := multipart.NewReader(bodyReader{r.Body}, params["boundary"])
	for {
		part, err := parts.NextPart()
		if err != nil {
			return nil, &web.InvalidError{What: "the request body", Want: "multipart/form-data with a file"}
		}
		if part.FileName() != "" {
			return part, nil
		}
	}
}

// bodyReader tells a body that breaks off from the end of what it holds.
type bodyReader struct{ content io.Reader }

func (b bodyReader) Read(p []byte) (int, error) {
	n, err := b.content.Read(p)
	if err != nil && !errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = &web.BodyReadError{Cause: err}
	}
	return n, err
}
