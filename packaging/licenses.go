package main

import (
	"debug/buildinfo"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// licenseName matches the names of license files, and of the notices that some licenses require to
// be redistributed.
var licenseName = regexp.MustCompile(`(?i)^(licen[cs]es?|copying|notice|patents)([-._].*)?$`)

// licenses returns Rookery's license and the licenses of everything in the binaries: Go, the linked
// modules, the Studio's libraries and the stop words. It first builds a list with one line per
// component, which has a title, a tab and a directory, and then reads the license files there.
func (b build) licenses() ([]byte, error) {
	args := []string{"list", "-m", "-f", "{{.Path}} {{.Version}}\t{{.Dir}}"}
	netInfo, err := buildinfo.ReadFile(b.netBinary())
	if err != nil {
		return nil, err
	}
	for _, m := range slices.Concat(b.info.Deps, netInfo.Deps) {
		if !slices.Contains(args, m.Path) {
			args = append(args, m.Path)
		}
	}
	modules, err := runCommand(b.sourceDir, "go", args...)
	if err != nil {
		return nil, err
	}
	goRoot, err := runCommand(b.sourceDir, "go", "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	var text []byte
	components := fmt.Sprintf("Rookery\t%s\nGo\t%s%sLibraries of the Studio\t%s\nStop words\t%s", b.sourceDir, goRoot, modules,
		filepath.Join(b.sourceDir, "studio", "dist"), filepath.Join(b.sourceDir, "internal", "query", "text", "stopwords"))
	for line := range strings.Lines(components) {
		name, dir, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		found, err := readLicenses(dir)
		if err == nil && found == nil && name == "Go" { // Homebrew moves Go's license one level up
			found, err = readLicenses(filepath.Dir(dir))
		}
		if err != nil {
			return nil, fmt.Errorf("read the license of %s: %w", name, err)
		}
		if found == nil {
			return nil, fmt.Errorf("%s: no license file in %s", name, dir)
		}
		text = fmt.Appendf(text, "%s\n%s\n\n%s\n", name, strings.Repeat("=", len(name)), found)
	}
	return text, nil
}

// readLicenses returns the concatenated license files in dir, or nil if there are none.
func readLicenses(dir string) (text []byte, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if e.IsDir() || !licenseName.MatchString(e.Name()) || filepath.Ext(e.Name()) == ".go" {
			continue
		}
		license, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			return nil, err
		}
		text = append(append(text, license...), '\n')
	}
	return text, err
}
