package lock

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

var testConfig = aws.Config{
	Region: "us-east-1",
	Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
		return aws.Credentials{AccessKeyID: "a", SecretAccessKey: "b"}, nil
	}),
}

func TestAWaitContinuesTheObservationOfItsOwnKey(t *testing.T) {
	versions := make(chan string, 100)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body struct{ Seen struct{ Version string } }
		json.NewDecoder(r.Body).Decode(&body)
		versions <- body.Seen.Version
		if body.Seen.Version != "" {
			w.WriteHeader(http.StatusForbidden) // ends the wait
			return
		}
		w.WriteHeader(http.StatusConflict)
		fmt.Fprint(w, `{"code": "Held", "office": {"term": 1, "version": "1.5"}}`)
	}))
	defer server.Close()
	for _, call := range []struct{ key, want string }{{"a", ""}, {"a", "1.5"}, {"b", ""}} {
		Mutex{Config: testConfig, URL: server.URL, Name: "orders", Key: call.key}.Run(t.Context(), nil)
		if got := <-versions; got != call.want {
			t.Errorf("a wait for %s began with the version %q, want %q", call.key, got, call.want)
		}
		for len(versions) > 0 {
			<-versions
		}
	}
}

// granting grants the lock at once, and answers every heartbeat after the first with this status and body.
func granting(t *testing.T, status int, body string) string {
	var beats atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/heartbeat") && beats.Add(1) > 1 {
			w.WriteHeader(status)
			fmt.Fprint(w, body)
			return
		}
		fence := `{"ConditionCheck": {"Key": {}, "ExpressionAttributeValues": {}}}`
		fmt.Fprintf(w, `{"term": 1, "holdMs": 600000, "renewMs": 1, "fence": %s}`, fence)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestWorkThatSucceedsGetsErrLostOnlyAfterALoss(t *testing.T) {
	for url, want := range map[string]error{
		granting(t, http.StatusConflict, `{"code": "LeadershipLost"}`):   ErrLost,
		granting(t, http.StatusOK, `{"holdMs": 600000, "yields": true}`): nil,
	} {
		mutex := Mutex{Config: testConfig, URL: url, Name: "orders", Key: "a"}
		err := mutex.Run(t.Context(), func(ctx context.Context, _ types.TransactWriteItem) error {
			<-ctx.Done()
			return nil
		})
		if !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestTransactRepeatsOnlyAfterAConflict(t *testing.T) {
	codes := make(chan string, 2)
	codes <- "TransactionConflict"
	codes <- "ConditionalCheckFailed"
	close(codes)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprintf(w, `{"__type": "TransactionCanceledException", "CancellationReasons": [{"Code": %q}]}`, <-codes)
	}))
	defer server.Close()
	db := dynamodb.NewFromConfig(testConfig, func(o *dynamodb.Options) { o.BaseEndpoint = &server.URL })
	err := Transact(t.Context(), db, []types.TransactWriteItem{{}})
	cancelled, ok := errors.AsType[*types.TransactionCanceledException](err)
	if !ok || *cancelled.CancellationReasons[0].Code != "ConditionalCheckFailed" {
		t.Errorf("got %v, want the second cancellation", err)
	}
}
