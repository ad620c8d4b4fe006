package released

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// readLines returns the lines of a file that are neither empty nor a comment.
func readLines(name string) ([]string, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	var lines []string
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimRight(line, "\r\n"); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	return lines, nil
}

func writeLines(name string, lines []string) error {
	return os.WriteFile(name, []byte(strings.Join(lines, "\n")+"\n"), 0o644)
}

// readRecords reads a JSON Lines file, which is compressed if its name ends in ".gz".
func readRecords[T any](name string) ([]T, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	var lines io.Reader = bytes.NewReader(text)
	if filepath.Ext(name) == ".gz" {
		if lines, err = gzip.NewReader(lines); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	var records []T
	for decoder := json.NewDecoder(lines); ; {
		var record T
		if err := decoder.Decode(&record); errors.Is(err, io.EOF) {
			return records, nil
		} else if err != nil {
			return nil, fmt.Errorf("%s, record %d: %w", name, len(records)+1, err)
		}
		records = append(records, record)
	}
}

func writeRecords[T any](name string, records []T) error {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	for _, record := range records {
		if err := encoder.Encode(record); err != nil {
			return err
		}
	}
	if filepath.Ext(name) != ".gz" {
		return os.WriteFile(name, text.Bytes(), 0o644)
	}
	var compressed bytes.Buffer
	writer := gzip.NewWriter(&compressed)
	_, err := text.WriteTo(writer)
	return errors.Join(err, writer.Close(), os.WriteFile(name, compressed.Bytes(), 0o644))
}

// pack writes the contents of dir to a compressed archive.
func pack(dir, archive string) error {
	file, err := os.Create(archive)
	if err != nil {
		return err
	}
	defer file.Close()
	compressed, err := gzip.NewWriterLevel(file, gzip.BestCompression)
	if err != nil {
		return err
	}
	tarWriter := tar.NewWriter(compressed)
	if err := tarWriter.AddFS(os.DirFS(dir)); err != nil {
		return err
	}
	return errors.Join(tarWriter.Close(), compressed.Close(), file.Close())
}

// unpack extracts an archive into dir.
func unpack(archive, dir string) error {
	file, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer file.Close()
	compressed, err := gzip.NewReader(file)
	if err != nil {
		return fmt.Errorf("%s: %w", archive, err)
	}
	for tarReader := tar.NewReader(compressed); ; {
		header, err := tarReader.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("%s: %w", archive, err)
		}
		if err := unpackEntry(tarReader, header, dir); err != nil {
			return err
		}
	}
}

func unpackEntry(r io.Reader, header *tar.Header, dir string) error {
	if !filepath.IsLocal(header.Name) {
		return fmt.Errorf("archive entry %q escapes the target directory", header.Name)
	}
	name := filepath.Join(dir, filepath.FromSlash(header.Name))
	if header.FileInfo().IsDir() {
		return os.MkdirAll(name, 0o700)
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fs.FileMode(0o600))
	if err != nil {
		return err
	}
	_, err = io.Copy(file, r)
	return errors.Join(err, file.Close())
}

// build compiles the rookery binary of this checkout into dir, and returns its path.
func build(dir string) (string, error) {
	binary := filepath.Join(dir, "rookery")
	out, err := exec.Command("go", "build", "-o", binary, "github.com/rookerydb/rookery/cmd/rookery").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("build the binary: %w\n%s", err, out)
	}
	return binary, nil
}
