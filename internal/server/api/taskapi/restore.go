package taskapi

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsonerror"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
)

// postRestorePoints lists the restore points in a backup location: the states of databases that can
// be restored from the backups there.
func (h *handler) postRestorePoints(r *web.Request) error {
	source, err := readRestorePointsSource(r)
	if err != nil {
		return err
	}
	backup, err := h.backups.Open(r.HTTP.Context(), source)
	if err != nil {
		return err
	}
	defer func() { _ = backup.Close() }() // read-only, so the error does not matter
	return r.JSON(backup.Points())
}

// readRestorePointsSource reads the backup location of a request for restore points. It accepts
// Rookery's format, and RavenDB's, which has a parameter "type" and the settings of a target as its
// body.
func readRestorePointsSource(r *web.Request) (s restore.Source, err error) {
	if s.Type = r.Params.Get("type"); s.Type == "" {
		err = readRestoreRequest(r, &s)
		return s, err
	}
	if s.Settings, err = r.ReadBody(); err != nil || !strings.EqualFold(s.Type, "Local") {
		return s, err
	}
	var local struct{ FolderPath string }
	if json.Unmarshal(s.Settings, &local) != nil || local.FolderPath == "" {
		return s, restore.Invalidf("with type=Local, the request body must be an object with FolderPath")
	}
	return restore.Source{BackupLocation: local.FolderPath}, nil
}

// postRestore starts an operation that restores a database on this node.
func (h *handler) postRestore(r *web.Request) error {
	var req backups.RestoreRequest
	if err := readRestoreRequest(r, &req); err != nil {
		return err
	}
	id, err := h.backups.StartRestore(r.HTTP.Context(), req)
	if err != nil {
		return err
	}
	h.env.WriteOperationStarted(r, id)
	return nil
}

// resumeRestoredTasks enables the tasks that a restore left disabled.
func (h *handler) resumeRestoredTasks(r *web.Request) error {
	result, err := h.server.Propose(r.HTTP.Context(), r.RaftRequestID(), state.ResumeTasks{Name: r.DBName})
	if err != nil {
		return err
	}
	resumed := []string{}
	for _, o := range result.Outcomes {
		resumed = append(resumed, o.Name)
	}
	return r.JSON(struct {
		RaftCommandIndex uint64
		Resumed          []string
	}{result.Index, resumed})
}

// readRestoreRequest decodes a body that identifies a backup. Its errors never quote a value,
// because some values are secrets. They also omit the prefix "Source." from property names, which
// comes from the embedded restore.Source and does not appear in the JSON.
//
// Properties that are null or "" are ignored, and so are annotations such as "$type", whose name
// starts with "$". Any other unknown property is rejected, so that a misspelled PointInTime cannot
// silently restore the newest point.
func readRestoreRequest(r *web.Request, dst any) error {
	text, err := r.ReadBody()
	defer clear(text)
	if err != nil {
		return err
	}
	var properties map[string]json.RawMessage
	if err := json.Unmarshal(text, &properties); err != nil {
		return restore.Invalidf("the request body must be a JSON object: %s", jsonerror.Describe(err))
	}
	for name, value := range properties {
		if string(value) == "null" || string(value) == `""` || strings.HasPrefix(name, "$") {
			delete(properties, name)
		}
	}
	filtered, err := json.Marshal(properties)
	defer clear(filtered)
	if err != nil {
		return err
	}
	decoder := json.NewDecoder(bytes.NewReader(filtered))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(dst); err != nil {
		if name, unknown := strings.CutPrefix(err.Error(), "json: unknown field "); unknown {
			return restore.Invalidf("property %s is not supported: check its spelling, or leave it out", web.Truncate(name))
		}
		return restore.Invalidf("property %s", strings.TrimPrefix(jsonerror.Describe(err), "Source."))
	}
	return nil
}
