// Package cron parses cron expressions, and finds the next time that matches an expression in a
// time zone.
//
// Start at Parse (parse.go) and Schedule.Next (next.go). The syntax follows crontab(5): minute,
// hour, day of month, month, day of week. The package never reads the clock.
package cron
