package main

import (
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// completeRelease adds the chart and the checksums to the packages in dir.
func (b build) completeRelease(dir string) error {
	if err := b.inspect(); err != nil {
		return err
	}
	chart, err := b.chartArchive()
	if err != nil {
		return err
	}
	if err := writeFiles(dir, chart); err != nil {
		return err
	}
	packages, err := readTree(dir)
	if err != nil {
		return err
	}
	var sums []byte
	for _, f := range packages {
		sums = fmt.Appendf(sums, "%x  %s\n", sha256.Sum256(f.data), f.name)
	}
	return writeFiles(dir, file{"SHA256SUMS", 0o644, sums})
}

var (
	chartVersionLine = regexp.MustCompile(`(?m)^version: .*`)
	chartImageLines  = regexp.MustCompile(`(?m)^  repository: .*\n  tag: .*`)
)

// chartArchive packs the Helm chart, with the version and the image of the release.
func (b build) chartArchive() (file, error) {
	version, image := strings.TrimPrefix(b.version, "v"), imageName.FindStringSubmatch(b.image)
	if image == nil {
		return file{}, fmt.Errorf("invalid image name %q", b.image)
	}
	files, err := readTree(filepath.Join(b.sourceDir, "deploy", "helm", "rookery"))
	for i, f := range files {
		switch f.name {
		case "Chart.yaml":
			files[i].data = chartVersionLine.ReplaceAllLiteral(f.data, fmt.Appendf(nil, "version: %s\nappVersion: %q", version, b.version))
		case "values.yaml":
			files[i].data = chartImageLines.ReplaceAllLiteral(f.data, fmt.Appendf(nil, "  repository: %q\n  tag: %q", image[1]+image[2], image[3]))
		}
	}
	packed := gzipBytes(buildTar(withPrefix("rookery/", files), b.time, nil), gzip.DefaultCompression)
	return file{"rookery-" + version + ".tgz", 0o644, packed}, err
}

// readTree returns the files below dir, in lexical order.
func readTree(dir string) (files []file, err error) {
	tree := os.DirFS(dir)
	err = fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(tree, name)
		files = append(files, file{name, 0o644, data})
		return err
	})
	return files, err
}
