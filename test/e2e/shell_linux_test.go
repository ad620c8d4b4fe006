package e2e_test

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// terminal is the side of a pseudo-terminal at which a user types and reads.
type terminal struct {
	t      *testing.T
	file   *os.File
	screen *bufio.Reader
}

// startInTerminal runs the binary with args in a new pseudo-terminal, until the test ends.
func startInTerminal(t *testing.T, args ...string) *terminal {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	cmd := binaryCommand(t, args...)
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	check(err)
	file := os.NewFile(uintptr(fd), "/dev/ptmx")
	t.Cleanup(func() { file.Close() })
	check(file.SetDeadline(time.Now().Add(startTimeout)))
	check(unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	check(unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 40, Col: 200}))
	number, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN)
	check(err)
	device, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	check(err)
	defer device.Close()

	home := t.TempDir()
	cmd.Env = append(os.Environ(), "TERM=xterm", "HOME="+home, "XDG_CONFIG_HOME="+home)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = device, device, device
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	check(cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return &terminal{t: t, file: file, screen: bufio.NewReader(file)}
}

func (term *terminal) send(keys string) {
	term.t.Helper()
	if _, err := term.file.WriteString(keys); err != nil {
		term.t.Fatal(err)
	}
}

// await reads until the program has written each of the texts, in order.
func (term *terminal) await(texts ...string) {
	term.t.Helper()
	var shown strings.Builder
	for _, text := range texts {
		for !strings.HasSuffix(shown.String(), text) {
			c, err := term.screen.ReadByte()
			if err != nil {
				term.t.Fatalf("the program did not show %q: %v; its output: %q", text, err, &shown)
			}
			shown.WriteByte(c)
		}
	}
}

func TestShell_KeepsTypedLettersAndSurvivesInterrupt(t *testing.T) {
	markSmokeTest(t)
	s := startServer(t, t.TempDir())
	s.createDatabase(t, "shop")
	term := startInTerminal(t, "shell", s.URL+"/shop")
	term.await("shop> ")

	const name = "Café Müller ÿ£ß 東京 हिन्दी e\u0301 🇩🇪"
	term.send(`.put people/zoë {"Name": "` + name + `"}` + "\r")
	term.await(`This will save the document "people/zoë"`, "[y/N] ")
	term.send("y\r")
	term.await("saved", "shop> ")

	term.send(".delete people/zoë\r")
	term.await("This will delete", "[y/N] ")
	term.send("y\x03")
	term.await("nothing was changed", "shop> ")

	var loaded struct{ Results []struct{ Name string } }
	s.mustRequest(t, "GET", "/databases/shop/docs?id=people/zo%C3%AB", "").decode(t, &loaded)
	if got := loaded.Results[0].Name; got != name {
		t.Errorf("the shell stored the name %q, want %q", got, name)
	}
}

func TestShell_KeepsPastedTabsAndLines(t *testing.T) {
	markSmokeTest(t)
	s := startServer(t, t.TempDir())
	s.createDatabase(t, "shop")
	term := startInTerminal(t, "shell", s.URL+"/shop", "--yes")
	term.await("shop> ")
	paste := func(text string) { term.send("\x1b[200~" + text + "\x1b[201~\r") }

	paste(".put people/1 {\r\t\"N\": 1,\r\t\"@metadata\": {\"@collection\": \"People\"}\r}\r.put people/2 {}")
	term.await(`Document "people/1" saved`, `Document "people/2" saved`, "shop> ")
	paste(".delete from People\rwhere N = 2")
	term.await("No documents match", "shop> ")
	paste(`from People update { this.N = /[(]/.test("a") }`)
	term.await("+ N: false", "shop> ")
}
