package released

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
)

// Record makes a small recording between releases: data in the current formats, and the responses
// for that data. It writes the directory test/released/testdata/name in the checkout at root, and
// reports each step to progress. If binary is empty, it builds the checkout.
func Record(root, name, binary string, progress io.Writer) error {
	r := &recorder{root: root, binary: binary, profile: smallProfile}
	return r.run(name, progress, []recordingStep{
		{"binary", r.build},
		{"formats", r.recordFormats},
		{"data", r.recordData},
		{"answers", r.recordResponses},
		{"size", func() error { return checkSmall(r.folder) }},
	})
}

// RecordRelease is like Record, but records more data, and everything else that later releases must
// keep.
func RecordRelease(root, name, binary string, progress io.Writer) error {
	r := &recorder{root: root, binary: binary, profile: releaseProfile}
	return r.run(name, progress, []recordingStep{
		{"binary", r.build},
		{"settings", r.recordSettings},
		{"formats", r.recordFormats},
		{"metrics", r.recordMetrics},
		{"commands", r.recordCommands},
		{"Go packages", r.recordAPI},
		{"calls", r.recordCalls},
		{"data", r.recordData},
		{"answers", r.recordResponses},
	})
}

type recordingStep struct {
	name string
	run  func() error
}

// run creates the directory of a recording, and runs the steps. It removes the directory if a step
// fails.
func (r *recorder) run(name string, progress io.Writer, steps []recordingStep) (err error) {
	if name == "" || filepath.Base(name) != name {
		return fmt.Errorf("invalid release name %q: want a file name without a directory", name)
	}
	testdata := filepath.Join(r.root, "test", "released", "testdata")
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
	r.testdata, r.folder, r.tempDir = testdata, folder, tempDir
	for _, step := range steps {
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
	profile        profile
}

func (r *recorder) build() (err error) {
	if r.binary == "" {
		r.binary, err = build(r.tempDir)
	} else {
		r.binary, err = filepath.Abs(r.binary)
	}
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
	if err := writeData(r.binary, r.testdata, dataDir, r.profile); err != nil {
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
	return writeRecords(filepath.Join(r.folder, r.profile.answersFile), responses)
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
