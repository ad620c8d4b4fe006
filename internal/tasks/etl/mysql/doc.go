// Package mysql is the ETL destination for MySQL and MariaDB.
//
// Start at New (mysql.go). Package sql contains the code common to all relational databases.
package mysql
