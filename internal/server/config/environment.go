package config

import (
	"slices"
	"strings"
)

// cliVariables lists the environment variables of the client commands. They have the ROOKERY_
// prefix, but are not settings.
var cliVariables = []string{"ROOKERY_CERT", "ROOKERY_CERT_PASSWORD", "ROOKERY_CA", "ROOKERY_API_KEY"}

// readEnvironment extracts the settings from env, whose elements have the form NAME=value. The
// prefix RAVEN_ is supported for existing deployments, and ROOKERY_ takes precedence over it. Dots
// in a key may be written as underscores, which is unambiguous because no key contains an
// underscore.
func readEnvironment(env []string) []rawSetting {
	var list []rawSetting
	for _, prefix := range []string{"RAVEN_", "ROOKERY_"} {
		for _, line := range env {
			name, text, ok := strings.Cut(line, "=")
			if !ok || len(name) <= len(prefix) || !strings.EqualFold(name[:len(prefix)], prefix) {
				continue
			}
			if slices.Contains(cliVariables, name) {
				continue
			}
			key := strings.ReplaceAll(name[len(prefix):], "_", ".")
			list = append(list, rawSetting{key: key, text: text, origin: Origin{Source: Environment, Name: name}})
		}
	}
	return list
}
