package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/pflag"

	"github.com/rookerydb/rookery/internal/base/release"
	"github.com/rookerydb/rookery/internal/server/listen"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

const usage = `usage: rookery-net echo                        send back what each client sends
       rookery-net proxy [NAME=]HOST:PORT...   balance connections, by TLS server name if given
       rookery-net tunnel relay                accept clients for a server behind a firewall
       rookery-net tunnel agent RELAY TARGET   connect the clients of a relay to that server
       rookery-net tls-check HOST:PORT         send broken TLS to a server of your own
       rookery-net version                     print the version

Add --help after the command to see its flags.`

// version overrides the version of this build. "make VERSION=…" sets it with -X main.version.
var version string

// defaultAddress selects a free port on loopback.
const defaultAddress = "127.0.0.1:0"

// usageError is a mistake on the command line. The program exits with status 2.
type usageError string

func (e usageError) Error() string { return string(e) }

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdout, slog.New(slog.NewTextHandler(os.Stderr, nil)))
	stop()
	if err == nil || errors.Is(err, pflag.ErrHelp) {
		return
	}
	fmt.Fprintln(os.Stderr, "rookery-net:", err)
	if _, ok := errors.AsType[usageError](err); ok {
		os.Exit(2)
	}
	os.Exit(1)
}

func run(ctx context.Context, args []string, out io.Writer, log *slog.Logger) error {
	if len(args) == 0 {
		return usageError("missing command\n" + usage)
	}
	name, args := args[0], args[1:]
	if name == "tunnel" && len(args) > 0 {
		name += " " + args[0]
		args = args[1:]
	}
	c := &command{flags: pflag.NewFlagSet(name, pflag.ContinueOnError), args: args, out: out, log: log}
	c.flags.SetOutput(out)
	switch name {
	case "echo":
		return runEcho(ctx, c)
	case "proxy":
		return runProxy(ctx, c)
	case "tunnel relay":
		return runRelay(ctx, c)
	case "tunnel agent":
		return runAgent(ctx, c)
	case "tls-check":
		return runTLSCheck(ctx, c)
	case "version", "--version":
		fmt.Fprintln(out, "rookery-net", cmp.Or(version, release.Version()))
		return nil
	case "help", "-h", "--help", "tunnel -h", "tunnel --help":
		fmt.Fprintln(out, usage)
		return nil
	}
	return usageError(fmt.Sprintf("unknown command %q\n%s", name, usage))
}

// command holds the arguments and the outputs of one run of a tool.
type command struct {
	flags *pflag.FlagSet
	args  []string
	out   io.Writer
	log   *slog.Logger
}

func (c *command) listenFlag() *string {
	return c.flags.String("listen", defaultAddress, "`ADDRESS` for clients; port 0 selects a free port")
}

func (c *command) parse() error {
	err := c.flags.Parse(c.args)
	if err != nil && !errors.Is(err, pflag.ErrHelp) {
		return usageError(err.Error())
	}
	return err
}

// parseAddresses parses a command line that has exactly n addresses besides its flags.
func (c *command) parseAddresses(n int) error {
	if err := c.parse(); err != nil {
		return err
	}
	if c.flags.NArg() != n {
		return usageError("wrong number of arguments\n" + usage)
	}
	for _, address := range c.flags.Args() {
		if err := checkAddress(address); err != nil {
			return err
		}
	}
	return nil
}

// checkAddress returns an error unless address has both a host and a port.
func checkAddress(address string) error {
	host, port, splitErr := net.SplitHostPort(address)
	number, portErr := strconv.ParseUint(port, 10, 16)
	if splitErr != nil || portErr != nil || host == "" || strings.ContainsAny(host, "=/, ") || number == 0 {
		return usageError(fmt.Sprintf("invalid address %q: expected HOST:PORT", address))
	}
	return nil
}

// listen listens on address, and prints the label and the actual address. An address without a
// host selects loopback, so that a server is never exposed by omission.
func (c *command) listen(label, address string) (net.Listener, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, usageError(fmt.Sprintf("invalid address %q: expected [HOST]:PORT", address))
	}
	if host == "" {
		address = net.JoinHostPort("127.0.0.1", port)
	}
	l, err := listen.TCP(address)
	if listen.IsAddrInUse(err) {
		return nil, fmt.Errorf("%s is already in use: stop the other program, or choose another port", address)
	}
	if err != nil {
		return nil, err
	}
	fmt.Fprintln(c.out, label, l.Addr())
	return l, nil
}

// loadPair reads a certificate chain and its key from a PEM or PFX file without a password.
func loadPair(path string) (*cert.Pair, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return cert.ParsePair(data, "", path)
}
