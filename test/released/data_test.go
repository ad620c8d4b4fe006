package released

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

// The data of every release opens, gives the same responses as before, can be modified, and passes
// rookery check afterwards.
func TestReleased_DataOpensIntact(t *testing.T) {
	binary := binaryUnderTest(t)
	for _, folder := range recordingDirs(t) {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			answersFile := smallProfile.answersFile
			if slices.Contains(releaseDirs(t), folder) {
				answersFile = releaseProfile.answersFile
			}
			responses, err := readRecords[recordedResponse](filepath.Join(folder, answersFile))
			must(t, err)
			dir := t.TempDir()
			must(t, unpack(filepath.Join(folder, "data.tar.gz"), dir))
			for _, data := range []string{"stopped", "killed"} {
				t.Run(data, func(t *testing.T) {
					wants := slices.DeleteFunc(slices.Clone(responses), func(response recordedResponse) bool { return response.Data != data })
					compareResponses(t, binary, filepath.Join(dir, data), wants)
				})
			}
		})
	}
}

// differencesMax is the number of differing responses after which the comparison stops. At that
// point, they probably have a common cause.
const differencesMax = 10

// compareResponses starts a server on a data directory, repeats the recorded requests, and compares
// the responses. It then stops the server, and runs "rookery check" on the directory.
func compareResponses(t *testing.T, binary, dir string, wants []recordedResponse) {
	t.Helper()
	s, err := start(binary, dir)
	must(t, err)
	defer s.kill()
	differences := 0
	for i, want := range wants {
		status, got, err := s.sendRecorded(want.Ask)
		must(t, err)
		diff := diffResponse("", want.Answer, got)
		if status != want.Status {
			diff = fmt.Sprintf("status %d before, %d now: %.300s", want.Status, status, got)
		}
		if diff == "" || status == want.Status && isCorrectedResponse(want) {
			continue
		}
		t.Errorf("%.300s\n\t%s", want.Ask, diff)
		if differences++; differences == differencesMax {
			t.Errorf("%d of the first %d responses differ; skipping the remaining %d", differences, i+1, len(wants)-i-1)
			break
		}
	}
	must(t, s.stop())
	if differences > 0 {
		log := s.output.String()
		t.Logf("the end of the server's log:\n%s", log[max(0, len(log)-2000):])
	}
	if out, err := exec.Command(binary, "check", dir).CombinedOutput(); err != nil {
		t.Errorf("rookery check finds the data damaged: %v\n%.1000s", err, out)
	}
}

// A change to a format must come with a recording in that format, so that the next change is tested
// against it.
func TestReleased_DataOfEachFormatIsRecorded(t *testing.T) {
	current, err := listFormats("../../internal")
	must(t, err)
	if len(current) < 10 {
		t.Fatalf("listFormats() = %q, want at least 10 formats", current)
	}
	var recorded []string
	for _, folder := range recordingDirs(t) {
		lines, err := readLines(filepath.Join(folder, "formats.txt"))
		must(t, err)
		recorded = append(recorded, lines...)
	}
	for _, line := range unrecordedFormats(current, recorded) {
		t.Errorf("no recorded release has data of this format: %s\n"+
			"Record one, and commit it: go run ./test/released/record NAME\n"+
			"If only the constant or its package was renamed, change the name in test/released/testdata/*/formats.txt instead.", line)
	}
}

// fullRecordings names the recordings that may exceed smallRecordingBytesMax. Add only releases.
var fullRecordings = []string{
	"3894add", "66bfbfb", "fffb9da", "entry5", "entry7", "entry8", "entry9",
	"state4", "state5", "state6", "state7", "state8", "state9",
}

func TestReleased_DataBetweenReleasesIsSmall(t *testing.T) {
	for _, folder := range recordingDirs(t) {
		if slices.Contains(fullRecordings, filepath.Base(folder)) {
			continue
		}
		if err := checkSmall(folder); err != nil {
			t.Errorf("%v\nRecord it without -release, or add it to fullRecordings if it is a release.", err)
		}
	}
}

func TestCheckSmall_RejectsAFullRecording(t *testing.T) {
	if checkSmall(filepath.Join(testdata, fullRecordings[0])) == nil {
		t.Error("checkSmall() = nil, want an error")
	}
}

func TestUnrecordedFormats_ReportsChangedFormatsButNotNewOnes(t *testing.T) {
	recorded := []string{"page.magic 0x1", "page.version 1", "page.version 2"}
	check := func(line string, want bool) {
		t.Helper()
		if got := unrecordedFormats([]string{line}, recorded) != nil; got != want {
			t.Errorf("%s: unrecorded = %v, want %v", line, got, want)
		}
	}
	check("page.version 2", false)
	check("page.version 3", true)
	check("page.magic 0x2", true)
	check("heap.version 1", false) // the first version of a new format
	check("heap.magic 0x3", false)
	check("heap.version 2", true) // might be an old format whose constant was renamed and raised at once
}
