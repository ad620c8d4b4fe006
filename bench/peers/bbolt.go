package main

import (
	"fmt"
	"path/filepath"

	"go.etcd.io/bbolt"

	"github.com/rookerydb/rookery/bench/workload"
)

// boltEngine runs bbolt in a typical configuration: one bucket, default options, and one
// transaction per call.
type boltEngine struct{ db *bbolt.DB }

func bucketName() []byte { return []byte("bench") }

func openBbolt(dir string) (workload.Engine, error) {
	db, err := bbolt.Open(filepath.Join(dir, "bbolt"), 0o600, nil)
	if err != nil {
		return nil, err
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucket(bucketName())
		return err
	})
	return &boltEngine{db}, err
}

func (e *boltEngine) Commit(rows []workload.Row) error {
	return e.db.Update(func(tx *bbolt.Tx) error {
		b := tx.Bucket(bucketName())
		for _, row := range rows {
			if err := b.Put(row.Key, row.Value); err != nil {
				return err
			}
		}
		return nil
	})
}

func (e *boltEngine) Get(key []byte, found func(value []byte)) error {
	return e.db.View(func(tx *bbolt.Tx) error {
		value := tx.Bucket(bucketName()).Get(key)
		if value == nil {
			return fmt.Errorf("key %x is missing", key)
		}
		found(value)
		return nil
	})
}

func (e *boltEngine) Scan(each func(key, value []byte)) error {
	return e.db.View(func(tx *bbolt.Tx) error {
		c := tx.Bucket(bucketName()).Cursor()
		for key, value := c.First(); key != nil; key, value = c.Next() {
			each(key, value)
		}
		return nil
	})
}

// Settle does nothing, because a bbolt commit writes its pages to the data file.
func (e *boltEngine) Settle() error { return nil }

func (e *boltEngine) Close() error { return e.db.Close() }
