// Package parquet is the ETL destination that writes Parquet files. It supports the same targets as
// backups: a local directory, S3, Azure and SFTP.
//
// Start at New (destination.go). table.go groups the rows of a batch by table and partition,
// column.go infers the type of each column, and file.go writes a file.
//
// Files are only ever added. Each file is named after its content, so repeating an identical batch
// adds nothing. docs/etl-parquet.md explains how readers find the newest row of a document.
//
// Load uploads up to uploadsMax files concurrently, and waits for those goroutines before it
// returns.
package parquet
