// Declares a job whose period is a year, and calls it for each line of input: do, run,
// debug or stop. The work prints its run, and fails if the next line is "fail".
//
//	jobs [TIMEOUT [lapse]]
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"time"

	"tenure.dev/tenure"
)

func main() {
	log.SetOutput(os.Stdout)
	log.SetFlags(0)
	var control tenure.Control
	if len(os.Args) > 1 {
		control.Timeout, _ = time.ParseDuration(os.Args[1])
	}
	input := bufio.NewScanner(os.Stdin)
	work := func(run tenure.Run) error {
		fmt.Println("running", run.Key(), run.ID())
		if input.Scan(); input.Text() == "fail" {
			return errors.New("no paper")
		}
		return nil
	}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	options := []tenure.JobOption{tenure.StopWith(ctx), tenure.InZone(time.UTC)}
	if len(os.Args) > 2 {
		options = append(options, tenure.LapseRuns())
	}
	job, err := control.OncePer(366*24*time.Hour, "bill", work, options...)
	if err != nil {
		log.Fatal(err)
	}
	for input.Scan() {
		switch input.Text() {
		case "do":
			ran, err := job.Do(context.Background())
			busy := new(tenure.BusyError)
			fmt.Println("ran", ran, "busy", errors.As(err, &busy), "error", err)
		case "debug":
			options := &slog.HandlerOptions{Level: slog.LevelDebug}
			slog.SetDefault(slog.New(slog.NewTextHandler(os.Stdout, options)))
			job.Run()
		case "stop":
			stop()
			fallthrough
		case "run":
			job.Run()
			fmt.Println("returned")
		}
	}
}
