package main

import (
	"archive/tar"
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

// below returns files with prefix before their names.
func below(prefix string, files []file) []file {
	files = slices.Clone(files)
	for i := range files {
		files[i].name = prefix + files[i].name
	}
	return files
}

// withDirectories adds the directories that files are in, unless they are listed.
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

// tarOf returns a tar archive. Files belong to root, unless owners has a user ID for their name.
func tarOf(files []file, at time.Time, owners map[string]int) []byte {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, f := range slices.SortedFunc(slices.Values(files), func(a, b file) int { return strings.Compare(a.name, b.name) }) {
		// dpkg does not read PAX headers. The writer tells directories by their names.
		must(w.WriteHeader(&tar.Header{Name: f.name, Mode: f.mode, Size: int64(len(f.data)), ModTime: at, Uid: owners[f.name], Gid: owners[f.name], Format: tar.FormatGNU}))
		_, err := w.Write(f.data)
		must(err)
	}
	must(w.Close())
	return out.Bytes()
}

func gzipOf(data []byte, level int) []byte {
	var out bytes.Buffer
	w, err := gzip.NewWriterLevel(&out, level)
	must(err)
	_, err = w.Write(data)
	must(err)
	must(w.Close())
	return out.Bytes()
}

// arOf returns an ar archive, with the files in the given order. See deb(5).
func arOf(at time.Time, files ...file) []byte {
	out := []byte("!<arch>\n")
	for _, f := range files {
		out = fmt.Appendf(out, "%-16s%-12d%-6d%-6d%-8o%-10d`\n%s", f.name, at.Unix(), 0, 0, 0o100000|f.mode, len(f.data), f.data)
		if len(out)%2 == 1 {
			out = append(out, '\n')
		}
	}
	return out
}

// must is for writes to memory.
func must(err error) {
	if err != nil {
		panic("BUG: " + err.Error())
	}
}
