package workload

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/bench/dataset"
)

// Names of the workloads on the time series of 500 devices, which start with a reading for each minute of a day.
const (
	SeriesSums   = "series/sums"   // queries per second for the sum of all readings in each hour
	SeriesLast   = "series/last"   // queries per second for the last reading of each device
	SeriesAppend = "series/append" // requests per second by 4 clients, with one reading for each of 125 devices
)

// SeriesDevices is the number of devices.
const SeriesDevices = 500

// A Reading is an entry of a device's time series.
type Reading struct{ Device, Minute int }

// Time returns when r was taken.
func (r Reading) Time() time.Time { return time.Date(2026, 1, 1, 0, r.Minute, 0, 0, time.UTC) }

// Value returns what r has measured.
func (r Reading) Value() float64 {
	return float64(2000+mix(uint64(r.Device)<<32+uint64(r.Minute))%500) / 100
}

// SeriesConn is an ApplicationConn that stores time series. Its queries return values in any order.
type SeriesConn interface {
	CreateSeries() error
	// Append stores readings, which are sorted by device, in one request.
	Append(readings []Reading) error
	HourlySums() ([]float64, error)
	LastReadings() ([]float64, error)
}

func (r *applicationRound) measureSeries() error {
	const clients = 4
	minutes := 24 * 60
	if r.config.Short {
		minutes = 2 * 60
	}
	sums, last := make([]float64, minutes/60), make([]float64, SeriesDevices)
	err := r.withConn(0, func(c ApplicationConn) error {
		err := c.(SeriesConn).CreateSeries()
		readings := make([]Reading, minutes)
		for device := 0; device < SeriesDevices && err == nil; device++ {
			for minute := range readings {
				readings[minute] = Reading{device, minute}
				last[device] = readings[minute].Value()
				sums[minute/60] += last[device]
			}
			err = c.(SeriesConn).Append(readings)
		}
		return err
	})
	if err == nil {
		err = errors.Join(
			r.measureSeriesQuery(SeriesSums, SeriesConn.HourlySums, sums),
			r.measureSeriesQuery(SeriesLast, SeriesConn.LastReadings, last))
	}
	if err != nil {
		return err
	}
	next := make(chan Reading, clients) // the first reading of the next request for each share of the devices
	for i := range clients {
		next <- Reading{i * SeriesDevices / clients, minutes}
	}
	return r.measureRate(SeriesAppend, clients, func(c applicationClient) error {
		first := <-next
		defer func() { next <- Reading{first.Device, first.Minute + 1} }()
		readings := make([]Reading, SeriesDevices/clients)
		for i := range readings {
			readings[i] = Reading{first.Device + i, first.Minute}
		}
		return c.ApplicationConn.(SeriesConn).Append(readings)
	})
}

func (r *applicationRound) measureSeriesQuery(name string, query func(SeriesConn) ([]float64, error), want []float64) error {
	slices.Sort(want)
	return r.measureRate(name, 1, func(c applicationClient) error {
		got, err := query(c.ApplicationConn.(SeriesConn))
		slices.Sort(got)
		if err == nil && !slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a-b) <= 1e-9*b }) {
			return fmt.Errorf("the answer is %v instead of %v", got, want)
		}
		return err
	})
}

func (c *httpApplicationConn) CreateSeries() error {
	return c.Load(SeriesDevices, func(i int) dataset.Document {
		return dataset.Document{ID: fmt.Sprint("devices/", i), Collection: "Devices", Body: map[string]int{"Number": i}}
	})
}

func (c *httpApplicationConn) Append(readings []Reading) error {
	body := []byte(`{"Commands":[`)
	for i, r := range readings {
		if i == 0 || readings[i-1].Device != r.Device {
			body = fmt.Appendf(body, `{"Type":"TimeSeries","Id":"devices/%d","TimeSeries":{"Name":"Heat","Appends":[`, r.Device)
		}
		body = fmt.Appendf(body, `{"Timestamp":"%s","Values":[%v]}`, r.Time().Format(time.RFC3339), r.Value())
		if i+1 == len(readings) || readings[i+1].Device != r.Device {
			body = append(body, "]}}"...)
		}
		body = append(body, ',')
	}
	return c.send("POST", "/bulk_docs", append(body[:len(body)-1], "]}"...))
}

func (c *httpApplicationConn) HourlySums() (values []float64, err error) {
	const query = `from Devices unnest timeseries(from Heat group by '1 hour' select sum()) as h
		group by h.From select sum(h.Sum[0]) as V`
	var response struct{ Results []dataset.ReportRow }
	err = c.sendJSON("POST", "/queries", queryRequest{Query: query}, &response)
	for _, row := range response.Results {
		values = append(values, row.V)
	}
	return values, err
}

func (c *httpApplicationConn) LastReadings() (values []float64, err error) {
	var response struct {
		Results []struct{ Results []struct{ Last []float64 } }
	}
	err = c.sendJSON("POST", "/queries", queryRequest{Query: "from Devices select timeseries(from Heat select last())"}, &response)
	for _, device := range response.Results {
		for _, all := range device.Results {
			values = append(values, all.Last...)
		}
	}
	return values, err
}
