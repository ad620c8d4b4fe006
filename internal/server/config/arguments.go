package config

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// readArguments parses command-line arguments into settings and the path of the settings file. It
// accepts --Key=Value (split at the first "="), --Key Value, a bare --Key for a Bool, and
// --config-path FILE or -c FILE. It skips the RavenDB flags that ignoredFlags lists, with their
// values.
func readArguments(args []string, known *table) (list []rawSetting, path string, err error) {
	ignored := ignoredFlags()
	for len(args) > 0 {
		arg := args[0]
		args = args[1:]
		name, text, hasText := strings.Cut(arg, "=")
		takesValue, isIgnored := ignored[unicode15.ToLower(name)]
		switch {
		case strings.EqualFold(name, "--config-path") || name == "-c":
			if path, args, err = argumentValue(name, text, hasText, args); err != nil {
				return nil, "", err
			}
		case isIgnored && takesValue:
			if _, args, err = argumentValue(name, text, hasText, args); err != nil {
				return nil, "", err
			}
		case isIgnored:
		case !strings.HasPrefix(name, "--") || len(name) == 2:
			return nil, "", &ArgumentError{Arg: redactArgument(arg), Problem: "settings are written --Key=Value"}
		default:
			key := name[2:]
			if !hasText {
				if text, args, err = settingValue(key, args, known); err != nil {
					return nil, "", err
				}
			}
			list = append(list, rawSetting{key: key, text: text, origin: Origin{Source: CommandLine}})
		}
	}
	return list, path, nil
}

// argumentValue returns the value of a flag, which is the text after "=" or else the next argument,
// and the remaining arguments. An empty value is an error.
func argumentValue(name, text string, hasText bool, args []string) (string, []string, error) {
	if !hasText && len(args) > 0 {
		text, args = args[0], args[1:]
	}
	if text == "" {
		return "", nil, &ArgumentError{Arg: name, Problem: "needs a value"}
	}
	return text, args, nil
}

// settingValue returns the value of a key written without "=", and the remaining arguments. The
// value is the next argument, except that a Bool not followed by true or false is true. An unknown
// key consumes anything that looks like a value, so that the resulting error is about the key.
func settingValue(key string, args []string, known *table) (string, []string, error) {
	s := known.byKey[unicode15.ToLower(key)]
	next := ""
	if len(args) > 0 {
		next = args[0]
	}
	if s != nil && s.Type == Bool {
		if strings.EqualFold(next, "true") || strings.EqualFold(next, "false") {
			return next, args[1:], nil
		}
		return "true", args, nil
	}
	if len(args) > 0 && !strings.HasPrefix(next, "--") {
		return next, args[1:], nil
	}
	if s == nil {
		return "", args, nil
	}
	return "", nil, &ArgumentError{Arg: "--" + key, Problem: "needs a value"}
}
