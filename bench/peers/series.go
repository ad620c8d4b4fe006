package main

import (
	"bytes"
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/rookerydb/rookery/bench/workload"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
)

// CreateSeries creates a table with typed columns.
func (c *postgresApplicationConn) CreateSeries() error {
	_, err := c.run("create table {db}.readings (device int, at timestamp, value float8, primary key (device, at))", nil)
	return err
}

func (c *postgresApplicationConn) Append(readings []workload.Reading) error {
	var rows bytes.Buffer
	for _, r := range readings {
		fmt.Fprintf(&rows, "%d\t%s\t%v\n", r.Device, r.Time().Format(time.RFC3339), r.Value())
	}
	_, err := c.conn.CopyFrom(context.Background(), &rows, "copy "+c.schema+".readings from stdin")
	return err
}

func (c *postgresApplicationConn) HourlySums() ([]float64, error) {
	return c.queryValues("select sum(value) from {db}.readings group by date_trunc('hour', at)")
}

func (c *postgresApplicationConn) LastReadings() ([]float64, error) {
	const format = "select (select value from {db}.readings where device = d order by at desc limit 1) from generate_series(0, %d) d"
	return c.queryValues(fmt.Sprintf(format, workload.SeriesDevices-1))
}

func (c *postgresApplicationConn) queryValues(sql string) (values []float64, err error) {
	_, err = c.run(sql, func(column []byte) {
		value, _ := strconv.ParseFloat(string(column), 64) // A failure would show as a wrong answer.
		values = append(values, value)
	})
	return values, err
}

func (c *mongoApplicationConn) readings() *mongo.Collection {
	return c.orders.Database().Collection("readings")
}

// CreateSeries creates a time series collection.
func (c *mongoApplicationConn) CreateSeries() error {
	series := options.TimeSeries().SetTimeField("at").SetMetaField("device").SetGranularity("minutes")
	return c.orders.Database().CreateCollection(context.Background(), "readings", options.CreateCollection().SetTimeSeriesOptions(series))
}

func (c *mongoApplicationConn) Append(readings []workload.Reading) error {
	docs := make([]bson.D, len(readings))
	for i, r := range readings {
		docs[i] = bson.D{{Key: "device", Value: r.Device}, {Key: "at", Value: r.Time()}, {Key: "value", Value: r.Value()}}
	}
	_, err := c.readings().InsertMany(context.Background(), docs, options.InsertMany().SetOrdered(false))
	return err
}

func (c *mongoApplicationConn) HourlySums() ([]float64, error) {
	return c.aggregateValues(`[{"$group": {"_id": {"$dateTrunc": {"date": "$at", "unit": "hour"}}, "v": {"$sum": "$value"}}}]`)
}

func (c *mongoApplicationConn) LastReadings() ([]float64, error) {
	return c.aggregateValues(`[{"$sort": {"device": -1, "at": -1}}, {"$group": {"_id": "$device", "v": {"$first": "$value"}}}]`)
}

func (c *mongoApplicationConn) aggregateValues(text string) (values []float64, err error) {
	var pipeline []bson.D
	if err := bson.UnmarshalExtJSON([]byte(text), false, &pipeline); err != nil {
		return nil, err
	}
	var rows []struct{ V float64 }
	cursor, err := c.readings().Aggregate(context.Background(), pipeline)
	if err == nil {
		err = cursor.All(context.Background(), &rows)
	}
	for _, row := range rows {
		values = append(values, row.V)
	}
	return values, err
}
