package connection

import (
	"encoding/json"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// TargetPrivileges returns the privileges that the file targets in settings need: to write to a
// folder, run a program or use a secret of the server. It skips targets that are unchanged from
// old, because those were approved when they were defined.
func TargetPrivileges(settings, old objstore.Settings) (list []Privilege) {
	previous := summarizeTargets(old)
	for i, t := range summarizeTargets(settings) {
		if t.settingsJSON == "" || t.settingsJSON == previous[i].settingsJSON {
			continue
		}
		prefix := t.kind + "Settings."
		if t.script != nil && t.script.Exec != "" {
			list = append(list, Privilege{
				Property: prefix + "GetBackupConfigurationScript",
				Action:   "run a program on the server",
			})
		}
		if t.secretName != "" {
			list = append(list, Privilege{Property: prefix + "SecretName", Action: "use a secret of the server"})
		}
		if t.kind == string(objstore.Local) && settings.Local.FolderPath != "" {
			list = append(list, Privilege{
				Property: prefix + "FolderPath",
				Action:   "write to a folder of the server, unless the setting Backup.LocalRootPath says where",
				IsFolder: true,
			})
		}
	}
	return list
}

// targetSummary holds the settings that all kinds of targets have in common.
type targetSummary struct {
	kind         string
	settingsJSON string // all settings except Disabled, as JSON; empty if the target is not configured
	script       *objstore.Script
	secretName   string
}

// summarizeTargets returns one summary for each kind of target, always in the order Local, S3,
// Azure, SFTP. It includes disabled targets, because a later request could enable them.
func summarizeTargets(settings objstore.Settings) (all [4]targetSummary) {
	toJSON := func(v any) string {
		text, _ := json.Marshal(v) // Strings, numbers and booleans always encode.
		return string(text)
	}
	if settings.Local != nil {
		s := *settings.Local
		s.Disabled = false
		all[0] = targetSummary{string(objstore.Local), toJSON(s), s.Script, ""}
	}
	if settings.S3 != nil {
		s := *settings.S3
		s.Disabled = false
		all[1] = targetSummary{string(objstore.S3), toJSON(s), s.Script, s.SecretName}
	}
	if settings.Azure != nil {
		s := *settings.Azure
		s.Disabled = false
		all[2] = targetSummary{string(objstore.Azure), toJSON(s), s.Script, s.SecretName}
	}
	if settings.SFTP != nil {
		s := *settings.SFTP
		s.Disabled = false
		all[3] = targetSummary{string(objstore.SFTP), toJSON(s), s.Script, s.SecretName}
	}
	return all
}
