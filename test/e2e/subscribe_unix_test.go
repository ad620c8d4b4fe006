//go:build unix

package e2e_test

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// Whether it is interrupted or its output is closed, "rookery subscribe" exits cleanly and deletes
// its temporary subscription. The test reads only the first line of the output, which must contain
// the document notes/1 or books/1.
func TestSubscribe_EndsCleanly(t *testing.T) {
	s := startServer(t, t.TempDir())
	s.createDatabase(t, "shop")
	s.mustRequest(t, "PUT", "/databases/shop/docs?id=notes/1", `{"@metadata":{"@collection":"Notes"}}`)
	s.mustRequest(t, "PUT", "/databases/shop/docs?id=books/1", `{"@metadata":{"@collection":"Books"}}`)
	s.mustRequest(t, "PUT", "/databases/shop/docs?id=books/2", `{"Text":"`+strings.Repeat("more than a pipe holds ", 100_000)+`","@metadata":{"@collection":"Books"}}`)
	// After the first line, the command is idle with "from Notes". With "from Books", it is blocked
	// while it writes books/2, which does not fit into the pipe.
	for _, query := range []string{"from Notes", "from Books"} {
		for _, interrupt := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, Ctrl-C: %t", query, interrupt), func(t *testing.T) {
				cmd := binaryCommand(t, "subscribe", s.URL+"/shop", query)
				var stderr strings.Builder
				cmd.Stderr = &stderr
				out, err := cmd.StdoutPipe()
				if err == nil {
					err = cmd.Start()
				}
				if err != nil {
					t.Fatal(err)
				}
				defer time.AfterFunc(startTimeout, func() { _ = cmd.Process.Kill() }).Stop()
				line, _ := bufio.NewReader(out).ReadString('\n')
				if interrupt {
					_ = cmd.Process.Signal(os.Interrupt)
				} else {
					out.Close()
				}
				if err := cmd.Wait(); err != nil || stderr.Len() > 0 || !strings.Contains(line, `s/1"`) {
					t.Errorf("subscribe printed %q and exited with %v; want a document, a clean exit and no error output: %s", line, err, &stderr)
				}
				if _, list := runBinary(t, "subscription", "list", s.URL+"/shop"); !strings.HasPrefix(list, "No subscriptions") {
					t.Errorf("the temporary subscription was not deleted: %s", list)
				}
			})
		}
	}
}
