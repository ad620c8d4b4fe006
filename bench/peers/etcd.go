package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	etcd "go.etcd.io/etcd/client/v3"

	"github.com/rookerydb/rookery/bench/workload"
)

// etcdCluster is a three-member etcd cluster with default settings. All clients share one gRPC
// connection to the leader.
type etcdCluster struct {
	members
	client *etcd.Client
	orders workload.OrderGenerator
}

func openEtcd(dir string, orders workload.OrderGenerator) (workload.Cluster, error) {
	c := &etcdCluster{orders: orders}
	if err := c.open(dir); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// open starts the three members, waits until they have elected a leader, and points the client at
// the leader alone. Each member needs two addresses: member i serves clients on addrs[i], and the
// other members on addrs[3+i].
func (c *etcdCluster) open(dir string) error {
	addrs, err := freeAddresses(6)
	if err != nil {
		return err
	}
	for i := range 3 {
		clientURL, peerURL := "http://"+addrs[i], "http://"+addrs[3+i]
		if err := c.start(fmt.Sprint(dir, "/", i), "etcd", "--name", fmt.Sprint("m", i),
			"--listen-client-urls", clientURL, "--advertise-client-urls", clientURL, "--listen-peer-urls", peerURL,
			"--initial-advertise-peer-urls", peerURL,
			"--initial-cluster", fmt.Sprintf("m0=http://%s,m1=http://%s,m2=http://%s", addrs[3], addrs[4], addrs[5]),
		); err != nil {
			return err
		}
	}
	if c.client, err = etcd.New(etcd.Config{Endpoints: addrs[:3]}); err != nil {
		return err
	}
	return workload.WaitUntil("etcd has a leader", func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		for _, address := range addrs[:3] {
			if s, err := c.client.Status(ctx, address); err == nil && s.Leader == s.Header.MemberId {
				c.client.SetEndpoints(address)
				return true
			}
		}
		return false
	})
}

// Writer returns a function that creates one key in a transaction, on the condition that the key
// does not exist. For the strict workloads, the function puts or gets an order instead.
func (c *etcdCluster) Writer(workloadName string) (func(uint64) error, error) {
	switch workloadName {
	case workload.Raft32, workload.Raft256:
	case workload.StrictPut32, workload.StrictPut256:
		return func(number uint64) error {
			_, err := c.client.Put(context.Background(), orderKey(number), string(c.orders(nil, number)))
			return err
		}, nil
	case workload.StrictGet:
		return func(number uint64) error {
			_, err := c.client.Get(context.Background(), orderKey(number))
			return err
		}, nil
	default:
		return nil, nil
	}
	return func(number uint64) error {
		key := "keys/" + strconv.FormatUint(number, 10)
		resp, err := c.client.Txn(context.Background()).If(etcd.Compare(etcd.CreateRevision(key), "=", 0)).Then(etcd.OpPut(key, workload.RaftValue)).Commit()
		if err == nil && !resp.Succeeded {
			err = errors.New("the key to create already exists")
		}
		return err
	}, nil
}

// Settle does nothing. The leader sends each entry to all followers at once, so no follower has a
// backlog to wait for.
func (c *etcdCluster) Settle() error { return nil }

func (c *etcdCluster) Close() error {
	defer c.kill()
	if c.client == nil {
		return nil
	}
	return c.client.Close()
}
