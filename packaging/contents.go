package main

import (
	"bytes"
	"compress/gzip"
	_ "embed" // for the systemd files
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

var (
	//go:embed systemd/rookery.service
	serviceUnit []byte
	//go:embed systemd/rookery.sysusers
	sysusers []byte
	//go:embed systemd/rookery.env
	environmentFile []byte
)

// systemdUnit returns the systemd unit for a binary that is installed in prefix/bin.
func systemdUnit(prefix string) []byte {
	return bytes.Replace(serviceUnit, []byte("ExecStart=/usr/"), []byte("ExecStart="+prefix+"/"), 1)
}

// programFiles returns the binaries and the licenses that must ship with them. The file names are
// relative to an installation prefix such as /usr.
func (b build) programFiles() (files []file, err error) {
	for _, name := range []string{b.binary, b.netBinary()} {
		binary, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		files = append(files, file{"bin/" + filepath.Base(name), 0o755, binary})
	}
	licenses, err := b.licenses()
	return append(files, file{"share/doc/rookery/copyright", 0o644, licenses}), err
}

// installedFiles returns all files to install under prefix, with names relative to it. zshDir is
// the directory for zsh completions within share/zsh, which differs between Debian and other
// systems.
func (b build) installedFiles(prefix, zshDir string) ([]file, error) {
	files, err := b.programFiles()
	if err != nil {
		return nil, err
	}
	for shell, name := range map[string]string{
		"bash": "share/bash-completion/completions/rookery", "zsh": "share/zsh/" + zshDir + "/_rookery",
		"fish": "share/fish/vendor_completions.d/rookery.fish",
	} {
		script, err := runCommand(b.sourceDir, b.hostBinary, "completion", shell)
		if err != nil {
			return nil, err
		}
		files = append(files, file{name, 0o644, script})
	}
	if b.os == "linux" {
		files = append(files, file{"lib/systemd/system/rookery.service", 0o644, systemdUnit(prefix)},
			file{"lib/sysusers.d/rookery.conf", 0o644, sysusers},
			file{"share/doc/rookery/rookery.env", 0o644, environmentFile})
	}
	pages, err := b.manPages()
	return append(files, pages...), err
}

// manPages generates the man pages by running the host binary, and returns them compressed.
func (b build) manPages() (pages []file, err error) {
	dir, err := os.MkdirTemp("", "rookery-man-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if _, err := runCommand(b.sourceDir, b.hostBinary, "man", dir); err != nil {
		return nil, err
	}
	names, err := fs.Glob(os.DirFS(dir), "*.1")
	for _, name := range names {
		page, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		pages = append(pages, file{"share/man/man1/" + name + ".gz", 0o644, gzipBytes(page, gzip.BestCompression)})
	}
	return pages, err
}

// tarFile builds the tar file, which is meant to be unpacked into /usr/local. It has no directory
// entries, so that unpacking does not change the permissions of existing directories.
func tarFile(b build) (file, error) {
	files, err := b.installedFiles("/usr/local", "site-functions")
	return b.tarGzip(b.name()+".tar.gz", withPrefix(b.name()+"/", files)), err
}

// tarGzip returns a compressed tar archive of files.
func (b build) tarGzip(name string, files []file) file {
	return file{name, 0o644, gzipBytes(buildTar(files, b.time, nil), gzip.DefaultCompression)}
}

// zipFile builds the archive for Windows, which has only the binaries and the licenses.
func zipFile(b build) (file, error) {
	files, err := b.programFiles()
	for i := range files {
		files[i].name = b.name() + "/" + filepath.Base(files[i].name)
	}
	return file{b.name() + ".zip", 0o644, buildZip(files, b.time)}, err
}
