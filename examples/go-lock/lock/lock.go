// Package lock takes a fenced lock through the function URL of Tenure's lease API.
// Copy this file unchanged into a folder named lock in your module, and run "go mod tidy". It needs Go 1.27.
package lock

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	mathrand "math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/feature/dynamodb/attributevalue"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

const (
	requestTimeout  = 3 * time.Second
	poll            = 250 * time.Millisecond
	stepDown        = time.Second // the work is cancelled this long before the lease ends
	maxObservations = 10_000
)

// ErrLost is wrapped by the error of Run, and by the cause of the work's context, if the lock expires or is taken away.
var ErrLost = errors.New("lock lost")

var (
	errTakenAway = fmt.Errorf("%w: the lock was taken away", ErrLost)
	errExpired   = fmt.Errorf("%w: the lock has expired", ErrLost)
)

// A Mutex names a lock. Goroutines can share one, and it is not reentrant.
type Mutex struct {
	Config  aws.Config    // the credentials and Region that sign the requests
	URL     string        // the function URL
	Name    string        // the lock's name
	Key     string        // each key has a lock of its own
	NoKey   bool          // in place of Key: all callers of the name share one lock
	ID      string        // optional: the holder's name, which operators see
	MaxWait time.Duration // optional: limits the wait, but not the work
}

// Run waits for the lock, calls work, and releases the lock. Put the fence into each transaction of the work.
//
// If ctx ends or MaxWait passes during the wait, Run gives up its turn and returns an error that wraps the context's.
// It first finishes its requests: that takes about 6 s if the API is silent, and at most about 15 s. Even a free lock
// needs two round trips, so allow for those.
// The work's context ends with ctx, or when the lock is lost. The lock is renewed until the work has returned.
// If it was lost before then, Run returns ErrLost even if the work has succeeded. Fenced writes that succeeded stay valid.
func (m Mutex) Run(ctx context.Context, work func(ctx context.Context, fence types.TransactWriteItem) error) error {
	if !strings.HasPrefix(m.URL, "http") || m.Name == "" || m.Config.Credentials == nil {
		return fmt.Errorf("a Mutex needs a Config with credentials, a URL (got %q) and a Name (got %q)", m.URL, m.Name)
	}
	// An empty key is usually a missing id, whose work would run beside the holder of the real key.
	if m.NoKey != (m.Key == "") {
		return fmt.Errorf("a Mutex needs either a Key (got %q) or NoKey (got %t)", m.Key, m.NoKey)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	l := &lease{Mutex: m}
	detached := context.WithoutCancel(ctx)
	won, err := l.acquire(ctx)
	if l.term != 0 {
		defer l.release(detached) // also if the first heartbeat has failed
	}
	if err != nil {
		return err
	}
	fence, err := won.fenceItem()
	if err != nil {
		return err
	}
	working, cancelWork := context.WithCancelCause(ctx)
	defer cancelWork(nil)
	returned := make(chan struct{})
	go l.renew(detached, returned, cancelWork)
	stopRenewing := sync.OnceFunc(func() { returned <- struct{}{} }) // waits for a heartbeat in flight
	defer stopRenewing()
	if err := work(working, fence); err != nil {
		return errors.Join(context.Cause(working), err)
	}
	returnedAt := time.Now()
	stopRenewing()
	if l.loss == nil && until(l.stopAt)+time.Since(returnedAt) <= 0 {
		return errExpired
	}
	return l.loss
}

// Transact repeats a transaction that only conflicts have cancelled, which the SDK does not do.
// Make one call at a time with a fence, because its transactions conflict with each other.
func Transact(ctx context.Context, db *dynamodb.Client, writes []types.TransactWriteItem) error {
	// With one token for all tries, a request that arrives late is not applied twice.
	input := &dynamodb.TransactWriteItemsInput{TransactItems: writes, ClientRequestToken: new(rand.Text())}
	for pause := 10 * time.Millisecond; ; pause *= 2 {
		_, err := db.TransactWriteItems(ctx, input)
		if !isConflict(err) || pause > time.Second {
			return err
		}
		sleep(ctx, mathrand.N(pause))
	}
}

func isConflict(err error) bool {
	cancelled, ok := errors.AsType[*types.TransactionCanceledException](err)
	if !ok {
		return false
	}
	codes := map[string]bool{}
	for _, reason := range cancelled.CancellationReasons {
		codes[aws.ToString(reason.Code)] = true
	}
	delete(codes, "None")
	return len(codes) == 1 && codes["TransactionConflict"]
}

// A lease is one wait for a lock, and the hold that follows.
type lease struct {
	Mutex
	attempt         string
	term, beat      int64
	renewAt, stopAt time.Time
	loss            error // set once a rival may have had the lock
}

// renew sends heartbeats until the work has returned.
func (l *lease) renew(ctx context.Context, returned <-chan struct{}, cancelWork context.CancelCauseFunc) {
	for {
		select {
		case <-returned:
			return
		case <-time.After(poll):
		}
		if until(l.stopAt) <= 0 {
			l.loss = cmp.Or(l.loss, errExpired)
		} else if until(l.renewAt) <= 0 {
			r, err := l.heartbeat(ctx, min(requestTimeout, until(l.stopAt)))
			if r.Code == "LeadershipLost" {
				l.loss = cmp.Or(l.loss, errors.Join(errTakenAway, err))
			} else if r.Yields {
				cancelWork(errTakenAway) // only a request: the lock is held until the work has returned
			}
		}
		if l.loss != nil {
			cancelWork(l.loss)
		}
	}
}

// acquire waits between short requests, because a long poll occupies an invocation that the holder may need.
func (l *lease) acquire(ctx context.Context) (reply, error) {
	if l.MaxWait > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, l.MaxWait)
		defer cancel()
	}
	l.attempt = rand.Text()
	began, headers := time.Now(), http.Header{}
	seen := l.lastSeen()
	// A cancelled request could still win the lock, which nobody would then release.
	detached := context.WithoutCancel(ctx)
	for ctx.Err() == nil {
		headers.Set("Tenure-Waited-Ms", fmt.Sprint(time.Since(began).Milliseconds()))
		body := map[string]any{}
		if seen.version != "" {
			body["seen"] = map[string]any{"version": seen.version, "unchangedMs": time.Since(seen.at).Milliseconds()}
		}
		r, err := l.post(detached, "acquire", body, headers, requestTimeout)
		if err == nil {
			won := r
			l.term, l.beat = won.Term, max(l.beat, won.Beat)
			// Only a heartbeat grants a lease. If it fails, the same attempt wins the same term again.
			if r, err = l.heartbeat(detached, requestTimeout); r.Yields {
				return r, errTakenAway
			} else if err == nil && until(l.stopAt) > 0 && ctx.Err() == nil {
				return won, nil
			}
		}
		delay := poll
		switch {
		case r.Code == "Held":
			if headers.Get("Tenure-First-Term") == "" {
				headers.Set("Tenure-First-Term", fmt.Sprint(r.Office.Term))
			}
			if seen.version != r.Office.Version {
				seen = observation{r.Office.Version, time.Now()}
				l.remember(seen)
			}
			delay = min(poll, time.Duration(r.RetryAfterMs)*time.Millisecond)
		case r.Code == "AttemptUsed" || r.Code == "LeadershipLost":
			l.attempt, l.term, l.beat = rand.Text(), 0, 0
		case r.isPermanent():
			return r, err
		case err != nil:
			log.Print(err)
		}
		sleep(ctx, delay)
	}
	// A request without this header gives up the turn. It also finds a term whose reply was lost.
	headers.Del("Tenure-Waited-Ms")
	r, err := l.post(detached, "acquire", map[string]any{}, headers, requestTimeout)
	if err == nil {
		l.term, l.beat = r.Term, max(l.beat, r.Beat)
	}
	return r, errors.Join(fmt.Errorf("the lock was not acquired: %w", ctx.Err()), err)
}

// An observation says since when a lock's record has had a version. A holder whose version stays for a lease is dead.
type observation struct {
	version string
	at      time.Time
}

// Observations outlast a call, so that waits shorter than a lease add up, and take over from a dead holder.
var (
	observations   = map[[3]string]observation{}
	observationsMu sync.Mutex
)

func (m Mutex) lastSeen() observation {
	observationsMu.Lock()
	defer observationsMu.Unlock()
	return observations[[3]string{m.URL, m.Name, m.Key}]
}

func (m Mutex) remember(seen observation) {
	observationsMu.Lock()
	defer observationsMu.Unlock()
	if len(observations) >= maxObservations {
		clear(observations)
	}
	observations[[3]string{m.URL, m.Name, m.Key}] = seen
}

func (l *lease) heartbeat(ctx context.Context, timeout time.Duration) (reply, error) {
	sentAt := time.Now() // the lease counts from before the request
	r, err := l.postBeat(ctx, "heartbeat", timeout)
	if err == nil {
		l.renewAt = sentAt.Add(time.Duration(r.RenewMs) * time.Millisecond)
		l.stopAt = sentAt.Add(time.Duration(r.HoldMs)*time.Millisecond - stepDown)
	}
	return r, err
}

// release tries for a few seconds. If that fails, the lease expires.
func (l *lease) release(ctx context.Context) {
	for began := time.Now(); time.Since(began) < requestTimeout; time.Sleep(poll) {
		r, err := l.postBeat(ctx, "resign", requestTimeout)
		if err == nil || r.isPermanent() {
			return
		}
		log.Print(err)
	}
}

func sleep(ctx context.Context, delay time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(delay):
	}
}

// until uses the clock that has advanced more, because the monotonic one stops during suspend.
func until(t time.Time) time.Duration {
	return min(time.Until(t), time.Until(t.Round(0)))
}

func (l *lease) postBeat(ctx context.Context, route string, timeout time.Duration) (reply, error) {
	l.beat++
	return l.post(ctx, route, map[string]any{"term": l.term, "beat": l.beat}, http.Header{}, timeout)
}

// post sends one signed request.
func (l *lease) post(
	ctx context.Context, route string, body map[string]any, headers http.Header, timeout time.Duration,
) (r reply, _ error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	body["id"], body["attempt"] = cmp.Or(l.ID, fmt.Sprint("go-", os.Getpid())), l.attempt
	if l.Key != "" {
		body["key"] = l.Key
	}
	target := strings.TrimRight(l.URL, "/") + "/locks/" + url.PathEscape(l.Name) + "/" + route
	data, _ := json.Marshal(body) // strings and integers cannot fail
	request, err := http.NewRequestWithContext(ctx, "POST", target, bytes.NewReader(data))
	if err != nil {
		return r, err
	}
	request.Header = headers.Clone()
	request.Header.Set("Content-Type", "application/json")
	credentials, err := l.Config.Credentials.Retrieve(ctx)
	if err != nil {
		return r, err
	}
	hash := fmt.Sprintf("%x", sha256.Sum256(data))
	if err := v4.NewSigner().SignHTTP(ctx, credentials, request, hash, "lambda", l.Config.Region, time.Now()); err != nil {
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

// A reply has the fields that this package reads in any response.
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
