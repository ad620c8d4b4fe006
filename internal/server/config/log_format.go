package config

import (
	"slices"
	"strings"
)

// SelectsJSONLogs reports whether the arguments of a failed Parse set Logs.Format=json, so that the
// error can be written in that format. It skips sources that cannot be read.
func SelectsJSONLogs(args, env []string, readFile func(string) ([]byte, error)) bool {
	fromArgs, path, _ := readArguments(args, newTable())
	var fromFile []rawSetting
	if path != "" {
		fromFile, _ = readSettingsFile(path, readFile)
	}
	for _, raw := range slices.Backward(slices.Concat(readEnvironment(env), fromFile, fromArgs)) {
		if strings.EqualFold(raw.key, "Logs.Format") {
			return strings.EqualFold(strings.TrimSpace(raw.text), "json")
		}
	}
	return false
}
