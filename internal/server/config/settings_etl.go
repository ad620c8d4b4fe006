package config

import (
	"math"
	"strconv"
	"time"
)

// ETL holds the settings for ETL tasks. See etlSettings for their meanings.
type ETL struct {
	DocumentsMax, FileDocumentsMax int // documents per batch, and per batch of Parquet files; at least 1
	BatchBytesMax                  int
	TransformTimeMax, BackoffMax   time.Duration
	FailedThreshold                float64 // share of failed documents above which a task pauses; in (0, 1]
	LoadTimeoutSeconds             int     // timeout of requests to other databases
	CommandTimeoutSeconds          int     // timeout of SQL statements; 0 leaves it to the driver
}

func etlSettings() []Setting {
	const day = 24 * 60 * 60
	return []Setting{
		{
			Key: "Etl.MaxNumberOfExtractedDocuments", IfMisconfigured: Local, Type: Int, Default: "8192", Min: 1, Max: 1 << 20, lenient: true,
			Doc:   "Maximum number of documents in a batch of an [ETL task](etl.md#batches).",
			store: func(c *Config, v value) { c.ETL.DocumentsMax = int(v.number) },
		},
		{
			Key: "Etl.OLAP.MaxNumberOfExtractedDocuments", IfMisconfigured: Local, Type: Int, Default: "65536", Min: 1, Max: 1 << 24, lenient: true,
			Doc:   "Maximum number of documents in a batch of Parquet files.",
			store: func(c *Config, v value) { c.ETL.FileDocumentsMax = int(v.number) },
		},
		{
			Key: "Etl.MaxBatchSizeInMb", IfMisconfigured: Local, Type: Int, Unit: Mebibytes, Default: "64", Min: 1, Max: 512, lenient: true,
			Doc:   "Maximum size of the output of the scripts for one batch. Batches are smaller while the node's memory for them is short.",
			store: func(c *Config, v value) { c.ETL.BatchBytesMax = int(v.scaled) },
		},
		{
			Key: "Etl.ExtractAndTransformTimeoutInSec", IfMisconfigured: Local, Type: Int, Unit: Seconds, Default: "30", Min: 1,
			Max: day, lenient: true,
			Doc:   "Maximum time to read and transform one batch. Then it is sent as it is.",
			store: func(c *Config, v value) { c.ETL.TransformTimeMax = time.Duration(v.scaled) },
		},
		{
			Key: "Etl.MaxFallbackTimeInSec", IfMisconfigured: Local, Type: Int, Unit: Seconds, Default: "900", Min: 1,
			Max: math.MaxInt32, lenient: true,
			Doc:   "Maximum wait before the next try while a destination fails. The wait starts at 1 second and doubles.",
			store: func(c *Config, v value) { c.ETL.BackoffMax = time.Duration(v.scaled) },
		},
		{
			Key: "Etl.ProcessHealthStatusFailedThreshold", IfMisconfigured: Local, Type: Text, Default: "0.9",
			Doc: "An ETL task [pauses](../integrate/etl.md#failed-documents) when more than this share of its last 500 " +
				"documents has failed. A value that is not above 0 and at most 1 means 0.9.",
			store: func(c *Config, v value) { c.ETL.FailedThreshold = parseFraction(v.text, 0.9) },
		},
		{
			Key: "Etl.Raven.LoadRequestTimeoutInSec", IfMisconfigured: Local, Type: Int, Unit: Seconds, Default: "300", Min: 1,
			Max: day, lenient: true,
			Doc:   "Timeout of a request to another database, for tasks without `LoadRequestTimeoutInSec`.",
			store: func(c *Config, v value) { c.ETL.LoadTimeoutSeconds = int(v.number) },
		},
		{
			Key: "Etl.SQL.CommandTimeoutInSec", IfMisconfigured: Local, Type: Int, Unit: Seconds, Default: "0", Max: day, lenient: true,
			Doc:   "Timeout of SQL statements, for tasks without `CommandTimeout`. 0 leaves it to the connection string.",
			store: func(c *Config, v value) { c.ETL.CommandTimeoutSeconds = int(v.number) },
		},
	}
}

// parseFraction parses a number in (0, 1], and returns fallback for any other text. It never fails,
// because earlier releases accepted any text.
func parseFraction(text string, fallback float64) float64 {
	if x, err := strconv.ParseFloat(text, 64); err == nil && x > 0 && x <= 1 {
		return x
	}
	return fallback
}
