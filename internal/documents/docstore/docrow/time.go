package docrow

import "time"

// Last-modified times are stored as ticks of 100 ns since 1970. Clients read and write times with 7
// fractional digits, so a time that a client sends back equals the stored one exactly.
const ticksPerSecond = int64(time.Second / tick)

const tick = 100 * time.Nanosecond

// TimeToTicks converts t to ticks, rounding down. It supports the years 1 to 9999.
func TimeToTicks(t time.Time) int64 {
	return t.Unix()*ticksPerSecond + int64(t.Nanosecond())/int64(tick)
}

// TicksToTime converts ticks to a UTC time.
func TicksToTime(ticks int64) time.Time {
	seconds, rest := ticks/ticksPerSecond, ticks%ticksPerSecond
	return time.Unix(seconds, rest*int64(tick)).UTC()
}
