package config

import "strings"

// warnSecretArguments warns of secrets among the arguments of the process, which every user of the machine can list. A join token is short-lived, and made to be pasted there.
func (p *parser) warnSecretArguments(arguments []given) {
	for _, g := range arguments {
		s, known := p.table.byKey[strings.ToLower(g.key)]
		if g.text == "" || known && s.Key == "Cluster.Token" || known && s.Type != Secret || !known && Shown(g.key, g.text) == g.text {
			continue
		}
		variable := "ROOKERY_" + strings.ReplaceAll(g.key, ".", "_")
		p.warnings = append(p.warnings, Warning{
			Key: g.key, Origin: g.origin,
			Text: "is a secret, and other users of this machine can read the arguments of a process: set it in the environment (" + variable +
				"), or in a settings file that only you can read (--config-path FILE)",
		})
	}
}

// shownArgument is an argument as a message may show it, even if it is no proper setting.
func shownArgument(arg string) string {
	if key, value, ok := strings.Cut(arg, "="); ok {
		return key + "=" + Shown(key, value)
	}
	return arg
}
