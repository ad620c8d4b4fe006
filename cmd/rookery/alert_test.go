package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/alert"
)

func TestAlertRules_NameExistingCommandsAndSettings(t *testing.T) {
	command := regexp.MustCompile("`rookery((?: [a-z-]+)+)([^`]*)`")
	setting := regexp.MustCompile("`([A-Z]\\w+\\.[\\w.]+)`")
	defaults, err := config.ParseSettings(nil)
	clitest.Must(t, err)
	entries := slices.Collect(defaults.Entries())
	root := newRootCommand()
	for _, rule := range alert.Rules() {
		text := rule.Condition + rule.Cause + rule.Cure
		for _, m := range command.FindAllStringSubmatch(text, -1) {
			cmd, rest, err := root.Find(strings.Fields(m[1]))
			if err == nil && m[2] != "" {
				err = cmd.ValidateArgs(strings.Fields(strings.ReplaceAll(m[2], "URL", "http://127.0.0.1:8080")))
			}
			if err != nil || len(rest) > 0 {
				t.Errorf("%s: %s is not a valid command: %v", rule.Name, m[0], err)
			}
		}
		for _, m := range setting.FindAllStringSubmatch(text, -1) {
			if !slices.ContainsFunc(entries, func(e config.Entry) bool { return e.Key == m[1] }) {
				t.Errorf("%s: %s is not a setting", rule.Name, m[0])
			}
		}
	}
}
