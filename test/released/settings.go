package released

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// setting is a line of settings.txt, of the form "KIND KEY=VALUE". The kinds are:
//   - "acts": the server must accept the setting, and report that it has an effect.
//   - "accepted": the server must accept the setting, but it need not have an effect.
//   - "alone": like "accepted", but the setting cannot be combined with the others of this kind.
//   - "untested": the key is a pattern, or applies only to a playground, so it is only listed.
type setting struct {
	kind, key, value string
}

func readSettings(file string) ([]setting, error) {
	lines, err := readLines(file)
	settings := make([]setting, len(lines))
	for i, line := range lines {
		s := &settings[i]
		s.kind, line, _ = strings.Cut(line, " ")
		s.key, s.value, _ = strings.Cut(line, "=")
	}
	return settings, err
}

// effectiveSetting is a setting as the server reports it. Acts is false for a setting that is
// accepted but has no effect.
type effectiveSetting struct {
	Key, Value, Source, Default string
	Acts                        bool
}

func fetchSettings(s *server) ([]effectiveSetting, error) {
	var response struct{ Settings []effectiveSetting }
	err := s.getJSON("/admin/configuration/settings", &response)
	return response.Settings, err
}

// checkSettingsCovered returns an error listing any of the binary's settings missing from
// settings.txt.
func checkSettingsCovered(binary, testdata, dataDir string) error {
	s, err := start(binary, dataDir)
	if err != nil {
		return err
	}
	defer s.kill()
	known, err := fetchSettings(s)
	if err != nil {
		return err
	}
	file := filepath.Join(testdata, "settings.txt")
	settings, err := readSettings(file)
	if err != nil {
		return err
	}
	var missing []string
	for _, k := range known {
		if !slices.ContainsFunc(settings, func(s setting) bool { return s.key == k.Key }) {
			kind := "accepted"
			if k.Acts {
				kind = "acts"
			}
			missing = append(missing, fmt.Sprintf("%s %s=%s", kind, k.Key, k.Default))
		}
	}
	if missing != nil {
		return fmt.Errorf("add these settings to %s, with values that are not the defaults:\n%s", file, strings.Join(missing, "\n"))
	}
	return nil
}
