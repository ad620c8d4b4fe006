package config

import (
	"fmt"
	"strings"
)

// Markdown renders the settings table as the content of docs/reference/settings.md.
func Markdown() string {
	var b strings.Builder
	b.WriteString(markdownHead)
	list := settings()
	for _, effect := range []Effect{Active, NotNeeded, NotImplemented} {
		fmt.Fprintf(&b, "\n## %s\n\n| setting | value | default | class | meaning |\n|---|---|---|---|---|\n", markdownTitles[effect])
		for i := range list {
			if s := &list[i]; s.Effect == effect {
				doc := s.Doc
				if s.PerDatabase {
					doc += " A database may have its own."
				}
				fmt.Fprintf(&b, "| `%s` | %s | %s | %s | %s |\n", s.Key, s.markdownValue(), s.markdownDefault(), strings.ToLower(s.class().String()), doc)
			}
		}
	}
	b.WriteString("\nAny key under these prefixes is accepted and has no effect either; one that is nearly the key of a setting that\n" +
		"acts is refused as a misspelling: ")
	for i, prefix := range acceptedPrefixes() {
		if i > 0 {
			b.WriteString(", ")
		}
		fmt.Fprintf(&b, "`%s*`", prefix)
	}
	b.WriteString(".\n")
	return b.String()
}

// markdownTitles holds the section heading for each Effect.
var markdownTitles = [...]string{
	Active:         "Active settings",
	NotNeeded:      "Accepted: not needed",
	NotImplemented: "Accepted: not implemented in this version",
}

const markdownHead = `# Settings

<!-- Generated from the table in internal/server/config by "make golden". -->

A setting comes from one of three places; the later one wins:

1. the environment: ` + "`ROOKERY_<Key>`" + `, dots as they are or as ` + "`_`" + ` (` + "`ROOKERY_ServerUrl_Tcp`" + `);
   ` + "`RAVEN_<Key>`" + ` is read as well, and yields to ` + "`ROOKERY_`" + `. Unknown variables with these prefixes are a warning.
2. the file named by ` + "`--config-path FILE`" + ` (` + "`-c FILE`" + `): a JSON object with dotted or nested keys, lists separated by
   ` + "`;`" + ` or as arrays.
3. the command line: ` + "`--Key=Value`" + `, ` + "`--Key Value`" + `, or ` + "`--Key`" + ` alone for true.

Keys are matched without regard to case. An unknown key in the file or on the command line keeps the server from
starting. An empty value means "as if it were not set". The second part below lists keys that are accepted because
there is nothing for them to do; those of the third part are accepted with a warning.

Where it says so, a database may have its own value: ` + "`PUT /databases/{db}/admin/configuration/settings`" + `, or the Studio.

The class of a setting says what happens if it is wrong on one node of a cluster:

- **local**: it only concerns that node. Nodes may differ.
- **loud**: it affects other nodes or clients, and a wrong value causes errors that you see.
- **silent**: a difference causes no error, only surprises. Nodes compare these settings and [report differences](cluster.md#settings-that-differ).
`

func (s *Setting) markdownValue() string {
	switch s.Type {
	case Bool:
		return "true or false"
	case Int:
		if s.Unit == NoUnit {
			return fmt.Sprintf("%d to %d", s.Min, s.Max)
		}
		return fmt.Sprintf("%d to %d %s", s.Min, s.Max, s.Unit)
	case Choice:
		return strings.Join(s.Choices, ", ")
	case Endpoints:
		return "URL"
	case Hosts:
		return "host names"
	case Secret:
		return "text, never shown"
	case Text:
	}
	return "text"
}

func (s *Setting) markdownDefault() string {
	if s.Default == "" {
		return "unset"
	}
	return "`" + s.Default + "`"
}
