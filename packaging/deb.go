package main

import (
	"compress/gzip"
	"crypto/md5"
	"embed"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

//go:embed debian
var maintainerScripts embed.FS

// environmentFilePath is where the package installs environmentFile, which contains the server's
// settings.
const environmentFilePath = "etc/rookery/rookery.env"

var debianArchitectures = map[string]string{"amd64": "amd64", "arm64": "arm64", "386": "i386", "arm": "armhf"}

const controlTemplate = `Package: rookery
Version: %s
Architecture: %s
Maintainer: %s
Installed-Size: %d
Depends: adduser
Recommends: ca-certificates
Section: database
Priority: optional
Homepage: https://github.com/rookerydb/rookery
Description: distributed ACID JSON document database
 Rookery stores JSON documents in transactions, creates the indexes that
 queries need, and replicates databases across a cluster. This package has
 the server, its web interface and the command-line tools.
`

// debianVersion converts a version to Debian's syntax, preserving the sort order: "~" marks a
// prerelease for dpkg, as "-" does in a semantic version. A Debian version must begin with a digit,
// so any other version gets the prefix "0~", which sorts before every release.
func debianVersion(version string) string {
	version = strings.ReplaceAll(strings.TrimPrefix(version, "v"), "-", "~")
	if version == "" || version[0] < '0' || version[0] > '9' {
		return "0~" + version
	}
	return version
}

// debianPackage builds the .deb file: an ar archive of the format version, a tar file with the
// package's metadata and scripts, and a tar file with the files to install.
func debianPackage(b build) (file, error) {
	version, arch := debianVersion(b.version), debianArchitectures[b.arch]
	if arch == "" {
		return file{}, fmt.Errorf("no Debian package for %s: set GOARCH to one of %s", b.arch,
			strings.Join(slices.Sorted(maps.Keys(debianArchitectures)), ", "))
	}
	files, err := b.installedFiles("/usr", "vendor-completions")
	if err != nil {
		return file{}, err
	}
	changelog := fmt.Appendf(nil, "rookery (%s) unstable; urgency=medium\n\n  * Built from Rookery %s.\n\n -- %s  %s\n",
		version, b.version, b.maintainer, b.time.Format(time.RFC1123Z))
	files = append(withPrefix("usr/", files), file{"usr/share/doc/rookery/changelog.gz", 0o644, gzipBytes(changelog, gzip.BestCompression)})
	var sums []string
	var installedKiB int
	for _, f := range files {
		sums = append(sums, fmt.Sprintf("%x  %s\n", md5.Sum(f.data), f.name))
		installedKiB += (len(f.data) + 1023) / 1024
	}
	slices.Sort(sums)
	// Only root may read the environment file, because an operator may add a join token or a
	// password to it.
	files = append(files, file{environmentFilePath, 0o600, environmentFile})

	controlFiles := []file{
		{"control", 0o644, fmt.Appendf(nil, controlTemplate, version, arch, b.maintainer, installedKiB)},
		{"conffiles", 0o644, []byte("/" + environmentFilePath + "\n")},
		{"md5sums", 0o644, []byte(strings.Join(sums, ""))},
	}
	for _, name := range []string{"postinst", "prerm", "postrm"} {
		script, err := maintainerScripts.ReadFile("debian/" + name)
		must(err)
		controlFiles = append(controlFiles, file{name, 0o755, script})
	}
	tarMember := func(name string, files []file) file {
		files = append(withPrefix("./", withDirectories(files)), file{name: "./", mode: 0o755})
		return file{name, 0o644, gzipBytes(buildTar(files, b.time, nil), gzip.DefaultCompression)}
	}
	deb := buildAr(b.time, file{"debian-binary", 0o644, []byte("2.0\n")}, tarMember("control.tar.gz", controlFiles), tarMember("data.tar.gz", files))
	return file{fmt.Sprintf("rookery_%s_%s.deb", version, arch), 0o644, deb}, nil
}
