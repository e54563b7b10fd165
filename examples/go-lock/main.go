// Adds a line to an order under the order's lock, through the lease API's function URL.
// The table of orders has the partition key "id".
//
//	LEASE_API=https://<id>.lambda-url.eu-west-1.on.aws AWS_REGION=eu-west-1 ORDERS_TABLE=orders go run . order-17 tea
package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	mathrand "math/rand/v2"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/feature/dynamodb/attributevalue"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

const (
	maxWait        = time.Minute
	requestTimeout = 3 * time.Second
	poll           = 250 * time.Millisecond
	stepDown       = time.Second // the work is cancelled this long before the lease ends
)

func main() {
	api, table := strings.TrimRight(os.Getenv("LEASE_API"), "/"), os.Getenv("ORDERS_TABLE")
	if len(os.Args) != 3 || api == "" || table == "" {
		log.Fatal("usage: LEASE_API=URL ORDERS_TABLE=NAME go-lock ORDER LINE")
	}
	order, line := os.Args[1], os.Args[2]
	cfg, err := config.LoadDefaultConfig(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	db := dynamodb.NewFromConfig(cfg)
	l := lock{cfg: cfg, url: api + "/locks/orders/", key: order, id: fmt.Sprint("go-", os.Getpid())}
	err = l.run(func(ctx context.Context, fence types.TransactWriteItem) error {
		item := map[string]types.AttributeValue{"id": &types.AttributeValueMemberS{Value: order}}
		read, err := db.GetItem(ctx, &dynamodb.GetItemInput{TableName: &table, Key: item, ConsistentRead: aws.Bool(true)})
		if err != nil {
			return err
		}
		if len(read.Item) > 0 {
			item = read.Item
		}
		var lines []types.AttributeValue
		if list, ok := read.Item["lines"].(*types.AttributeValueMemberL); ok {
			lines = list.Value
		}
		item["lines"] = &types.AttributeValueMemberL{Value: append(lines, &types.AttributeValueMemberS{Value: line})}
		writes := []types.TransactWriteItem{fence, {Put: &types.Put{TableName: &table, Item: item}}}
		return transact(ctx, db, writes)
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("added", line)
}

// transact repeats a transaction that only conflicts have cancelled, which the SDK does not do.
func transact(ctx context.Context, db *dynamodb.Client, writes []types.TransactWriteItem) error {
	for pause := 10 * time.Millisecond; ; pause *= 2 {
		_, err := db.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{TransactItems: writes})
		if !isConflict(err) || pause > time.Second {
			return err
		}
		time.Sleep(mathrand.N(pause))
	}
}

func isConflict(err error) bool {
	var cancelled *types.TransactionCanceledException
	if !errors.As(err, &cancelled) {
		return false
	}
	codes := map[string]bool{}
	for _, reason := range cancelled.CancellationReasons {
		codes[aws.ToString(reason.Code)] = true
	}
	delete(codes, "None")
	return len(codes) == 1 && codes["TransactionConflict"]
}

// A lock is one wait for a key, and the hold that follows.
type lock struct {
	cfg                   aws.Config
	url, key, id, attempt string
	term, beat            int64
	renewAt, stopAt       time.Time
}

// run calls work under the lock, and cancels its context if the lock is lost.
func (l *lock) run(work func(context.Context, types.TransactWriteItem) error) error {
	won, err := l.acquire()
	if l.term != 0 {
		defer l.release() // also if the first heartbeat has failed
	}
	if err != nil {
		return err
	}
	fence, err := won.fenceItem()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	done := make(chan error)
	go func() { done <- work(ctx, fence) }()
	for {
		select {
		case err := <-done:
			if err != nil {
				return errors.Join(context.Cause(ctx), err)
			}
			return nil
		case <-time.After(poll):
		}
		if until(l.stopAt) <= 0 {
			cancel(errors.New("the lock has expired"))
		} else if until(l.renewAt) <= 0 {
			r, err := l.heartbeat(min(requestTimeout, until(l.stopAt)))
			if r.Yields || r.Code == "LeadershipLost" {
				cancel(errors.Join(errors.New("the lock was taken away"), err))
			}
		}
	}
}

// acquire waits between short requests, because a long poll occupies an invocation that the holder may need.
func (l *lock) acquire() (reply, error) {
	l.attempt = rand.Text()
	began, headers := time.Now(), http.Header{}
	var version string
	var seenAt time.Time
	for {
		headers.Set("Tenure-Waited-Ms", fmt.Sprint(time.Since(began).Milliseconds()))
		isLast := time.Since(began) >= maxWait
		if isLast {
			headers.Del("Tenure-Waited-Ms") // gives up the turn
		}
		body := map[string]any{}
		if version != "" {
			body["seen"] = map[string]any{"version": version, "unchangedMs": time.Since(seenAt).Milliseconds()}
		}
		r, err := l.post("acquire", body, headers, requestTimeout)
		if err == nil {
			won := r
			l.term, l.beat = won.Term, max(l.beat, won.Beat)
			// Only a heartbeat grants a lease. If it fails, the same attempt wins the same term again.
			if r, err = l.heartbeat(requestTimeout); r.Yields {
				return r, errors.New("the lock was taken away")
			} else if err == nil && until(l.stopAt) > 0 {
				return won, nil
			}
		}
		delay := poll
		switch {
		case isLast:
			return r, errors.Join(fmt.Errorf("the lock was not acquired within %v", maxWait), err)
		case r.Code == "Held":
			if version == "" {
				headers.Set("Tenure-First-Term", fmt.Sprint(r.Office.Term))
			}
			if version != r.Office.Version {
				version, seenAt = r.Office.Version, time.Now()
			}
			delay = min(poll, time.Duration(r.RetryAfterMs)*time.Millisecond)
		case r.Code == "AttemptUsed" || r.Code == "LeadershipLost":
			l.attempt, l.term, l.beat = rand.Text(), 0, 0
		case r.isPermanent():
			return r, err
		case err != nil:
			log.Print(err)
		}
		time.Sleep(delay)
	}
}

func (l *lock) heartbeat(timeout time.Duration) (reply, error) {
	sentAt := time.Now() // the lease counts from before the request
	r, err := l.postBeat("heartbeat", timeout)
	if err == nil {
		l.renewAt = sentAt.Add(time.Duration(r.RenewMs) * time.Millisecond)
		l.stopAt = sentAt.Add(time.Duration(r.HoldMs)*time.Millisecond - stepDown)
	}
	return r, err
}

// release tries for a few seconds. If that fails, the lease expires.
func (l *lock) release() {
	for began := time.Now(); time.Since(began) < requestTimeout; time.Sleep(poll) {
		r, err := l.postBeat("resign", requestTimeout)
		if err == nil || r.isPermanent() {
			return
		}
		log.Print(err)
	}
}

// until uses the clock that has advanced more, because the monotonic one stops during suspend.
func until(t time.Time) time.Duration {
	return min(time.Until(t), time.Until(t.Round(0)))
}

func (l *lock) postBeat(route string, timeout time.Duration) (reply, error) {
	l.beat++
	return l.post(route, map[string]any{"term": l.term, "beat": l.beat}, http.Header{}, timeout)
}

// post sends one signed request.
func (l *lock) post(route string, body map[string]any, headers http.Header, timeout time.Duration) (r reply, _ error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	body["key"], body["id"], body["attempt"] = l.key, l.id, l.attempt
	data, _ := json.Marshal(body) // strings and integers cannot fail
	request, err := http.NewRequestWithContext(ctx, "POST", l.url+route, bytes.NewReader(data))
	if err != nil {
		return r, err
	}
	request.Header = headers.Clone()
	request.Header.Set("Content-Type", "application/json")
	credentials, err := l.cfg.Credentials.Retrieve(ctx)
	if err != nil {
		return r, err
	}
	hash := fmt.Sprintf("%x", sha256.Sum256(data))
	if err := v4.NewSigner().SignHTTP(ctx, credentials, request, hash, "lambda", l.cfg.Region, time.Now()); err != nil {
		return r, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return r, err
	}
	defer response.Body.Close()
	err = json.NewDecoder(response.Body).Decode(&r)
	if r.status = response.StatusCode; r.status != http.StatusOK {
		err = fmt.Errorf("%s got status %d: %s", route, r.status, r.Detail+r.Message)
	}
	return r, err
}

// A reply has the fields that this program reads in any response.
type reply struct {
	status                int
	Code, Detail, Message string
	Term, Beat, RenewMs   int64
	HoldMs, RetryAfterMs  float64
	Yields                bool
	Office                struct {
		Term    int64
		Version string
	}
	Fence struct {
		ConditionCheck struct {
			types.ConditionCheck
			Key, ExpressionAttributeValues json.RawMessage
		}
	}
}

func (r reply) isPermanent() bool {
	return r.status/100 == 4 && r.status != 408 && r.status != 429 && r.Code != "BeatTaken"
}

// fenceItem converts the fence. The SDK's attribute values are interfaces, which encoding/json cannot fill.
func (r reply) fenceItem() (types.TransactWriteItem, error) {
	raw := r.Fence.ConditionCheck
	key, keyErr := attributevalue.UnmarshalMapJSON(raw.Key)
	values, valuesErr := attributevalue.UnmarshalMapJSON(raw.ExpressionAttributeValues)
	check := raw.ConditionCheck
	check.Key, check.ExpressionAttributeValues = key, values
	return types.TransactWriteItem{ConditionCheck: &check}, errors.Join(keyErr, valuesErr)
}
