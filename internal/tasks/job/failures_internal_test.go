package job

import (
	"errors"
	"testing"
)

func TestTask_CountsRepeatedFailureOnce(t *testing.T) {
	f := func(saved Progress, want int64, messages ...string) {
		t.Helper()
		task := &Task{progress: saved}
		for _, message := range messages {
			var run Run
			if message != "" {
				run.Err = errors.New(message)
			}
			task.update(func(p Progress) Progress { return p.withRun(run, "A") })
		}
		if task.failures != want {
			t.Errorf("failures after %q = %d, want %d", messages, task.failures, want)
		}
	}
	f(Progress{}, 1, "503; next try at 10:00", "503; next try at 10:01")
	f(Progress{}, 3, "503", "502", "", "502")
	failing := Progress{Failing: true, LastError: Failure{Node: "A", Message: "503"}}
	f(failing, 1, "503", "503")
	f(failing, 0, "")
}
