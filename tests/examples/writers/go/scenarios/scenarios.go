// Uses the client as applications do: scenarios.py lists the commands.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"tenure.dev/tenure"
)

var (
	reader = tenure.Reader{Address: os.Args[1]}
	lines  = bufio.NewScanner(os.Stdin)
)

func atOnce(count int, action func() error) {
	start, results := make(chan struct{}), make(chan error)
	for i := 0; i < count; i++ {
		go func() {
			<-start
			results <- action()
		}()
	}
	close(start)
	good, why := 0, ""
	for i := 0; i < count; i++ {
		if err := <-results; err != nil {
			why = ", " + err.Error()
		} else {
			good++
		}
	}
	fmt.Printf("%d ok%s\n", good, why)
}

func call(term held, name string) {
	if generation, err := term.Generation(); err != nil {
		fmt.Println(name, "not held:", err)
	} else {
		fmt.Println(name, generation)
	}
}

func ownTerm() error {
	term, err := reader.Held(context.Background())
	if err != nil {
		return err
	}
	defer term.Close()
	for round := 0; round < 3 && err == nil; round++ {
		if _, err = term.Generation(); err == nil {
			_, err = reader.Ask().Generation()
		}
	}
	return err
}

func obey(term *tenure.Term) {
	fmt.Println("began", term.Lease())
	for lines.Scan() {
		command, argument, _ := strings.Cut(lines.Text(), " ")
		count, _ := strconv.Atoi(argument)
		switch command {
		case "call":
			go call(term, argument)
		case "burst":
			atOnce(count, func() error { _, err := term.Generation(); return err })
		case "crowd":
			atOnce(count, ownTerm)
		}
	}
}

func work(term *tenure.Term) error {
	generation, err := term.Generation()
	if err != nil {
		return err
	}
	fmt.Println("began", term.Lease(), generation)
	for lines.Scan() && lines.Text() == "check" {
		if _, err := term.Generation(); err != nil {
			return err
		}
		fmt.Println("held")
	}
	switch lines.Text() {
	case "fail":
		return errors.New("broken")
	case "wait":
		<-term.Context().Done()
		return term.Context().Err()
	}
	return nil
}

func slowBlock(leave func(*tenure.Term)) {
	term, err := reader.Held(context.Background())
	if err != nil {
		panic(err)
	}
	generation, err := term.Generation()
	if err != nil {
		panic(err)
	}
	fmt.Println("began", term.Lease(), generation)
	stay(term)
	leave(term)
	fmt.Println("left")
	for lines.Scan() {
	}
}

// held is a term or a lock.
type held interface {
	Generation() (int64, error)
	Context() context.Context
}

func stay(term held) {
	forget := context.AfterFunc(term.Context(), func() { fmt.Println("ended") })
	for lines.Scan() && lines.Text() != "leave" {
		call(term, strings.TrimPrefix(lines.Text(), "call "))
	}
	forget()
}

// abandoned keeps the garbage collector from closing these terms.
var abandoned []*tenure.Term

// abandon waits for the end of a term for each line, and never closes one.
func abandon() {
	for lines.Scan() {
		term, err := reader.Held(context.Background())
		if err != nil {
			panic(err)
		}
		abandoned = append(abandoned, term)
		<-term.Context().Done()
		fmt.Println("ended in", os.Getpid())
	}
}

var onceOptions []tenure.OnceOption

func once(ctx context.Context, control tenure.Control, id string, then func(*tenure.Term) error) string {
	ran, err := control.OnceWith(ctx, id, func(term *tenure.Term) error {
		generation, err := term.Generation()
		if err != nil {
			return err
		}
		fmt.Println("running", id, generation)
		return then(term)
	}, onceOptions...)
	switch {
	case errors.Is(err, tenure.ErrNotHeld):
		return "not held: " + err.Error()
	case err != nil:
		return refusal(err)
	case ran:
		return "ran " + id
	}
	return "skipped " + id
}

func run(control tenure.Control, id string) string {
	return once(context.Background(), control, id, func(term *tenure.Term) error {
		lines.Scan()
		switch lines.Text() {
		case "fail":
			return errors.New("broken")
		case "wait":
			<-term.Context().Done()
		}
		return nil
	})
}

func stoppable(control tenure.Control, id string, completes bool) {
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		lines.Scan()
		stop()
	}()
	fmt.Println(once(ctx, control, id, func(term *tenure.Term) error {
		<-term.Context().Done()
		if completes {
			term.Complete()
		}
		return nil
	}))
	<-ctx.Done()
}

func race(control tenure.Control, id string, count int) string {
	var worked, ran, skipped atomic.Int32
	work := func(term *tenure.Term) error {
		_, err := term.Generation()
		worked.Add(1)
		time.Sleep(20 * time.Millisecond)
		return err
	}
	results := make(chan error)
	for i := 0; i < count; i++ {
		go func() {
			did, err := control.OnceWith(context.Background(), id, work, onceOptions...)
			if did {
				ran.Add(1)
			} else if err == nil {
				skipped.Add(1)
			}
			results <- err
		}()
	}
	why := ""
	for i := 0; i < count; i++ {
		if err := <-results; err != nil && why == "" {
			why = ", " + err.Error()
		}
	}
	return fmt.Sprintf("%d worked, %d ran, %d skipped%s", worked.Load(), ran.Load(), skipped.Load(), why)
}

func runs() {
	fmt.Println("ready")
	control := tenure.Control{Socket: os.Args[1]}
	for lines.Scan() {
		command, rest, _ := strings.Cut(lines.Text(), " ")
		id, argument, given := strings.Cut(rest, " ")
		switch {
		case command == "set" && id == "key":
			onceOptions = append(onceOptions, tenure.ByKey(argument))
		case command == "set" && id == "lapse":
			onceOptions = append(onceOptions, tenure.Lapse())
		case command == "set":
			control.Lease = argument
		case command == "race":
			fmt.Println(race(control, id, number(argument)))
		case command == "stoppable":
			stoppable(control, id, argument == "complete")
		case given:
			fmt.Println(run(within(control, argument), id))
		default:
			fmt.Println(run(control, id))
		}
	}
}

func main() {
	switch os.Args[2] {
	case "block":
		slowBlock((*tenure.Term).Close)
		return
	case "release":
		slowBlock((*tenure.Term).Release)
		return
	case "cancel", "cleanup":
		cancelled(os.Args[2] == "cleanup")
		return
	case "mistakes":
		mistakes()
		return
	case "abandon":
		abandon()
		return
	case "lock":
		locks()
		return
	case "shards":
		shards()
		return
	case "once":
		runs()
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if os.Args[2] == "term" {
		term, err := reader.Held(ctx)
		if err != nil {
			panic(err)
		}
		obey(term)
	} else if err := reader.EachTerm(ctx, work); err != nil {
		fmt.Println("failed:", err)
	} else {
		fmt.Println("stopped")
	}
}

// cancelled ends a term through its context at the first line. With closes, it closes the
// term at the second.
func cancelled(closes bool) {
	ctx, cancel := context.WithCancel(context.Background())
	term, err := reader.Held(ctx)
	if err != nil {
		panic(err)
	}
	fmt.Println("began", term.Lease())
	lines.Scan()
	cancel()
	if closes {
		lines.Scan()
		term.Close()
	}
	for lines.Scan() {
	}
}
