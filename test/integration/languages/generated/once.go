// Runs work once through the generated client, by the five rules of the HTTP reference, and prints how the call ended.
// Arguments: URL, name, key, input, lease in ms. The work returns a line of standard input, and fails if that is empty.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	api "github.com/GIT_USER_ID/GIT_REPO_ID"
)

type call struct {
	routes *api.LeaseAPIService
	name   string
	start  api.OnceStartRequest
}

func milliseconds(ms float64) time.Duration {
	return time.Duration(ms * float64(time.Millisecond))
}

func pause(ctx context.Context, length time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(length):
		return nil
	}
}

func problemOf(err error) (api.Problem, bool) {
	refusal, ok := errors.AsType[*api.GenericOpenAPIError](err)
	if !ok {
		return api.Problem{}, false
	}
	problem, ok := refusal.Model().(api.Problem)
	return problem, ok
}

// Rule 1: a request is repeated after no response, a 429 or a 5xx.
func repeat[T any](ctx context.Context, send func() (T, *http.Response, error)) (T, error) {
	for {
		value, response, err := send()
		if response != nil && response.StatusCode != 429 && response.StatusCode < 500 {
			return value, err
		}
		if err := pause(ctx, 50*time.Millisecond); err != nil {
			return value, err
		}
	}
}

// wait returns the state `done`, or `started` with a lease that has not run out.
func (c *call) wait(ctx context.Context) (*api.OnceAnswer, error) {
	var sentAt, seenAt time.Time
	for {
		answer, err := repeat(ctx, func() (*api.OnceAnswer, *http.Response, error) {
			sentAt = time.Now()
			if c.start.Seen != nil {
				c.start.Seen.UnchangedMs = sentAt.Sub(seenAt).Milliseconds()
			}
			return c.routes.OnceStart(ctx, c.name).OnceStartRequest(c.start).Execute()
		})
		problem, _ := problemOf(err)
		switch {
		case problem.Code == "Held": // rule 2
			if c.start.Seen.GetVersion() != problem.GetVersion() {
				c.start.Seen, seenAt = &api.OnceStartRequestSeen{Version: problem.GetVersion()}, time.Now()
			}
			if err := pause(ctx, milliseconds(problem.GetRetryAfterMs())); err != nil {
				return nil, err
			}
		case err != nil:
			return nil, err
		case answer.State == "ready": // rule 1
			c.start.Attempt = answer.Attempt
		case answer.State == "done" || time.Since(sentAt) < milliseconds(answer.Grant.HoldMs): // rule 3
			return answer, nil
		}
	}
}

// Rule 3.
func (c *call) renew(ctx context.Context, grant *api.OnceGrant) {
	request := api.NewOnceHeartbeatRequest(c.start.Key, c.start.Id, *c.start.Attempt, grant.Term, int32(grant.LeaseMs))
	for pause(ctx, milliseconds(float64(grant.RenewMs))) == nil {
		if _, err := repeat(ctx, c.routes.OnceHeartbeat(ctx, c.name).OnceHeartbeatRequest(*request).Execute); err != nil {
			return
		}
	}
}

func (c *call) fail(ctx context.Context, hadNoEffect bool) error {
	request := api.NewOnceFailRequest(c.start.Key, c.start.Id, *c.start.Attempt, hadNoEffect)
	_, err := repeat(ctx, c.routes.OnceFail(ctx, c.name).OnceFailRequest(*request).Execute)
	return err
}

// run returns the result as JSON. The context cancels only the wait.
func (c *call) run(ctx context.Context, work func() (string, error)) (string, error) {
	answer, err := c.wait(ctx)
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	if err != nil && c.start.Attempt != nil { // rule 5
		return "", errors.Join(err, c.fail(ctx, true))
	}
	if err != nil || answer.State == "done" {
		return answer.GetResultJson(), err
	}
	go c.renew(ctx, answer.Grant)
	result, err := work()
	if err != nil { // rule 4
		return "", errors.Join(err, c.fail(ctx, false))
	}
	request := api.NewOnceFinishRequest(c.start.Key, c.start.Id, *c.start.Attempt, answer.Grant.Term)
	request.SetResultJson(result)
	answer, err = repeat(ctx, c.routes.OnceFinish(ctx, c.name).OnceFinishRequest(*request).Execute)
	return answer.GetResultJson(), err
}

func work() (string, error) {
	fmt.Println("working")
	line, _ := bufio.NewReader(os.Stdin).ReadString('\n')
	if line = strings.TrimSpace(line); line == "" {
		return "", errors.New("the work has failed")
	}
	return line, nil
}

func main() {
	url, name, key, input := os.Args[1], os.Args[2], os.Args[3], os.Args[4]
	leaseMs, err := strconv.Atoi(os.Args[5])
	if err != nil {
		panic(err)
	}
	config := api.NewConfiguration()
	config.Servers = api.ServerConfigurations{{URL: url}}
	start := api.OnceStartRequest{Key: key, Id: "go", InputJson: &input, LeaseMs: api.PtrInt32(int32(leaseMs))}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()

	result, err := (&call{api.NewAPIClient(config).LeaseAPI, name, start}).run(ctx, work)
	if problem, ok := problemOf(err); ok {
		fmt.Println("refused", problem.Code, problem.GetTerm())
	} else if err != nil {
		fmt.Println("failed:", err)
	} else {
		fmt.Println("result", result)
	}
}
