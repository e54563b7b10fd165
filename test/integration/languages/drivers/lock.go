// The lock driver of Go, which is built in the module of examples/go-lock. See clients.ts.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"

	"example.com/go-lock/lock"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
)

func work(ctx context.Context, _ types.TransactWriteItem) error {
	stop := context.AfterFunc(ctx, func() { fmt.Println(os.Getenv("ID"), "is told to stop") })
	defer stop()
	fmt.Println(os.Getenv("ID"), "starts")
	_, err := io.ReadAll(os.Stdin)
	return err
}

func main() {
	cfg, err := config.LoadDefaultConfig(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	mutex := lock.Mutex{
		Config: cfg,
		URL:    os.Getenv("API"),
		Name:   os.Getenv("NAME"),
		Key:    os.Getenv("KEY"),
		NoKey:  os.Getenv("NO_KEY") != "",
	}
	if err := mutex.Run(context.Background(), work); errors.Is(err, lock.ErrLost) {
		os.Exit(75)
	} else if err != nil {
		log.Fatal(err)
	}
}
