package raft

import (
	"context"
	"fmt"
	"log/slog"

	"go.etcd.io/raft/v3"
)

// libraryLogger adapts the Raft library's logging to the node's logger. The library's routine
// messages are useful only for debugging, so Info is logged at debug level.
type libraryLogger struct{ log *slog.Logger }

var _ raft.Logger = libraryLogger{}

func (l libraryLogger) write(level slog.Level, text string) {
	l.log.Log(context.Background(), level, "raft", "text", text)
}

func (l libraryLogger) Debug(v ...any) { l.write(slog.LevelDebug, fmt.Sprint(v...)) }
func (l libraryLogger) Debugf(format string, v ...any) {
	l.write(slog.LevelDebug, fmt.Sprintf(format, v...))
}
func (l libraryLogger) Info(v ...any) { l.write(slog.LevelDebug, fmt.Sprint(v...)) }
func (l libraryLogger) Infof(format string, v ...any) {
	l.write(slog.LevelDebug, fmt.Sprintf(format, v...))
}
func (l libraryLogger) Warning(v ...any) { l.write(slog.LevelWarn, fmt.Sprint(v...)) }
func (l libraryLogger) Warningf(format string, v ...any) {
	l.write(slog.LevelWarn, fmt.Sprintf(format, v...))
}
func (l libraryLogger) Error(v ...any) { l.write(slog.LevelError, fmt.Sprint(v...)) }
func (l libraryLogger) Errorf(format string, v ...any) {
	l.write(slog.LevelError, fmt.Sprintf(format, v...))
}

// Fatal and Panic report a violated invariant of the log, which would spread if the node continued.
// They panic, and recoverLibraryPanic converts that into an error.
func (l libraryLogger) Fatal(v ...any) { panic(&LibraryError{Text: fmt.Sprint(v...)}) }

func (l libraryLogger) Fatalf(format string, v ...any) {
	panic(&LibraryError{Text: fmt.Sprintf(format, v...)})
}
func (l libraryLogger) Panic(v ...any) { panic(&LibraryError{Text: fmt.Sprint(v...)}) }
func (l libraryLogger) Panicf(format string, v ...any) {
	panic(&LibraryError{Text: fmt.Sprintf(format, v...)})
}
