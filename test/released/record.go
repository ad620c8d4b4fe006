package released

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
)

// Record records a release for later releases to be compared with. It writes the directory
// test/released/testdata/name in the checkout at root, and reports each step to progress.
func Record(root, name string, progress io.Writer) (err error) {
	if name == "" || filepath.Base(name) != name {
		return fmt.Errorf("%q is no name for a folder", name)
	}
	testdata := filepath.Join(root, "test", "released", "testdata")
	folder := filepath.Join(testdata, name)
	if err := os.Mkdir(folder, 0o755); err != nil {
		return err // also if it exists, since a recording is never overwritten
	}
	temporary, err := os.MkdirTemp("", "rookery-record-")
	if err != nil {
		return err
	}
	defer func() {
		os.RemoveAll(temporary)
		if err != nil {
			os.RemoveAll(folder)
		}
	}()
	r := recorder{root: root, testdata: testdata, folder: folder, temporary: temporary}
	for _, step := range []struct {
		what string
		do   func() error
	}{
		{"build the binary", r.build},
		{"settings", r.settings},
		{"formats", r.formats},
		{"commands", r.commands},
		{"Go packages", r.api},
		{"calls", r.calls},
		{"data", r.data},
		{"answers", r.responses},
	} {
		fmt.Fprintln(progress, step.what)
		if err := step.do(); err != nil {
			return fmt.Errorf("%s: %w", step.what, err)
		}
	}
	fmt.Fprintf(progress, "recorded: commit %s\n", folder)
	return nil
}

// recorder writes the files of a release.
type recorder struct {
	root, testdata string
	folder         string // directory of the release
	temporary      string
	binary         string
}

func (r *recorder) build() (err error) {
	r.binary, err = build(r.temporary)
	return err
}

func (r *recorder) settings() error {
	if err := missingSettings(r.binary, r.testdata, filepath.Join(r.temporary, "settings")); err != nil {
		return err
	}
	lines, err := readLines(filepath.Join(r.testdata, "settings.txt"))
	if err != nil {
		return err
	}
	return writeLines(filepath.Join(r.folder, "settings.txt"), lines)
}

func (r *recorder) formats() error {
	lines, err := listFormats(filepath.Join(r.root, "internal"))
	if err != nil {
		return err
	}
	return writeLines(filepath.Join(r.folder, "formats.txt"), lines)
}

func (r *recorder) commands() error {
	lines, err := listCommands(r.binary, "")
	if err != nil {
		return err
	}
	return writeLines(filepath.Join(r.folder, "commands.txt"), lines)
}

func (r *recorder) api() error {
	if err := os.Mkdir(filepath.Join(r.folder, "api"), 0o755); err != nil {
		return err
	}
	return writeAPI(filepath.Join(r.folder, "api", "api.go"))
}

func (r *recorder) calls() error {
	lines, err := readLines(filepath.Join(r.testdata, "calls.txt"))
	if err != nil {
		return err
	}
	dir := filepath.Join(r.temporary, "calls")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	var all []call
	if err := runCalls(r.binary, dir, lines, func(c call) { all = append(all, c) }); err != nil {
		return err
	}
	return writeRecords(filepath.Join(r.folder, "calls.ndjson"), all)
}

func (r *recorder) data() error {
	written := filepath.Join(r.temporary, "written")
	if err := writeData(r.binary, r.testdata, written); err != nil {
		return err
	}
	return pack(written, filepath.Join(r.folder, "data.tar.gz"))
}

// recordResponses opens the data as later releases will, sends all requests, and records the
// responses.
func (r *recorder) responses() error {
	read := filepath.Join(r.temporary, "read")
	if err := unpack(filepath.Join(r.folder, "data.tar.gz"), read); err != nil {
		return err
	}
	queries, err := readQueries(r.testdata)
	if err != nil {
		return err
	}
	var all []recordedResponse
	for _, data := range []string{"stopped", "killed"} {
		some, err := recordResponses(r.binary, filepath.Join(read, data), data, queries)
		if err != nil {
			return err
		}
		all = slices.Concat(all, some)
	}
	return writeRecords(filepath.Join(r.folder, "answers.ndjson"), all)
}

func recordResponses(binary, dir, data string, queries []query) (all []recordedResponse, err error) {
	s, err := start(binary, dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.stop()) }()
	requests, err := listRequests(s, queries)
	if err != nil {
		return nil, err
	}
	for _, text := range requests {
		status, got, err := s.sendRecorded(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", text, err)
		}
		all = append(all, recordedResponse{Data: data, Ask: text, Status: status, Answer: normalize(got)})
	}
	return all, nil
}
