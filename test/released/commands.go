package released

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
)

var (
	commandLine     = regexp.MustCompile(`(?m)^  ([a-z-]+) +\S`)
	examplesSection = regexp.MustCompile(`(?s)\nExamples:\n.*?\n\n`)
	flagLine        = regexp.MustCompile(`(?m)^ +(?:-(\w), )?(?:    )?--([\w-]+)(?: (\w+))?(?:   |$)`)
)

// listCommands walks the --help output of the command in path and its subcommands. It returns one
// line for each command and each flag, such as "query -o --output string".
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
	// the commands may be under one heading or several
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
