package config

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// rawSetting is an unparsed key and value from one source.
type rawSetting struct {
	key    string // the key as written
	text   string
	origin Origin
}

// Parse builds a Config from three sources, in increasing order of precedence: env, whose elements
// have the form NAME=value; the settings file that args names with --config-path; and args, the
// command-line arguments without the program name. Within one source, the last occurrence of a key
// wins. An empty value selects the default.
//
// Parse calls readFile only if args names a file. It returns *UnknownSettingError,
// *InvalidSettingError, *ArgumentError, *FileError, or another error of kind fault.Invalid.
func Parse(args, env []string, readFile func(string) ([]byte, error)) (Config, []Warning, error) {
	return ParseWithSetup(args, env, readFile, func(string) string { return "" })
}

// ParseWithSetup is like Parse, but takes the settings to which no source gives a value from the
// file that the setup page has saved. The function findSaved returns the path of that file in a data
// directory, or "" if there is none.
func ParseWithSetup(
	args, env []string, readFile func(string) ([]byte, error), findSaved func(dataDir string) string,
) (Config, []Warning, error) {
	t := newTable()
	p := parser{table: t, values: map[string]rawSetting{}}

	fromArgs, path, err := readArguments(args, t)
	if err != nil {
		return Config{}, nil, err
	}
	for _, raw := range readEnvironment(env) {
		p.addEnvironment(raw)
	}
	if path != "" {
		list, err := readSettingsFile(path, readFile)
		if err != nil {
			return Config{}, nil, err
		}
		p.addAll(list)
	}
	p.addAll(fromArgs)
	if saved := findSaved(p.value("DataDir").text); saved != "" {
		if err := p.addSaved(saved, readFile); err != nil {
			return Config{}, nil, err
		}
	}
	p.addOTelVariables(env)
	p.warnSecretArguments(fromArgs)
	if p.err != nil {
		return Config{}, nil, p.err
	}
	return p.finish()
}

// ParseSettings builds the Config of an embedded node from a map of values by key, and uses no
// other source. It returns the same errors as Parse.
func ParseSettings(settings map[string]string) (Config, error) {
	p := parser{table: newTable(), values: map[string]rawSetting{}}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		if err := p.add(rawSetting{key: key, text: settings[key], origin: Origin{Source: EmbeddingProgram}}); err != nil {
			return Config{}, err
		}
	}
	c, _, err := p.finish()
	if c.Embedded = true; err == nil && c.Secured() {
		err = c.refusedError("ServerUrl",
			"an embedded node does not listen, so it cannot be secured: serve its handler behind your own TLS and authentication")
	}
	return c, err
}

// parser collects the effective value of each key. It keeps the first error.
type parser struct {
	table  *table
	values map[string]rawSetting // by lower-case key
	// unknown keys that match acceptedPrefixes, in lower case and in order of first occurrence
	prefixedKeys []string
	warnings     []Warning
	err          error
}

// value returns the value that a known setting has so far.
func (p *parser) value(key string) value {
	key = unicode15.ToLower(key)
	s := p.table.byKey[key]
	v, _ := s.parse(cmp.Or(p.values[key].text, s.Default)) // finish reports an invalid value.
	return v
}

func (p *parser) addAll(list []rawSetting) {
	for _, raw := range list {
		if p.err == nil {
			p.err = p.add(raw)
		}
	}
}

// addEnvironment is like add, for an environment variable. An unknown key only causes a warning.
func (p *parser) addEnvironment(raw rawSetting) {
	if p.add(raw) == nil {
		return
	}
	text := "is not a known setting and is ignored"
	if s := p.table.suggest(raw.key); s != "" {
		text += "; did you mean " + s + "?"
	}
	p.warnings = append(p.warnings, Warning{Key: raw.key, Origin: raw.origin, Text: text})
}

func (p *parser) add(raw rawSetting) error {
	if err := p.table.addHold(raw); err != nil {
		return err
	}
	key := unicode15.ToLower(raw.key)
	if _, ok := p.table.byKey[key]; !ok {
		if !p.table.hasAcceptedPrefix(key) {
			return &UnknownSettingError{Key: raw.key, Origin: raw.origin, Suggestion: p.table.suggest(raw.key)}
		}
		if _, ok := p.values[key]; !ok {
			p.prefixedKeys = append(p.prefixedKeys, key)
		}
	}
	p.values[key] = raw
	return nil
}

// finish parses the collected values according to their types, stores them in a Config, and
// validates the result.
func (p *parser) finish() (Config, []Warning, error) {
	c := Config{byKey: make(map[string]Entry, len(p.table.list)+len(p.prefixedKeys))}
	for i := range p.table.list {
		if err := p.applySetting(&c, &p.table.list[i]); err != nil {
			return Config{}, nil, err
		}
	}
	for _, key := range p.prefixedKeys {
		raw := p.values[key]
		p.addEntry(&c, Entry{Key: raw.key, Value: raw.text, Origin: raw.origin, Effect: NotImplemented, Class: Local})
		p.warnNoEffect(raw.key, raw.origin)
	}
	if err := p.completeOpenTelemetry(&c.OpenTelemetry); err != nil {
		return Config{}, nil, err
	}
	if err := c.completeSeeds(); err != nil {
		return Config{}, nil, err
	}
	if err := c.completeCertificates(); err != nil {
		return Config{}, nil, err
	}
	if err := c.completeSecurity(); err != nil {
		return Config{}, nil, err
	}
	if err := c.checkProduction(); err != nil {
		return Config{}, nil, err
	}
	if err := c.completePlayground(); err != nil {
		return Config{}, nil, err
	}
	if err := c.completeTCP(); err != nil {
		return Config{}, nil, err
	}
	return c, p.warnings, nil
}

func (p *parser) applySetting(c *Config, s *Setting) error {
	raw, isGiven := p.values[unicode15.ToLower(s.Key)]
	if !isGiven || raw.text == "" {
		raw = rawSetting{text: s.Default} // the zero origin has the source Default
	}
	if reason := s.refusalReason(c, raw); reason != "" {
		return fault.Errorf(fault.Invalid, "setting %s=%s (%s) is refused: %s", s.Key, s.redact(raw.text), raw.origin, reason)
	}
	v, want := s.parse(raw.text)
	if want != "" && s.lenient {
		p.warnings = append(p.warnings, Warning{Key: s.Key, Origin: raw.origin, Text: "is ignored, because it is not " + want})
		v, want = s.parse(s.Default) // the entry still lists the value as given, as in earlier releases
	}
	if want != "" {
		return &InvalidSettingError{Key: s.Key, Value: s.redact(raw.text), Origin: raw.origin, Want: want}
	}
	if s.store != nil {
		s.store(c, v)
	}
	p.addEntry(c, s.entry(raw))
	if s.Effect == NotImplemented && raw.origin.Source != Default {
		p.warnNoEffect(s.Key, raw.origin)
	}
	return nil
}

func (s *Setting) entry(raw rawSetting) Entry {
	return Entry{
		Key: s.Key, Value: s.redact(raw.text), Default: s.Default, Origin: raw.origin, Doc: s.Doc, Effect: s.Effect,
		Class: s.class(), PerDatabase: s.PerDatabase,
	}
}

// refusalReason returns the reason to refuse raw regardless of its syntax, or "" if there is none:
// raw comes from a source that s forbids, or s.reject objects to it.
func (s *Setting) refusalReason(c *Config, raw rawSetting) string {
	if s.environmentOnly && raw.text != "" && (raw.origin.Source == File || raw.origin.Source == CommandLine) {
		return "other users could read it there: set it in the environment only"
	}
	if s.reject == nil {
		return ""
	}
	return s.reject(c, raw.text)
}

func (p *parser) warnNoEffect(key string, origin Origin) {
	text := "is accepted and has no effect in this version"
	if strings.HasPrefix(unicode15.ToLower(key), "integrations.postgresql.") {
		text += ": there is no PostgreSQL port; to connect BI tools, see docs/develop/bi-tools.md"
	}
	p.warnings = append(p.warnings, Warning{Key: key, Origin: origin, Text: text})
}

func (p *parser) addEntry(c *Config, e Entry) {
	c.entries = append(c.entries, e)
	c.byKey[unicode15.ToLower(e.Key)] = e
}

// redact returns text in a form that is safe for messages and listings: masked if s is a Secret.
func (s *Setting) redact(text string) string {
	if s.Type == Secret && text != "" {
		return "***"
	}
	return text
}

// Redact returns value in a form that is safe for listings: masked if the name of key suggests a
// secret. The key need not be a known setting.
func Redact(key, value string) string {
	if key = unicode15.ToLower(key); key == "security.apikeys.allowhttp" { // contains "apikey", but is only a boolean
		return value
	}
	for _, secret := range [...]string{
		"password", "passphrase", "credential", "privatekey", "accountkey", "encryptionkey", "secret", "token", "apikey",
		"accesskey", "connectionstring", "master.key",
	} {
		if value != "" && strings.Contains(strings.ReplaceAll(key, "_", ""), secret) {
			return "***"
		}
	}
	return value
}
