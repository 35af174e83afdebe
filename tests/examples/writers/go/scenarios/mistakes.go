package main

import (
	"context"
	"fmt"

	"tenure.dev/tenure"
)

// Programs may put these methods behind an interface of their own.
var _ interface {
	Once(context.Context, string, func(*tenure.Term) error) (bool, error)
	Lock(context.Context, string, ...tenure.LockOption) (*tenure.HeldLock, error)
	Shards(context.Context, int, func(*tenure.Shard) error) error
} = tenure.Control{}

func errorOf[T any](_ T, err error) error { return err }

// mistakes prints the outcome of each wrong call, and then "done".
func mistakes() {
	ctx := context.Background()
	nothing := func(*tenure.Term) error { return nil }
	for _, err := range []error{
		reader.EachTerm(ctx, nil),
		errorOf(group.Once(ctx, "a", nil)),
		group.Shards(ctx, 1, nil),
		errorOf(group.OnceWith(ctx, "a", nothing, tenure.ByKey(""))),
		errorOf(group.Lock(ctx, "a", nil)),
	} {
		fmt.Println(refusal(err))
	}
	fmt.Println("done")
	lines.Scan()
	term, err := reader.Held(ctx)
	if err != nil {
		panic(err)
	}
	defer func() { fmt.Println("error:", recover()) }()
	term.Complete()
}
