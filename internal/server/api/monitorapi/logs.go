package monitorapi

import (
	"archive/zip"
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
)

// logConfiguration is the log configuration that clients read and write, in the format of RavenDB's
// API. A mode is that API's name for a log level (see logbuffer.Modes). CurrentMode is the mode in
// effect, and Mode is the mode from the settings, which applies again after a restart.
//
// Logs go to standard error, so Path is always empty, and their retention is up to the program that
// collects them. RetentionTime, RetentionSize and Compress are stored and returned, but have no
// effect.
type logConfiguration struct {
	CurrentMode   string
	Mode          string
	Path          string
	UseUtcTime    bool
	RetentionTime string
	RetentionSize *int64
	Compress      bool
	Logs          logLevels
}

// logLevels repeats the two modes in the form that the clients of RavenDB 7 read.
type logLevels struct{ CurrentMinLevel, MinLevel string }

// levelsByMode gives the name that those clients have for the level of each mode.
var levelsByMode = map[string]string{"None": "Error", "Operations": "Warn", "Information": "Info"}

// modesByLevel gives the mode that comes closest to each of their levels.
var modesByLevel = map[string]string{
	"Trace": "Information", "Debug": "Information", "Info": "Information", "Warn": "Operations", "Error": "None", "Fatal": "None", "Off": "None",
}

// getLogConfiguration returns the log configuration. CurrentMode is the most verbose mode whose
// messages are all logged at the current level. RetentionTime is reported as three days until a
// client sets it.
func (h *handler) getLogConfiguration(r *web.Request) error {
	var c logConfiguration
	if stored := h.logConfig.Load(); stored != nil {
		c = *stored
	}
	for _, mode := range logbuffer.Modes() {
		if h.logs.Level() <= mode.Level {
			c.CurrentMode = mode.Name
		}
	}
	c.Mode, c.UseUtcTime = h.server.Config().Logs.Mode.String(), true
	c.Logs = logLevels{CurrentMinLevel: levelsByMode[c.CurrentMode], MinLevel: levelsByMode[c.Mode]}
	if c.RetentionTime == "" {
		c.RetentionTime = "3.00:00:00"
	}
	return r.JSON(c)
}

// postLogConfiguration changes the log configuration until the server restarts.
func (h *handler) postLogConfiguration(r *web.Request) error {
	var request struct {
		Mode          string
		RetentionTime *string
		RetentionSize *int64
		Compress      bool
		Persist       bool
		Logs          *struct {
			MinLevel string
			Filters  []struct{}
		}
		AdminLogs, MicrosoftLogs *struct{}
	}
	if err := r.DecodeBody(&request, "an object with Mode"); err != nil {
		return err
	}
	if request.Persist {
		return &web.UnsupportedError{What: "Persist", Hint: "set Logs.Mode in the settings to keep it"}
	}
	if request.Mode == "" && (request.AdminLogs != nil || request.MicrosoftLogs != nil || request.Logs != nil && len(request.Logs.Filters) > 0) {
		return &web.UnsupportedError{What: "filtering logs, or configuring AdminLogs or MicrosoftLogs", Hint: "set only Logs.MinLevel"}
	}
	if request.Mode == "" && request.Logs != nil {
		if request.Mode = modesByLevel[request.Logs.MinLevel]; request.Mode == "" {
			return &web.InvalidError{What: "property MinLevel", Value: request.Logs.MinLevel, Want: "Info, Warn or Error"}
		}
	}
	level, ok := logbuffer.ParseMode(request.Mode)
	if !ok {
		return &web.InvalidError{What: "property Mode", Value: request.Mode, Want: "None, Operations or Information"}
	}
	stored := &logConfiguration{RetentionSize: request.RetentionSize, Compress: request.Compress}
	if request.RetentionTime != nil {
		stored.RetentionTime = *request.RetentionTime
	}
	h.logConfig.Store(stored)
	h.logs.SetLevel(level)
	r.NoContent()
	return nil
}

// logLine is a log line as it is sent to clients.
type logLine struct {
	At    time.Time
	Level string
	Text  string
}

// getLogWatch streams log lines over a WebSocket, starting with the buffered lines. It sends all
// lines of level Info and above, even the lines that the current log mode does not write to
// standard error.
func (h *handler) getLogWatch(r *web.Request) error {
	// Start at the oldest buffered line. With a limit of 0, Since returns only the number of lines
	// that the buffer has dropped so far. Lines are numbered from 1, so that is also the sequence
	// number of the last dropped line. Treating that line as sent prevents the first message from
	// reporting the dropped lines as lost.
	_, lastSent := h.logs.Lines().Since(0, 0, nil)
	var list []logbuffer.Line
	return h.env.ServeFeed(r, &web.Feed{Done: h.server.Closing(), CloseReason: web.ServerClosing, Poll: func(send web.SendFunc) error {
		for {
			var lost uint64
			list, lost = h.logs.Lines().Since(lastSent, watchedBatchMax, list[:0])
			if len(list) == 0 {
				return nil
			}
			lastSent += lost + uint64(len(list))
			lines := make([]logLine, len(list))
			for i, l := range list {
				lines[i] = logLine{At: l.At, Level: l.Level.String(), Text: l.Text}
			}
			if err := sendJSON(send, struct {
				Lost  uint64
				Lines []logLine
			}{lost, lines}); err != nil {
				return err
			}
		}
	}})
}

// getLogDownload returns a ZIP archive with the buffered log lines in a time range. By default the
// range ends an hour from now, so that it includes the newest lines.
func (h *handler) getLogDownload(r *web.Request) error {
	from, err := timeParam(r, "from", time.Time{})
	if err != nil {
		return err
	}
	to, err := timeParam(r, "to", h.now().Add(time.Hour))
	if err != nil {
		return err
	}
	setDownloadHeaders(r.Response, "application/zip", "rookery-log.zip")
	archive := zip.NewWriter(web.BodyWriter{Response: r.Response})
	file, err := archive.CreateHeader(&zip.FileHeader{Name: "log.txt", Method: zip.Deflate, Modified: h.now().UTC()})
	if err == nil {
		err = h.writeLog(file, from, to)
	}
	if err != nil {
		return err
	}
	return archive.Close()
}

func (h *handler) writeLog(w io.Writer, from, to time.Time) error {
	lines, _ := h.logs.Lines().Since(0, int(web.MaxInt), nil)
	for _, l := range lines {
		if l.At.Before(from) || l.At.After(to) {
			continue
		}
		if _, err := io.WriteString(w, l.Text+"\n"); err != nil {
			return err
		}
	}
	return nil
}

// setDownloadHeaders marks the response as a download with the given content type and file name.
func setDownloadHeaders(r *web.Response, contentType, name string) {
	r.ContentType = contentType
	r.SetHeader("Content-Disposition", `attachment; filename="`+name+`"`)
}

// timeParam reads a time from a query parameter. It returns fallback if the parameter is absent or
// empty.
func timeParam(r *web.Request, name string, fallback time.Time) (time.Time, error) {
	text := r.Params.Get(name)
	if text == "" {
		return fallback, nil
	}
	t, err := timestamp.ParseDate(text)
	if err != nil {
		return t, &web.InvalidError{What: "parameter " + name, Value: text, Want: "a time such as 2026-01-31T12:00:00Z"}
	}
	return t, nil
}
