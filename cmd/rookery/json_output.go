package main

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

// useJSONOutput turns everything that is printed from now on into JSON log lines, including the
// error with which the program exits. The node's log must have been created before.
func useJSONOutput(cmd *cobra.Command) {
	stderr := slog.NewJSONHandler(cmd.ErrOrStderr(), nil)
	cmd.SetOut(logWriter{handler: slog.NewJSONHandler(cmd.OutOrStdout(), nil), level: slog.LevelInfo})
	cmd.Root().SetErr(logWriter{handler: stderr, level: slog.LevelError})
	slog.SetDefault(slog.New(stderr)) // for libraries that use package log, such as net/http
}

// logWriter logs each write as one record.
type logWriter struct {
	handler slog.Handler
	level   slog.Level
}

func (w logWriter) Write(text []byte) (int, error) {
	record := slog.NewRecord(time.Now(), w.level, strings.TrimSpace(string(text)), 0)
	return len(text), w.handler.Handle(context.Background(), record)
}
