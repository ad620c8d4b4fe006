// Package mysql is the ETL destination for MySQL and MariaDB.
//
// Start at New (mysql.go). Package sql has the code that all relational databases share.
package mysql
