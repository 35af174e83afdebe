// Start it in three pods: each key runs the same id once.
package main

import (
	"context"
	"fmt"
	"log"

	"tenure.dev/tenure"
)

func send(run *tenure.Term) error {
	generation, err := run.Generation()
	if err == nil {
		fmt.Printf("sent %s, generation %d\n", run.Key(), generation)
	}
	return err
}

func main() {
	for _, key := range []string{"mail:anna", "mail:bert"} {
		ran, err := tenure.OnceWith(context.Background(), "welcome", send, tenure.ByKey(key))
		switch {
		case err != nil:
			log.Fatal(err)
		case ran:
			fmt.Println("ran")
		default:
			fmt.Println("skipped")
		}
	}
}
