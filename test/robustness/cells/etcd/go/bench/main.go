// The client of `npm run bench -- --only etcd`.
//
//	bench ENDPOINT...
//
// It reads one command per line, a name and integers, and answers each with one line of JSON. Leases that a
// command grants stay until the input ends. A request that fails ends the program.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	keys       = 1000
	valueBytes = 256
	// The outstanding requests of a command that only prepares a measurement.
	preparing = 200
)

var (
	ctx = context.Background()
	// One for each endpoint.
	clients []*clientv3.Client
	// The keep-alive channels that the client has closed, because it considers their leases expired.
	givenUp atomic.Int64
	kept    []clientv3.LeaseID
)

var commands = map[string]func(args []int) any{
	"put": func(a []int) any {
		value := random(valueBytes)
		return perSecond(a[0], a[1], func(n int) { must(client(n).Put(ctx, key(n), value)) })
	},
	"put-distinct": func(a []int) any {
		return perSecond(a[0], a[1], func(n int) { must(client(n).Put(ctx, key(n), random(valueBytes))) })
	},
	"range": func(a []int) any {
		return perSecond(a[0], a[1], func(n int) { expectKeys(1, must(client(n).Get(ctx, key(n)))) })
	},
	"list": func(a []int) any {
		return perSecond(a[0], a[1], func(n int) {
			expectKeys(500, must(client(n).Get(ctx, key(0), clientv3.WithRange(key(500)))))
		})
	},
	"keep": func(a []int) any { return keep(a[0], int64(a[1])) },
	"lost": func([]int) any { return lost() },
}

func main() {
	for _, endpoint := range os.Args[1:] {
		config := clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop()}
		clients = append(clients, must(clientv3.New(config)))
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		var args []int
		for _, word := range words[1:] {
			args = append(args, must(strconv.Atoi(word)))
		}
		limit := time.AfterFunc(3*time.Minute, func() { log.Fatalf("%v is stuck", words) })
		fmt.Printf("%s\n", must(json.Marshal(commands[words[0]](args))))
		limit.Stop()
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func expectKeys(count int, response *clientv3.GetResponse) {
	if len(response.Kvs) != count {
		log.Fatalf("expected %d keys, got %d", count, len(response.Kvs))
	}
}

func client(n int) *clientv3.Client { return clients[n%len(clients)] }

func key(n int) string { return fmt.Sprintf("/bench/%04d", n%keys) }

// random returns bytes that cannot be compressed.
func random(length int) string {
	value := make([]byte, length)
	rand.Read(value)
	return string(value)
}

// perSecond makes count requests, of which this many are outstanding, and returns their rate.
func perSecond(outstanding, count int, request func(n int)) float64 {
	var next atomic.Int64
	var running sync.WaitGroup
	began := time.Now()
	for range outstanding {
		running.Go(func() {
			for n := int(next.Add(1)); n <= count; n = int(next.Add(1)) {
				request(n - 1)
			}
		})
	}
	running.Wait()
	return float64(count) / time.Since(began).Seconds()
}

// keep grants leases, and leaves their renewal to the client.
func keep(count int, ttl int64) float64 {
	kept = make([]clientv3.LeaseID, count)
	return perSecond(preparing, count, func(n int) {
		kept[n] = must(client(n).Grant(ctx, ttl)).ID
		answers := must(client(n).KeepAlive(ctx, kept[n]))
		go func() {
			for range answers {
			}
			givenUp.Add(1)
		}()
	})
}

// lost counts the kept leases that the server has ended, or those that the client has given up if they are more.
func lost() int64 {
	alive := map[clientv3.LeaseID]bool{}
	for _, lease := range must(client(0).Leases(ctx)).Leases {
		alive[lease.ID] = true
	}
	var ended int64
	for _, id := range kept {
		if !alive[id] {
			ended++
		}
	}
	return max(ended, givenUp.Load())
}
