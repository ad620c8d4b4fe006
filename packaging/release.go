package main

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strings"
)

// completeRelease adds the chart, the manual with the deployment files, and the checksums to the
// packages in dir.
func (b build) completeRelease(dir string) error {
	if err := b.inspect(); err != nil {
		return err
	}
	files, err := b.manualAndDeploymentFiles()
	if err != nil {
		return err
	}
	manual := "rookery-" + b.version + "-manual"
	if err := writeFiles(dir, b.chartArchive(files), b.tarGzip(manual+".tar.gz", withPrefix(manual+"/", files))); err != nil {
		return err
	}
	packages, err := readTree(dir, ".")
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

// chartDir is the directory of the Helm chart in the repository.
const chartDir = "deploy/helm/rookery/"

// manualAndDeploymentFiles returns the manual and the files of deploy, with their names in the
// repository. The deployment files name the version and the image of the release.
func (b build) manualAndDeploymentFiles() (files []file, err error) {
	image := imageName.FindStringSubmatch(b.image)
	if image == nil {
		return nil, fmt.Errorf("invalid image name %q", b.image)
	}
	files, err = readTree(b.sourceDir, "ARCHITECTURE.md", "CHANGELOG.md", "LICENSE", "README.md", "SECURITY.md", "deploy", "docs")
	for i, f := range files {
		switch f.name {
		case chartDir + "Chart.yaml":
			files[i].data = chartVersionLine.ReplaceAllLiteral(f.data, fmt.Appendf(nil, "version: %s\nappVersion: %q", b.chartVersion(), b.version))
		case chartDir + "values.yaml":
			files[i].data = chartImageLines.ReplaceAllLiteral(f.data, fmt.Appendf(nil, "  repository: %q\n  tag: %q", image[1]+image[2], image[3]))
		case "deploy/compose.yaml", "deploy/maintenance-pod.yaml":
			files[i].data = bytes.ReplaceAll(f.data, []byte("rookery:latest"), []byte(b.image))
		}
	}
	return files, err
}

func (b build) chartVersion() string { return strings.TrimPrefix(b.version, "v") }

// chartArchive packs the Helm chart and the license, which it takes from files.
func (b build) chartArchive(files []file) file {
	var chart []file
	for _, f := range files {
		if name, ok := strings.CutPrefix(f.name, chartDir); ok || name == "LICENSE" {
			chart = append(chart, file{"rookery/" + name, f.mode, f.data})
		}
	}
	return b.tarGzip("rookery-"+b.chartVersion()+".tgz", chart)
}

// readTree returns the files at or below each of the roots in dir, with names relative to dir.
func readTree(dir string, roots ...string) (files []file, err error) {
	tree := os.DirFS(dir)
	for _, root := range roots {
		err := fs.WalkDir(tree, root, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			data, err := fs.ReadFile(tree, name)
			files = append(files, file{name, 0o644, data})
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return files, nil
}
