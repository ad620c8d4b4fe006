package released

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// setting is a line of settings.txt, such as "acts KEY=VALUE". That file describes the format.
type setting struct {
	how, key, value string
}

func readSettings(file string) ([]setting, error) {
	lines, err := readLines(file)
	all := make([]setting, len(lines))
	for i, line := range lines {
		s := &all[i]
		s.how, line, _ = strings.Cut(line, " ")
		s.key, s.value, _ = strings.Cut(line, "=")
	}
	return all, err
}

// effectiveSetting is a setting as the server reports it.
type told struct {
	Key, Value, Source, Default string
	Acts                        bool
}

func tellSettings(s *server) ([]told, error) {
	var answer struct{ Settings []told }
	err := s.read("/admin/configuration/settings", &answer)
	return answer.Settings, err
}

// missingSettings returns an error that lists the settings of the binary that settings.txt does not
// cover.
func missingSettings(binary, testdata, dir string) error {
	s, err := start(binary, dir)
	if err != nil {
		return err
	}
	defer s.kill()
	known, err := tellSettings(s)
	if err != nil {
		return err
	}
	file := filepath.Join(testdata, "settings.txt")
	all, err := readSettings(file)
	if err != nil {
		return err
	}
	var missing []string
	for _, k := range known {
		if !slices.ContainsFunc(all, func(s setting) bool { return s.key == k.Key }) {
			how := "accepted"
			if k.Acts {
				how = "acts"
			}
			missing = append(missing, fmt.Sprintf("%s %s=%s", how, k.Key, k.Default))
		}
	}
	if missing != nil {
		return fmt.Errorf("add these settings to %s, with values that are not the defaults:\n%s", file, strings.Join(missing, "\n"))
	}
	return nil
}
