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
		return fmt.Errorf("invalid release name %q: want a file name without a directory", name)
	}
	testdata := filepath.Join(root, "test", "released", "testdata")
	folder := filepath.Join(testdata, name)
	if err := os.Mkdir(folder, 0o755); err != nil {
		return err // also if it exists, since a recording is never overwritten
	}
	tempDir, err := os.MkdirTemp("", "rookery-record-")
	if err != nil {
		return err
	}
	defer func() {
		os.RemoveAll(tempDir)
		if err != nil {
			os.RemoveAll(folder)
		}
	}()
	r := recorder{root: root, testdata: testdata, folder: folder, tempDir: tempDir}
	for _, step := range []struct {
		name string
		run  func() error
	}{
		{"build the binary", r.build},
		{"settings", r.recordSettings},
		{"formats", r.recordFormats},
		{"metrics", r.recordMetrics},
		{"commands", r.recordCommands},
		{"Go packages", r.recordAPI},
		{"calls", r.recordCalls},
		{"data", r.recordData},
		{"answers", r.recordResponses},
	} {
		fmt.Fprintln(progress, step.name)
		if err := step.run(); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
	}
	fmt.Fprintf(progress, "recorded %s; now commit it to the repository\n", folder)
	return nil
}

// recorder writes the files of a release.
type recorder struct {
	root, testdata string
	folder         string // directory of the release
	tempDir        string
	binary         string
}

func (r *recorder) build() (err error) {
	r.binary, err = build(r.tempDir)
	return err
}

func (r *recorder) recordSettings() error {
	if err := checkSettingsCovered(r.binary, r.testdata, filepath.Join(r.tempDir, "settings")); err != nil {
		return err
	}
	lines, err := readLines(filepath.Join(r.testdata, "settings.txt"))
	if err != nil {
		return err
	}
	return writeLines(filepath.Join(r.folder, "settings.txt"), lines)
}

func (r *recorder) recordFormats() error {
	lines, err := listFormats(filepath.Join(r.root, "internal"))
	if err != nil {
		return err
	}
	return writeLines(filepath.Join(r.folder, "formats.txt"), lines)
}

func (r *recorder) recordCommands() error {
	lines, err := listCommands(r.binary, "")
	if err != nil {
		return err
	}
	return writeLines(filepath.Join(r.folder, "commands.txt"), lines)
}

func (r *recorder) recordAPI() error {
	if err := os.Mkdir(filepath.Join(r.folder, "api"), 0o755); err != nil {
		return err
	}
	return writeAPI(filepath.Join(r.folder, "api", "api.go"))
}

func (r *recorder) recordCalls() error {
	lines, err := readLines(filepath.Join(r.testdata, "calls.txt"))
	if err != nil {
		return err
	}
	dir := filepath.Join(r.tempDir, "calls")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	var outcomes []call
	if err := runCalls(r.binary, dir, lines, func(c call) { outcomes = append(outcomes, c) }); err != nil {
		return err
	}
	return writeRecords(filepath.Join(r.folder, "calls.ndjson"), outcomes)
}

func (r *recorder) recordData() error {
	dataDir := filepath.Join(r.tempDir, "written")
	if err := writeData(r.binary, r.testdata, dataDir); err != nil {
		return err
	}
	return pack(dataDir, filepath.Join(r.folder, "data.tar.gz"))
}

// recordResponses opens the data as later releases will, sends all requests, and records the
// responses.
func (r *recorder) recordResponses() error {
	unpackedDir := filepath.Join(r.tempDir, "read")
	if err := unpack(filepath.Join(r.folder, "data.tar.gz"), unpackedDir); err != nil {
		return err
	}
	queries, err := readQueries(r.testdata)
	if err != nil {
		return err
	}
	var responses []recordedResponse
	for _, dataName := range []string{"stopped", "killed"} {
		collected, err := collectResponses(r.binary, filepath.Join(unpackedDir, dataName), dataName, queries)
		if err != nil {
			return err
		}
		responses = slices.Concat(responses, collected)
	}
	return writeRecords(filepath.Join(r.folder, "answers.ndjson"), responses)
}

// collectResponses starts a server on the data directory dir, and returns its responses to the
// requests of listRequests, some of which modify the data. dataName is the name of that directory
// in the archive: "stopped" or "killed".
func collectResponses(binary, dir, dataName string, queries []query) (responses []recordedResponse, err error) {
	s, err := start(binary, dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.stop()) }()
	requests, err := listRequests(s, queries)
	if err != nil {
		return nil, err
	}
	for _, request := range requests {
		status, got, err := s.sendRecorded(request)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", request, err)
		}
		responses = append(responses, recordedResponse{Data: dataName, Ask: request, Status: status, Answer: normalize(got)})
	}
	return responses, nil
}
