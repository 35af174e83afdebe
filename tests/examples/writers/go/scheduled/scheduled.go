// scheduled.py for Go.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"tenure.dev/tenure"
)

var acts = strings.Split(os.Args[3], ",")

func options() (all []tenure.ScheduleOption) {
	for _, each := range os.Args[4:] {
		name, value, _ := strings.Cut(each, "=")
		number, _ := strconv.Atoi(value)
		duration := time.Duration(number) * time.Millisecond
		all = append(all, map[string]tenure.ScheduleOption{
			"timeZone": tenure.TimeZone(value), "startDeadline": tenure.StartDeadline(duration),
			"retries": tenure.Retries(number), "resumes": tenure.Resumes(number),
			"retryPause": tenure.RetryPause(duration), "maxRuntime": tenure.MaxRuntime(duration),
			"overdueAfter": tenure.OverdueAfter(duration), "lapse": tenure.LapseAttempts(),
		}[name])
	}
	return all
}

func work(run tenure.ScheduledRun) error {
	generation, err := run.Generation()
	if err != nil {
		return err
	}
	last := max(run.LastSuccess().Unix(), 0)
	fmt.Println("began", run.ID(), run.ScheduledTime().Unix(), run.Attempt(), last, generation)
	act := acts[0]
	if len(acts) > 1 {
		acts = acts[1:]
	}
	switch act {
	case "ok":
		return nil
	case "fail":
		if text := os.Getenv("ERROR"); text != "" {
			return errors.New(text)
		}
		return errors.New("broken")
	case "lock":
		lock, err := tenure.TryLock(run.Context(), "inner")
		if err != nil {
			return fmt.Errorf("cannot bill: %w", err)
		}
		return lock.Close()
	case "crash":
		panic("crashed")
	}
	<-run.Context().Done()
	fmt.Println("told")
	if act == "complete" {
		run.Complete()
	}
	if act == "hang" {
		time.Sleep(time.Hour)
	}
	if act == "write" {
		_, err = run.Generation()
	}
	return err
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if second := os.Getenv("SECOND_KEY"); second != "" {
		go tenure.Schedule(ctx, second, os.Args[2], func(tenure.ScheduledRun) error { return nil })
	}
	err := tenure.Schedule(ctx, os.Args[1], os.Args[2], work, options()...)
	switch setup := new(tenure.SetupError); {
	case err == nil:
		fmt.Println("stopped")
	case errors.As(err, &setup):
		fmt.Println("setup:", err)
	default:
		log.Fatal(err)
	}
}
