// Command packaging packs a built binary as a Debian package, a tar file or an OCI image archive,
// or writes the systemd unit, or completes a release (release.go). The Makefile runs it.
//
// Start at run. Each format is a list of files (contents.go) in an archive (archive.go). The output
// is reproducible from the sources and the Go version: files are sorted, owned by root, and stamped
// with the time of the commit.
package main

import (
	"bytes"
	"debug/buildinfo"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// build describes the binary to package.
type build struct {
	sourceDir  string // the root of the repository
	binary     string // path of the binary for the target system
	hostBinary string // path of the same program built for this machine; it generates man pages and completions
	info       *buildinfo.BuildInfo
	os, arch   string
	version    string
	// time is the modification time of all packaged files.
	time  time.Time
	image string // name and tag of the OCI image
	// maintainer is the name and email address for the Debian package.
	maintainer string
}

var formats = map[string]func(build) (file, error){"deb": debianPackage, "tar": tarFile, "zip": zipFile, "image": imageArchive}

func main() {
	var b build
	flag.StringVar(&b.sourceDir, "sources", "..", "root of the repository")
	flag.StringVar(&b.binary, "binary", "", "the program to pack")
	flag.StringVar(&b.hostBinary, "host", "", "the same program, built for this machine")
	flag.StringVar(&b.image, "image", "", "name and tag of the image")
	flag.StringVar(&b.maintainer, "maintainer", "", "name and address in the Debian package")
	seconds := flag.Int64("time", 0, "time of all files, in seconds since 1970")
	out := flag.String("out", ".", "directory to write to")
	flag.Parse()
	b.time = time.Unix(*seconds, 0).UTC()
	if err := run(b, flag.Arg(0), *out); err != nil {
		fmt.Fprintln(os.Stderr, "packaging:", err)
		os.Exit(1)
	}
}

// run builds the package in the given format, and writes it to the directory outDir. The format
// "systemd" is not a package: it writes only the files for running Rookery as a systemd service.
func run(b build, format, outDir string) error {
	if format == "systemd" {
		return writeFiles(outDir, file{"rookery.service", 0o644, systemdUnit("/usr/local")},
			file{"rookery.conf", 0o644, sysusers}, file{"rookery.env", 0o600, environmentFile})
	}
	if format == "release" {
		return b.completeRelease(outDir)
	}
	pack, ok := formats[format]
	if !ok {
		return fmt.Errorf("unknown format %q: use deb, tar, image, zip, systemd or release", format)
	}
	if err := b.inspect(); err != nil {
		return err
	}
	if format != "tar" && format != "zip" && b.os != "linux" {
		return fmt.Errorf("%s is only for Linux: use make tar for %s", format, b.os)
	}
	packed, err := pack(b)
	if err != nil {
		return err
	}
	return writeFiles(outDir, packed)
}

// versionPattern matches versions that are valid both in a file name and in a Debian package.
var versionPattern = regexp.MustCompile(`^[0-9A-Za-z][0-9A-Za-z.+-]*$`)

// inspect reads the target platform and the version from the binaries, so that a package cannot be
// mislabeled.
func (b *build) inspect() (err error) {
	if b.info, err = buildinfo.ReadFile(b.binary); err != nil {
		return err
	}
	for _, s := range b.info.Settings {
		switch s.Key {
		case "GOOS":
			b.os = s.Value
		case "GOARCH":
			b.arch = s.Value
		}
	}
	version, err := runCommand(b.sourceDir, b.hostBinary, "--version")
	if b.version = strings.TrimSpace(string(version)); err == nil && !versionPattern.MatchString(b.version) {
		err = fmt.Errorf("invalid package version %q: use only letters, digits, and . + -", b.version)
	}
	return err
}

// netBinary returns the path of rookery-net, which is built beside b.binary.
func (b build) netBinary() string {
	return filepath.Join(filepath.Dir(b.binary), "rookery-net"+filepath.Ext(b.binary))
}

// name returns the name of the tar file and of the image archive, without an extension.
func (b build) name() string { return fmt.Sprintf("rookery-%s-%s-%s", b.version, b.os, b.arch) }

// writeFiles writes files to dir, and prints the path of each.
func writeFiles(dir string, files ...file) error {
	err := os.MkdirAll(dir, 0o755)
	for _, f := range files {
		name := filepath.Join(dir, f.name)
		if err = errors.Join(err, os.WriteFile(name, f.data, os.FileMode(f.mode))); err == nil {
			fmt.Println(name)
		}
	}
	return err
}

// runCommand runs a command in dir and returns its standard output.
func runCommand(dir, name string, args ...string) ([]byte, error) {
	cmd := exec.Command(name, args...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", cmd, err, &stderr)
	}
	return out, nil
}
