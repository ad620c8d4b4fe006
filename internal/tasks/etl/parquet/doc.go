// Package parquet is the ETL destination that writes Parquet files to the targets that backups have: a folder, S3, Azure or SFTP.
//
// Start at New (destination.go). table.go sorts the rows of a batch into tables and partitions, column.go finds the type of each column, and file.go writes a file.
//
// Files are only added. Each is named after its content, so a batch that is repeated as it was adds nothing. docs/etl-parquet.md tells readers how to find a document's newest row.
package parquet
