package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
)

// file is an entry of an archive, or an archive itself. The name of a directory ends in "/".
type file struct {
	name string
	mode int64
	data []byte
}

// withPrefix returns a copy of files with prefix prepended to each name.
func withPrefix(prefix string, files []file) []file {
	files = slices.Clone(files)
	for i := range files {
		files[i].name = prefix + files[i].name
	}
	return files
}

// withDirectories returns files with an entry for each parent directory that is not listed yet.
func withDirectories(files []file) []file {
	listed := map[string]bool{}
	for _, f := range files {
		listed[f.name] = true
	}
	all := slices.Clone(files)
	for _, f := range files {
		for dir := path.Dir(path.Clean(f.name)); dir != "." && !listed[dir+"/"]; dir = path.Dir(dir) {
			listed[dir+"/"] = true
			all = append(all, file{name: dir + "/", mode: 0o755})
		}
	}
	return all
}

// buildTar returns a tar archive of files. They are owned by root, unless owners maps their name to
// a user ID.
func buildTar(files []file, modTime time.Time, owners map[string]int) []byte {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, f := range slices.SortedFunc(slices.Values(files), func(a, b file) int { return strings.Compare(a.name, b.name) }) {
		// Use the GNU format, because dpkg does not read PAX headers. The writer recognizes
		// directories by their trailing slash.
		must(w.WriteHeader(&tar.Header{
			Name: f.name, Mode: f.mode, Size: int64(len(f.data)), ModTime: modTime, Uid: owners[f.name],
			Gid: owners[f.name], Format: tar.FormatGNU,
		}))
		_, err := w.Write(f.data)
		must(err)
	}
	must(w.Close())
	return out.Bytes()
}

func buildZip(files []file, modTime time.Time) []byte {
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, f := range files {
		entry, err := w.CreateHeader(&zip.FileHeader{Name: f.name, Method: zip.Deflate, Modified: modTime})
		must(err)
		_, err = entry.Write(f.data)
		must(err)
	}
	must(w.Close())
	return out.Bytes()
}

func gzipBytes(data []byte, level int) []byte {
	var out bytes.Buffer
	w, err := gzip.NewWriterLevel(&out, level)
	must(err)
	_, err = w.Write(data)
	must(err)
	must(w.Close())
	return out.Bytes()
}

// buildAr returns an ar archive, with the files in the given order. See deb(5). Each file has a
// header of fixed-width fields (name, time, user, group, mode, size), and is padded to an even
// length. The bit 0o100000 in the mode marks a regular file.
func buildAr(modTime time.Time, files ...file) []byte {
	out := []byte("!<arch>\n")
	for _, f := range files {
		out = fmt.Appendf(out, "%-16s%-12d%-6d%-6d%-8o%-10d`\n%s", f.name, modTime.Unix(), 0, 0, 0o100000|f.mode, len(f.data), f.data)
		if len(out)%2 == 1 {
			out = append(out, '\n')
		}
	}
	return out
}

// must panics if err is not nil. It is for in-memory operations, which cannot fail.
func must(err error) {
	if err != nil {
		panic("BUG: " + err.Error())
	}
}
