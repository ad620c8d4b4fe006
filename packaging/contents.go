package main

import (
	"bytes"
	"compress/gzip"
	_ "embed" // for the files of the service
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

var (
	//go:embed systemd/rookery.service
	service []byte
	//go:embed systemd/rookery.sysusers
	sysusers []byte
	//go:embed systemd/rookery.env
	environment []byte
)

// unit returns the systemd unit for a program in prefix/bin.
func unit(prefix string) []byte {
	return bytes.Replace(service, []byte("ExecStart=/usr/"), []byte("ExecStart="+prefix+"/"), 1)
}

// program returns the binary and the licenses that must go with it, named from a prefix such as /usr.
func (b build) program() ([]file, error) {
	binary, err := os.ReadFile(b.binary)
	if err != nil {
		return nil, err
	}
	licenses, err := b.licenses()
	return []file{{"bin/" + filepath.Base(b.binary), 0o755, binary}, {"share/doc/rookery/copyright", 0o644, licenses}}, err
}

// installation returns all that goes below prefix. Debian's zsh looks for completions in a directory of its own.
func (b build) installation(prefix, zshDir string) ([]file, error) {
	files, err := b.program()
	if err != nil {
		return nil, err
	}
	for shell, name := range map[string]string{
		"bash": "share/bash-completion/completions/rookery", "zsh": "share/zsh/" + zshDir + "/_rookery", "fish": "share/fish/vendor_completions.d/rookery.fish",
	} {
		script, err := output(b.sources, b.host, "completion", shell)
		if err != nil {
			return nil, err
		}
		files = append(files, file{name, 0o644, script})
	}
	if b.os == "linux" {
		files = append(files, file{"lib/systemd/system/rookery.service", 0o644, unit(prefix)}, file{"lib/sysusers.d/rookery.conf", 0o644, sysusers},
			file{"share/doc/rookery/rookery.env", 0o644, environment})
	}
	pages, err := b.manPages()
	return append(files, pages...), err
}

func (b build) manPages() (pages []file, err error) {
	dir, err := os.MkdirTemp("", "rookery-man-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if _, err := output(b.sources, b.host, "man", dir); err != nil {
		return nil, err
	}
	names, err := fs.Glob(os.DirFS(dir), "*.1")
	for _, name := range names {
		page, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		pages = append(pages, file{"share/man/man1/" + name + ".gz", 0o644, gzipOf(page, gzip.BestCompression)})
	}
	return pages, err
}

// tarFile is for /usr/local. It lists no directories, so that unpacking leaves the permissions of those there alone.
func tarFile(b build) (file, error) {
	files, err := b.installation("/usr/local", "site-functions")
	return file{b.name() + ".tar.gz", 0o644, gzipOf(tarOf(below(b.name()+"/", files), b.time, nil), gzip.DefaultCompression)}, err
}
