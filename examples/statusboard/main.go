// Command statusboard shows build results and metrics on a live web page, and stores them in an
// embedded Rookery server. The same program sends reports from build machines. See README.md.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
)

const (
	defaultAddress = "127.0.0.1:8090"

	// tokenVariable names the environment variable with the secret that authorizes reports. Other
	// users of the machine could read a flag.
	tokenVariable = "STATUSBOARD_TOKEN"
)

var errUsage = errors.New(`usage:
  statusboard serve -dir DIRECTORY [-listen ADDRESS]
  statusboard run -job NAME [-commit HASH] [-url URL] COMMAND [ARGUMENT...]
  statusboard import [-url URL] FILE`)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := dispatch(ctx, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "statusboard:", err)
		os.Exit(exitCode(err))
	}
}

func dispatch(ctx context.Context, args []string) error {
	if len(args) == 0 {
		return errUsage
	}
	switch args[0] {
	case "serve":
		return serve(ctx, args[1:])
	case "run":
		return runJob(ctx, args[1:])
	case "import":
		return importHistory(ctx, args[1:])
	}
	return errUsage
}

// exitCode passes on the exit code of a failed job, so that "statusboard run" can wrap a CI step.
func exitCode(err error) int {
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return max(1, exit.ExitCode())
	}
	if errors.Is(err, errUsage) {
		return 2
	}
	return 1
}
