// Package parquet is the ETL destination that writes Parquet files. It supports the same kinds of
// storage as backups: a local directory, S3, Azure and SFTP.
//
// Start at New (destination.go). table.go groups the rows of a batch by table and partition,
// column.go infers the type of each column, and file.go writes a file. A table is a folder, and a
// partition is a subfolder such as year=2026, as in Hive.
//
// Files are only ever added. The name of a file is derived from its content, so repeating an
// identical batch adds nothing. A batch that is read again may differ, however, so rows can occur
// twice. docs/integrate/parquet.md explains how readers find the newest row of a document.
//
// Load uploads up to uploadsMax files concurrently, and waits for those goroutines before it
// returns.
package parquet
