package cli

import (
	"fmt"
	"strings"
	"time"
)

// FormatTime formats t in the local time zone. It returns "" for the zero time.
func FormatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.Local().Format(time.DateTime)
}

// FormatExactTime formats t as "restore --time" accepts it. It returns "" for the zero time.
func FormatExactTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.Local().Format(time.RFC3339Nano)
}

// FormatSize formats a number of bytes with a binary unit.
func FormatSize(n int64) string {
	const units = "KMGTP"
	size, unit := float64(n), -1
	for size >= 1024 && unit < len(units)-1 {
		size /= 1024
		unit++
	}
	if unit < 0 {
		return fmt.Sprintf("%d B", n)
	}
	return fmt.Sprintf("%.1f %ciB", size, units[unit])
}

// JoinOrNone joins names with commas. It returns "none" for an empty list.
func JoinOrNone(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}

// FormatTimeSpan formats a duration as the API expects it: days.hh:mm:ss.fffffff.
func FormatTimeSpan(d time.Duration) string {
	return fmt.Sprintf("%d.%02d:%02d:%02d.%07d", d/(24*time.Hour), d/time.Hour%24, d/time.Minute%60, d/time.Second%60, d%time.Second/100)
}
