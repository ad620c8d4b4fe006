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
	var all []string
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimRight(line, "\r\n"); line != "" && line[0] != '#' {
			all = append(all, line)
		}
	}
	return all, nil
}

func writeLines(name string, lines []string) error {
	return os.WriteFile(name, []byte(strings.Join(lines, "\n")+"\n"), 0o644)
}

// readRecords reads a JSON Lines file.
func readRecords[T any](name string) ([]T, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	var all []T
	for decoder := json.NewDecoder(bytes.NewReader(text)); ; {
		var one T
		if err := decoder.Decode(&one); errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return nil, fmt.Errorf("%s, record %d: %w", name, len(all)+1, err)
		}
		all = append(all, one)
	}
}

func writeRecords[T any](name string, all []T) error {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	for _, one := range all {
		if err := encoder.Encode(one); err != nil {
			return err
		}
	}
	return os.WriteFile(name, text.Bytes(), 0o644)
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
	packed := tar.NewWriter(compressed)
	if err := packed.AddFS(os.DirFS(dir)); err != nil {
		return err
	}
	return errors.Join(packed.Close(), compressed.Close(), file.Close())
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
	for packed := tar.NewReader(compressed); ; {
		head, err := packed.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("%s: %w", archive, err)
		}
		if err := unpackOne(packed, head, dir); err != nil {
			return err
		}
	}
}

func unpackOne(from io.Reader, head *tar.Header, dir string) error {
	if !filepath.IsLocal(head.Name) {
		return fmt.Errorf("%q leads out of the archive", head.Name)
	}
	name := filepath.Join(dir, filepath.FromSlash(head.Name))
	if head.FileInfo().IsDir() {
		return os.MkdirAll(name, 0o700)
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fs.FileMode(0o600))
	if err != nil {
		return err
	}
	_, err = io.Copy(file, from)
	return errors.Join(err, file.Close())
}

// build builds the binary of this checkout in dir.
func build(dir string) (string, error) {
	binary := filepath.Join(dir, "rookery")
	out, err := exec.Command("go", "build", "-o", binary, "github.com/rookerydb/rookery/cmd/rookery").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("build the binary: %w\n%s", err, out)
	}
	return binary, nil
}
