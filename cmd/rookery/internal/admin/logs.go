package admin

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/coder/websocket"
	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// These limits bound the size of a downloaded log and of one WebSocket message. They are generous,
// since a server retains only 4,096 log lines or requests.
const (
	logArchiveBytesMax  = 256 << 20
	feedMessageBytesMax = 64 << 20
)

func newLogsCommand() *cobra.Command {
	cmd := cli.WithLongHelp(&cobra.Command{
		Use: "logs", Short: "Read the log and the requests of a server, and set its log level",
		Example: `  rookery logs recent http://127.0.0.1:8080 --level warn --since 2h
  rookery logs level http://127.0.0.1:8080 info
  rookery logs follow http://127.0.0.1:8080
  rookery logs requests http://127.0.0.1:8080/Northwind --slower-than 100ms`,
	}, "A server remembers its last 4,096 messages from the level info up, whatever its log level is. Each node has its own log.")
	cmd.AddCommand(
		newRecentLogsCommand(),
		newFollowLogsCommand(),
		newRequestsCommand(),
		cli.Requires(access.Operate, "POST /admin/logs/configuration",
			cli.WithLongHelp(cli.ServerCommand("level URL [error|warn|info]",
				"Show or set what a server writes to its standard error", cobra.RangeArgs(1, 2), showOrSetLogLevel),
				"The level holds until the server restarts. To keep it, use the setting Logs.Mode.")),
	)
	return cmd
}

// logModes pairs each log level of the command line with its name in the API and in the setting
// Logs.Mode.
var logModes = [][2]string{{"error", "None"}, {"warn", "Operations"}, {"info", "Information"}}

func showOrSetLogLevel(cmd *cobra.Command, server cli.Remote, args []string) error {
	const path = "/admin/logs/configuration"
	if len(args) == 1 {
		mode, err := cli.ParseChoice(args[0], logModes...)
		if err != nil {
			return err
		}
		return cli.PrintIfOK(cmd,
			server.SendJSON(cmd.Context(), http.MethodPost, path, nil, cli.Object{"Mode": mode}, nil),
			"Log level set to %s until the server restarts.", args[0])
	}
	var resp struct{ CurrentMode string }
	err := server.Get(cmd.Context(), path, nil, &resp)
	for _, m := range logModes {
		if m[1] == resp.CurrentMode {
			resp.CurrentMode = m[0]
		}
	}
	return cli.PrintIfOK(cmd, err, "%s", resp.CurrentMode)
}

// minLevelFlag is the value of the flag --level: the lowest level to print.
type minLevelFlag struct{ slog.Level }

func (l *minLevelFlag) Type() string { return "level" }

func (l *minLevelFlag) String() string { return strings.ToLower(l.Level.String()) }

func (l *minLevelFlag) Set(text string) error {
	if l.UnmarshalText([]byte(text)) != nil {
		return cli.Usagef("expected error, warn or info")
	}
	return nil
}

func (l *minLevelFlag) register(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Var(l, "level", "only messages from this level up: error, warn or info")
	return cmd
}

// includes reports whether the level of a log line is at least l. A line without a level is always
// included.
func (l *minLevelFlag) includes(line string) bool {
	_, rest, _ := strings.Cut(line, " level=")
	word, _, _ := strings.Cut(rest, " ")
	var level slog.Level
	return level.UnmarshalText([]byte(word)) != nil || level >= l.Level
}

func newRecentLogsCommand() *cobra.Command {
	var minLevel minLevelFlag
	var since cli.TimeFlag
	var limit uint32
	cmd := cli.ServerCommand("recent URL", "Print the latest log messages", cobra.ExactArgs(1), func(cmd *cobra.Command, server cli.Remote, _ []string) error {
		text, err := getRecentLog(cmd, server, &since)
		if err != nil {
			return err
		}
		var lines []string
		for line := range strings.Lines(string(text)) {
			if minLevel.includes(line) {
				lines = append(lines, line)
			}
		}
		if len(cli.NoteIfEmpty(cmd, lines, "No messages.")) > int(limit) && limit > 0 {
			cli.Notef(cmd, "Showing the last %d of %d. Raise --limit to see more.", limit, len(lines))
			lines = lines[len(lines)-int(limit):]
		}
		_, err = io.WriteString(cli.TerminalSafe(cmd.OutOrStdout()), strings.Join(lines, ""))
		return err
	})
	cmd.Flags().Var(&since, "since", "only messages from this time on, "+cli.TimeFlagHelp)
	cmd.Flags().Uint32Var(&limit, "limit", cli.DefaultLimit, "maximum `number` of messages; 0 for all")
	return cli.Requires(access.Operate, "GET /admin/logs/download", minLevel.register(cmd))
}

// getRecentLog returns the messages that the server has retained, starting at the given time. The
// server sends them as the file log.txt in a ZIP archive.
func getRecentLog(cmd *cobra.Command, server cli.Remote, since *cli.TimeFlag) ([]byte, error) {
	resp, err := server.Send(cmd.Context(), http.MethodGet, "/admin/logs/download", cli.Params("from", since.String()), nil, "")
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	zipped, err := io.ReadAll(io.LimitReader(resp.Body, logArchiveBytesMax))
	if err != nil {
		return nil, err
	}
	archive, err := zip.NewReader(bytes.NewReader(zipped), int64(len(zipped)))
	if err != nil {
		return nil, fmt.Errorf("read the log: %w", err)
	}
	return fs.ReadFile(archive, "log.txt")
}

func newFollowLogsCommand() *cobra.Command {
	var minLevel minLevelFlag
	return cli.Requires(access.Operate, "GET /admin/logs/watch",
		minLevel.register(cli.ServerCommand("follow URL",
			"Print the remembered log messages, then new ones until Ctrl-C", cobra.ExactArgs(1),
			func(cmd *cobra.Command, server cli.Remote, _ []string) error {
				return followFeed(cmd, server, "/admin/logs/watch", nil, func(msg *feedMessage) (err error) {
					for _, line := range msg.Lines {
						if minLevel.includes(line.Text) {
							err = cli.PrintIfOK(cmd, err, "%s", strings.TrimSuffix(line.Text, "\n"))
						}
					}
					return err
				})
			})))
}

func newRequestsCommand() *cobra.Command {
	var slowerThan time.Duration
	var failedOnly, asJSON bool
	cmd := cli.ServerCommand("requests URL[/DATABASE]", "Print HTTP requests as they complete, until Ctrl-C", cobra.ExactArgs(1),
		func(cmd *cobra.Command, target cli.Remote, _ []string) error {
			if target.Name != "" {
				if _, err := getDatabaseInfo(cmd.Context(), target); err != nil {
					return err
				}
			}
			return followFeed(cmd, target.Server(), "/admin/traffic-watch", cli.Params("resourceName", target.Name), func(msg *feedMessage) (err error) {
				for _, text := range msg.Requests {
					var r struct {
						TimeStamp                                    time.Time
						ClientIP, HTTPMethod, RequestURI, CustomInfo string
						ResponseStatusCode                           int
						ElapsedMilliseconds                          float64
					}
					switch err = cmp.Or(err, json.Unmarshal(text, &r)); {
					case r.ElapsedMilliseconds < 1000*slowerThan.Seconds() || failedOnly && r.ResponseStatusCode < http.StatusBadRequest:
					case asJSON:
						err = cli.PrintIfOK(cmd, err, "%s", text)
					default:
						err = cli.PrintIfOK(cmd, err, "%s %s %d %7.1f ms %s", cli.FormatTime(r.TimeStamp), r.ClientIP,
							r.ResponseStatusCode, r.ElapsedMilliseconds,
							cli.OneLine(r.HTTPMethod+" "+r.RequestURI+" "+r.CustomInfo))
					}
				}
				return err
			})
		})
	cmd.Flags().DurationVar(&slowerThan, "slower-than", 0, "only requests that took at least this long")
	cmd.Flags().BoolVar(&failedOnly, "failed", false, "only requests with a status of 400 or more")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object per line")
	cmd.SuggestFor = []string{"traffic"}
	return cli.Requires(access.Operate, "GET /admin/traffic-watch", cmd)
}

// feedMessage is a message from one of the server's two live feeds, which are WebSockets. The feed
// of the log sets Lines. The traffic watch, which is the feed of completed HTTP requests, sets
// Requests. Neither is related to the change feed of a database.
type feedMessage struct {
	// Lost is the number of entries that the server dropped because the client read too slowly.
	Lost     int64
	Lines    []struct{ Text string }
	Requests []json.RawMessage
}

// cliTransport sends requests through [cli.Do], so that a failed WebSocket handshake produces the
// same error messages as any other request.
type cliTransport struct{}

func (cliTransport) RoundTrip(req *http.Request) (*http.Response, error) { return cli.Do(req) }

// followFeed calls handle for each message of a WebSocket, until the user interrupts the command or
// the server closes the connection.
func followFeed(cmd *cobra.Command, server cli.Remote, path string, params url.Values, handle func(*feedMessage) error) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	//nolint:bodyclose // the connection owns the body
	conn, _, err := websocket.Dial(ctx, server.BaseURL+path+"?"+params.Encode(), &websocket.DialOptions{HTTPClient: &http.Client{Transport: cliTransport{}}})
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		return wrapped.Err
	} else if err != nil {
		return err
	}
	defer func() { _ = conn.CloseNow() }()
	conn.SetReadLimit(feedMessageBytesMax)
	cli.Notef(cmd, "Connected. Stop with Ctrl-C.")
	for {
		var msg feedMessage
		switch _, text, err := conn.Read(ctx); {
		case ctx.Err() != nil:
			return nil
		case err != nil:
			return fmt.Errorf("the connection to the server ended: %w", err)
		case json.Unmarshal(text, &msg) != nil: // A message that is not JSON is a heartbeat.
			continue
		}
		if msg.Lost > 0 {
			cli.Notef(cmd, "warning: %d entries were lost, because they were read too slowly", msg.Lost)
		}
		if err := handle(&msg); err != nil {
			return err
		}
	}
}
