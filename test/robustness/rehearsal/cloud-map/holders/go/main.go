// Holds a lock or an ephemeral node and keeps writing. It exits when the client reports the loss.
//
//	holder zookeeper|etcd|consul ADDRESS KEY
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/hashicorp/consul/api"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

var ttl = must(time.ParseDuration(os.Getenv("LOCK_SECONDS") + "s"))

func main() {
	hold := map[string]func(address, key string) (write func() error){
		"zookeeper": holdZooKeeper,
		"etcd":      holdEtcd,
		"consul":    holdConsul,
	}
	for write := hold[os.Args[1]](os.Args[2], os.Args[3]); ; time.Sleep(500 * time.Millisecond) {
		if err := write(); err != nil {
			fmt.Println(err)
		} else {
			fmt.Println("ok")
		}
	}
}

func holdZooKeeper(address, key string) func() error {
	client, _, err := zk.Connect(strings.Split(address, ","), ttl, zk.WithEventCallback(func(event zk.Event) {
		if event.State == zk.StateExpired {
			log.Fatal("lost")
		}
	}))
	path := must(must(client, err).Create("/"+key, nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)))
	return func() error {
		_, err := client.Set(path, nil, -1)
		return err
	}
}

func holdEtcd(address, key string) func() error {
	client := must(clientv3.NewFromURL(address))
	session := must(concurrency.NewSession(client, concurrency.WithTTL(int(ttl.Seconds()))))
	go exitOn(session.Done())
	return func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		defer cancel()
		_, err := client.Put(ctx, key, "held", clientv3.WithLease(session.Lease()))
		return err
	}
}

func holdConsul(address, key string) func() error {
	config := api.DefaultConfig()
	config.Address = address
	client := must(api.NewClient(config))
	lock := must(client.LockOpts(&api.LockOptions{Key: key, SessionTTL: ttl.String()}))
	go exitOn(must(lock.Lock(nil)))
	return func() error {
		if _, err := client.KV().Put(&api.KVPair{Key: key + "-data"}, nil); err != nil {
			return err
		}
		// The client learns of a loss from a blocking query, which may be waiting for a dead server.
		pair, _, err := client.KV().Get(key, nil)
		if err == nil && (pair == nil || pair.Session == "") {
			log.Fatal("lost its session")
		}
		return err
	}
}

func exitOn(lost <-chan struct{}) {
	<-lost
	log.Fatal("lost")
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
