// Package mysql is the ETL destination for MySQL and MariaDB.
//
// Start at New (mysql.go). Package sql has all that other relational databases do alike.
package mysql
