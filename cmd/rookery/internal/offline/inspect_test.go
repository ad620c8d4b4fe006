package offline

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// The sizes in the lines above "= data file" add up to the size of the data file.
func TestInspectStorage_PartsAddUpToDataFileSize(t *testing.T) {
	t.Parallel()
	disk := newDiskWithDatabase(t, "data/Databases/shop")
	for _, details := range []bool{false, true} {
		var out bytes.Buffer
		if err := inspectStorage(&out, disk, "data", details); err != nil {
			t.Fatal(err)
		}
		var sum, fileBytes int64
		for line := range strings.Lines(out.String()) {
			number := regexp.MustCompile(`^ *(-?\d+) `).FindStringSubmatch(line)
			if number == nil || fileBytes != 0 {
				continue
			}
			n, err := strconv.ParseInt(number[1], 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			if strings.HasSuffix(line, "= data file\n") {
				fileBytes = n
			} else {
				sum += n
			}
		}
		if sum != fileBytes || fileBytes == 0 {
			t.Errorf("the parts add up to %d bytes, want the nonzero size of the data file, %d:\n%s", sum, fileBytes, out.String())
		}
		if got := strings.Contains(out.String(), "%"); got != details {
			t.Errorf("details = %v: want percentages if and only if details is set:\n%s", details, out.String())
		}
		if !strings.Contains(out.String(), `section set "documents"`) {
			t.Errorf("the report has no line for the documents:\n%s", out.String())
		}
	}
}

// The command reads the real disk, so the test copies the database there.
func TestInspect_ShowsOnePage(t *testing.T) {
	t.Parallel()
	disk, dir := newDiskWithDatabase(t, "data/Databases/shop"), t.TempDir()
	for _, name := range disk.Files() {
		content, err := vfs.ReadFile(disk, name)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o700), os.WriteFile(filepath.Join(dir, name), content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	wantPage := func(page, want, wantError string) {
		t.Helper()
		var out bytes.Buffer
		cmd := newInspectCommand()
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		cmd.SetArgs([]string{filepath.Join(dir, "data"), "--page", page})
		err := cmd.ExecuteContext(t.Context())
		// The word "catalog" in the output would mean that the command dumped the whole environment
		// instead of one page.
		if !strings.Contains(out.String(), want) || strings.Contains(out.String(), "catalog") {
			t.Errorf("page %s: output %q, want it to contain %q and no dump of the catalog", page, out.String(), want)
		}
		if err == nil != (wantError == "") || err != nil && !strings.Contains(err.Error(), wantError) {
			t.Errorf("page %s: error %v, want an error with %q (none if that is empty)", page, err, wantError)
		}
	}
	wantPage("0", "page 0: reserved", "")
	wantPage("2", "page 2: bitmap", "")
	wantPage("1000000", "", "page 1000000 is beyond the end")
}
