apiVersion: v2
name: rookery
description: A secured cluster of Rookery, a distributed JSON document database
type: application
version: 0.1.0
kubeVersion: ">=1.25.0-0"
home: https://github.com/rookerydb/rookery
