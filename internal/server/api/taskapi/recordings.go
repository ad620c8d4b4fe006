package taskapi

import (
	"bufio"
	"context"
	"io"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// replayBufferBytes is the size of the buffer for reading a recording.
const replayBufferBytes = 64 << 10

// postStartRecording starts recording the database's write commands to a file in its directory.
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

// postStopRecording stops the recording.
func (h *handler) postStopRecording(r *web.Request) error {
	if err := r.DB.StopRecording(); err != nil {
		return err
	}
	r.NoContent()
	return nil
}

// postReplay runs the commands of a recording, which is either the body or the first file in a
// multipart body. The recording is streamed, so its size is not limited. The parameter
// "operationId" is validated but otherwise ignored, because the replay runs within the request.
//
// In the response, SkippedCommands counts the commands that had been rejected when they were
// recorded, or whose kind cannot be replayed. CutShort is true if the recording ends in the middle
// of an entry.
func (h *handler) postReplay(r *web.Request) error {
	if _, err := r.Int64Param("operationId"); err != nil {
		return err
	}
	content, err := openRecording(r)
	if err != nil {
		return err
	}
	var replayed database.ReplayResult
	err = r.DB.RunBulkLoad(r.HTTP.Context(), func(ctx context.Context) (err error) {
		replayed, err = r.DB.Replay(ctx, bufio.NewReaderSize(content, replayBufferBytes))
		return err
	})
	if err != nil {
		return err
	}
	r.IntField(`{"ExecutedCommands":`, int64(replayed.Commands))
	r.IntField(`,"Transactions":`, int64(replayed.Transactions))
	r.IntField(`,"SkippedCommands":`, int64(replayed.Skipped))
	r.Str(`,"CutShort":`)
	r.Bool(replayed.Truncated)
	r.Str(`}`)
	return nil
}

// openRecording returns a reader of the recording in the request.
func openRecording(r *web.Request) (io.Reader, error) {
	if r.Body == nil {
		return nil, &web.InvalidError{What: "the request body", Want: "a recording"}
	}
	parts, err := r.Multipart()
	if err != nil {
		return nil, err
	}
	if parts == nil {
		return r.BodyStream()
	}
	for {
		part, err := parts.Next()
		if err != nil {
			return nil, &web.InvalidError{What: "the request body", Want: "multipart/form-data with a file"}
		}
		if part.FileName != "" {
			return part, nil
		}
	}
}
