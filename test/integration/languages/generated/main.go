// Uses a lock and a cluster through the generated client, and prints what it decoded. Arguments: URL, name, token.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"

	api "github.com/GIT_USER_ID/GIT_REPO_ID"
)

const attempt = "attempt-of-the-holder"

func must[T any](value T, _ *http.Response, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	url, name, token := os.Args[1], os.Args[2], os.Args[3]
	config := api.NewConfiguration()
	config.Servers = api.ServerConfigurations{{URL: url}}
	config.AddDefaultHeader("Authorization", "Bearer "+token)
	client := api.NewAPIClient(config)
	locks := client.LeaseAPI
	ctx := context.Background()
	key := api.PtrString("order-17")

	acquire := api.LockAcquireRequest{Key: key, Id: "holder", Attempt: attempt, LeaseMs: api.PtrInt32(60000)}
	grant := must(locks.LockAcquire(ctx, name).LockAcquireRequest(acquire).Execute())
	heartbeat := api.LockHeartbeatRequest{Key: key, Id: "holder", Attempt: attempt, Term: grant.Term, Beat: 1}
	renewed := must(locks.LockHeartbeat(ctx, name).LockHeartbeatRequest(heartbeat).Execute())

	rival := api.LockAcquireRequest{Key: key, Id: "rival", Attempt: "attempt-of-the-rival"}
	_, response, err := locks.LockAcquire(ctx, name).LockAcquireRequest(rival).TenureFirstTerm(grant.Term).Execute()
	var refusal *api.GenericOpenAPIError
	if !errors.As(err, &refusal) {
		log.Fatalf("expected a refusal, got %v", err)
	}
	problem := refusal.Model().(api.Problem)

	resign := api.LockResignRequest{Key: key, Id: "holder", Attempt: attempt, Term: grant.Term, Beat: 2}
	released := must(locks.LockResign(ctx, name).LockResignRequest(resign).Execute())
	members := must(client.ClusterAPI.Members(ctx, name).Execute())

	var later api.Released
	if err := json.Unmarshal([]byte(`{"election":"a","term":1,"released":true,"extra":"kept"}`), &later); err != nil {
		log.Fatal(err)
	}

	fmt.Println("acquired", grant.Term, grant.Fence.ConditionCheck.TableName)
	fmt.Println("renewed", renewed.Term, renewed.Beat)
	fmt.Println("refused", response.StatusCode, problem.Code, problem.Office.GetHolder(), problem.Office.Term)
	fmt.Println("released", released.Term, released.Released)
	fmt.Println("joined", int64(members.Members[0].JoinedAt))
	fmt.Println("unknown field", later.AdditionalProperties["extra"])
}
