package released

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
)

var (
	// commandLine matches a subcommand's line in the output of --help, and captures its name.
	commandLine = regexp.MustCompile(`(?m)^  ([a-z-]+) +\S`)
	// examplesSection matches the examples in the output of --help, whose lines would otherwise be
	// mistaken for subcommands.
	examplesSection = regexp.MustCompile(`(?s)\nExamples:\n.*?\n\n`)
	// flagLine matches a flag's line in the output of --help. It captures the short name, the long
	// name and the kind of value, such as "string". The first and the last may be empty.
	flagLine = regexp.MustCompile(`(?m)^ +(?:-(\w), )?(?:    )?--([\w-]+)(?: (\w+))?(?:   |$)`)
)

// listCommands walks the --help output of a command and its subcommands. path holds the words that
// select the command, such as "document get", and is empty for the root command. listCommands
// returns one line for each command, such as "query --help", and for each flag, such as "query -o
// --output string".
func listCommands(binary, path string) ([]string, error) {
	help, err := exec.Command(binary, append(strings.Fields(path), "--help")...).CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("%s --help: %w\n%s", path, err, help)
	}
	lines := []string{strings.TrimSpace(path + " --help")}
	_, flags, _ := strings.Cut(string(help), "\nFlags:\n")
	for _, f := range flagLine.FindAllStringSubmatch(flags, -1) {
		short, long, kind := f[1], f[2], f[3]
		if short != "" {
			short = "-" + short
		}
		if long != "help" {
			lines = append(lines, strings.Join(strings.Fields(path+" "+short+" --"+long+" "+kind), " "))
		}
	}
	// The subcommands may be under one heading or several, so take everything between the usage
	// line that ends in "[command]" and the flags.
	_, commands, _ := strings.Cut(examplesSection.ReplaceAllString(string(help), "\n"), " [command]\n")
	commands, _, _ = strings.Cut(commands, "\nFlags:\n")
	for _, c := range commandLine.FindAllStringSubmatch(commands, -1) {
		if c[1] == "help" {
			continue
		}
		subcommandLines, err := listCommands(binary, strings.TrimSpace(path+" "+c[1]))
		if err != nil {
			return nil, err
		}
		lines = append(lines, subcommandLines...)
	}
	return lines, nil
}
