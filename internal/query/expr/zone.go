package expr

import (
	"path"
	"sync"
	"time"
	_ "time/tzdata" // Small containers have no zone files.

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/query/binding"
)

const (
	secondsPerDay = 24 * 60 * 60
	// A zone lists its offsets from 1970 up to this time, early in 2070.
	listedUntil   = 100 * 366 * secondsPerDay
	periodSeconds = 1 << 22 // 48 days
)

// zone converts between instants and wall clock times, both of which it represents in UTC. Package time
// may parse the rules of a location again for each conversion, which would dominate a report.
type zone struct {
	location *time.Location
	starts   []int64                               // the Unix times at which the offsets take effect
	offsets  []int                                 // in seconds
	periods  [listedUntil/periodSeconds + 1]uint16 // the index in starts for the beginning of each period
}

var utc = &zone{location: time.UTC}

// zones caches the results of loadZone by name. There are about 600 valid names.
var zones sync.Map

// loadZone returns the zone with an IANA name, or nil if there is none.
func loadZone(name string) *zone {
	if z, ok := zones.Load(name); ok {
		return z.(*zone)
	}
	if name == "Local" || name == "localtime" || name != path.Clean(name) {
		return nil
	}
	location, err := time.LoadLocation(name)
	if err != nil {
		return nil
	}
	z := &zone{location: location}
	for t := time.Unix(0, 0).In(location); !t.IsZero() && t.Unix() < listedUntil; {
		_, offset := t.Zone()
		z.starts, z.offsets = append(z.starts, t.Unix()), append(z.offsets, offset)
		if _, end := t.ZoneBounds(); end.IsZero() || end.After(t) {
			t = end
		} else { // ZoneBounds ends a leap year one day early.
			t = t.Add(time.Hour)
		}
	}
	for i := 1; i < len(z.periods); i++ {
		z.periods[i] = z.advance(z.periods[i-1], int64(i)*periodSeconds)
	}
	zones.Store(name, z)
	return z
}

// advance returns the last index in z.starts, from i on, that is not after a Unix time.
func (z *zone) advance(i uint16, unix int64) uint16 {
	for int(i)+1 < len(z.starts) && z.starts[i+1] <= unix {
		i++
	}
	return i
}

func (z *zone) offsetAt(t time.Time) time.Duration {
	if z == utc {
		return 0
	}
	if unix := t.Unix(); unix >= 0 && unix < listedUntil {
		return time.Duration(z.offsets[z.advance(z.periods[unix/periodSeconds], unix)]) * time.Second
	}
	_, offset := t.In(z.location).Zone()
	return time.Duration(offset) * time.Second
}

// firstInstant returns when the clocks first show wall, or skip it.
func (z *zone) firstInstant(wall time.Time) time.Time {
	before := z.offsetAt(wall.Add(-24 * time.Hour))
	early := wall.Add(-before)
	if after := z.offsetAt(early); after != before && z.offsetAt(wall.Add(-after)) == after {
		return wall.Add(-after)
	}
	return early
}

// parse returns the instant of a string with a time, or with a date in z.
func (z *zone) parse(v jsondoc.Value) (_ time.Time, ok bool) {
	text := v.Bytes(nil)
	if t, ok := timestamp.Instant(text); ok {
		return t, true
	}
	var buf [timestamp.TextBytes]byte
	if midnight, ok := scalar.AppendInstant(buf[:0], text); ok {
		wall, _ := timestamp.Instant(midnight)
		return z.firstInstant(wall), true
	}
	text, _ = scalar.Respell(text)
	return timestamp.Instant(text)
}

// format returns t as a string with the offset of z, or null outside the years 1 to 9999.
func (z *zone) format(r *binding.Row, t time.Time) jsondoc.Value {
	const firstSecond, lastSecond = -62_135_596_800, 253_402_300_799
	offset := z.offsetAt(t)
	if offset%time.Minute != 0 { // Local mean times have no notation.
		offset = 0
	}
	wall := t.Add(offset)
	if wall.Unix() < firstSecond || wall.Unix() > lastSecond {
		return jsondoc.Value{}
	}
	text := timestamp.Append(append(make([]byte, 0, 40), '"'), wall)
	if offset != 0 {
		sign, minutes := byte('+'), int(offset.Abs()/time.Minute)
		if offset < 0 {
			sign = '-'
		}
		h, m := byte(minutes/60), byte(minutes%60)
		text = append(text[:len(text)-1], sign, '0'+h/10, '0'+h%10, ':', '0'+m/10, '0'+m%10)
	}
	return r.NewScalar(append(text, '"'))
}
