package config

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// warnSecretArguments warns about secrets in the command-line arguments, which every user of the
// machine can read. A join token is exempt, because it is short-lived and meant to be pasted there.
func (p *parser) warnSecretArguments(arguments []rawSetting) {
	for _, raw := range arguments {
		s, known := p.table.byKey[unicode15.ToLower(raw.key)]
		if raw.text == "" || known && s.Key == "Cluster.Token" || known && s.Type != Secret || !known && Redact(raw.key, raw.text) == raw.text {
			continue
		}
		variable := "ROOKERY_" + strings.ReplaceAll(raw.key, ".", "_")
		p.warnings = append(p.warnings, Warning{
			Key: raw.key, Origin: raw.origin,
			Text: "is a secret, and other users of this machine can read the arguments of a process: set it in the environment (" +
				variable +
				"), or in a settings file that only you can read (--config-path FILE)",
		})
	}
}

// redactArgument returns arg in a form that is safe for messages, even if it is not a valid
// setting.
func redactArgument(arg string) string {
	if key, value, ok := strings.Cut(arg, "="); ok {
		return key + "=" + Redact(key, value)
	}
	return arg
}
