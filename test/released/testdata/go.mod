// This file keeps the data of earlier releases out of the archive of the main module, which every
// user of the Go client downloads.
module github.com/rookerydb/rookery/test/released/testdata

go 1.27.0
