package api

import (
	"archive/zip"
	"io"
	"time"

	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/server/logbook"
)

// logConfiguration is what clients read and write. Lines go to standard error, whose keeper decides how long they stay: what is said of retention is kept and told, and
// that is all.
type logConfiguration struct {
	CurrentMode   string
	Mode          string
	Path          string
	UseUtcTime    bool
	RetentionTime string
	RetentionSize *int64
	Compress      bool
}

// getLogConfiguration tells what is logged.
func (h *handler) getLogConfiguration(r *request) error {
	var c logConfiguration
	if said := h.logging.Load(); said != nil {
		c = *said
	}
	for _, mode := range logbook.Modes() {
		if h.logs.Level() <= mode.Level {
			c.CurrentMode = mode.Name
		}
	}
	c.Mode, c.UseUtcTime = h.server.Config().Logs.Mode.String(), true
	if c.RetentionTime == "" {
		c.RetentionTime = "3.00:00:00"
	}
	return r.json(c)
}

// postLogConfiguration changes it until the node is started anew.
func (h *handler) postLogConfiguration(r *request) error {
	var in struct {
		Mode          string
		RetentionTime *string
		RetentionSize *int64
		Compress      bool
		Persist       bool
	}
	if err := r.decodeBody(&in, "an object with Mode"); err != nil {
		return err
	}
	if in.Persist {
		return &unsupportedError{what: "Persist", hint: "set Logs.Mode in the settings to keep it"}
	}
	level, ok := logbook.LevelOf(in.Mode)
	if !ok {
		return &invalidError{what: "property Mode", value: in.Mode, want: "None, Operations or Information"}
	}
	said := &logConfiguration{RetentionSize: in.RetentionSize, Compress: in.Compress}
	if in.RetentionTime != nil {
		said.RetentionTime = *in.RetentionTime
	}
	h.logging.Store(said)
	h.logs.SetLevel(level)
	r.noContent()
	return nil
}

// logLine is a line as it is told.
type logLine struct {
	At    time.Time
	Level string
	Text  string
}

// getLogWatch tells on a WebSocket what is logged, with what is remembered first, whatever the level is.
func (h *handler) getLogWatch(r *request) error {
	_, seen := h.logs.Lines().Since(0, 0, nil) // begins with the oldest that is there
	var list []logbook.Line
	return h.feed(r, &feed{over: h.server.Closing(), why: serverCloses, news: func(tell say) error {
		for {
			var lost uint64
			list, lost = h.logs.Lines().Since(seen, watchedBatch, list[:0])
			if len(list) == 0 {
				return nil
			}
			seen += lost + uint64(len(list))
			told := make([]logLine, len(list))
			for i, l := range list {
				told[i] = logLine{At: l.At, Level: l.Level.String(), Text: l.Text}
			}
			if err := tellJSON(tell, struct {
				Lost  uint64
				Lines []logLine
			}{lost, told}); err != nil {
				return err
			}
		}
	}})
}

// getLogDownload answers with an archive of the remembered lines, from one time up to another.
func (h *handler) getLogDownload(r *request) error {
	from, err := r.timeParam("from", time.Time{})
	if err != nil {
		return err
	}
	to, err := r.timeParam("to", h.now().Add(time.Hour))
	if err != nil {
		return err
	}
	r.attach("application/zip", "rookery-log.zip")
	archive := zip.NewWriter(replyWriter{r.reply})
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
	lines, _ := h.logs.Lines().Since(0, int(maxInt), nil)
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

// attach says what the answer is, and under which name to keep it.
func (r *reply) attach(contentType, name string) {
	r.text = contentType
	r.set("Content-Disposition", `attachment; filename="`+name+`"`)
}

// timeParam reads a time; fallback when it is absent or empty.
func (r *request) timeParam(name string, fallback time.Time) (time.Time, error) {
	text := r.params.get(name)
	if text == "" {
		return fallback, nil
	}
	t, err := instant.ParseDate(text)
	if err != nil {
		return t, &invalidError{what: "parameter " + name, value: text, want: "a time such as 2026-01-31T12:00:00Z"}
	}
	return t, nil
}
