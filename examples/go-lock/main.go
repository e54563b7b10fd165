// Adds a line to an order under the order's lock, through the lease API's function URL.
// LINE identifies the line, so it is safe to run the program again after a failure or a kill.
// The table of orders has the partition key "id".
//
//	LEASE_API=https://<id>.lambda-url.eu-west-1.on.aws AWS_REGION=eu-west-1 ORDERS_TABLE=orders go run . order-17 tea
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"example.com/go-lock/lock"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

func main() {
	api, table := os.Getenv("LEASE_API"), os.Getenv("ORDERS_TABLE")
	if len(os.Args) != 3 || os.Args[1] == "" || api == "" || table == "" {
		log.Fatal("usage: LEASE_API=URL ORDERS_TABLE=NAME go-lock ORDER LINE")
	}
	order, line := os.Args[1], os.Args[2]
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	cfg, err := config.LoadDefaultConfig(ctx)
	if err != nil {
		log.Fatal(err)
	}
	db := dynamodb.NewFromConfig(cfg)
	mutex := lock.Mutex{Config: cfg, URL: api, Name: "orders", Key: order, MaxWait: time.Minute}
	err = mutex.Run(ctx, func(ctx context.Context, fence types.TransactWriteItem) error {
		item := map[string]types.AttributeValue{"id": &types.AttributeValueMemberS{Value: order}}
		read, err := db.GetItem(ctx, &dynamodb.GetItemInput{TableName: &table, Key: item, ConsistentRead: new(true)})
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
		for _, added := range lines {
			if text, ok := added.(*types.AttributeValueMemberS); ok && text.Value == line {
				return nil // an earlier run has added it, perhaps without hearing the reply
			}
		}
		item["lines"] = &types.AttributeValueMemberL{Value: append(lines, &types.AttributeValueMemberS{Value: line})}
		writes := []types.TransactWriteItem{fence, {Put: &types.Put{TableName: &table, Item: item}}}
		return lock.Transact(ctx, db, writes)
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("added", line)
}
